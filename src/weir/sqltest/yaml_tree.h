// A YAML document as a tree whose nodes know their file and line. Aliases and merge keys are resolved. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"

namespace weir::sqltest {

struct Yaml {
  enum class Kind : uint8_t { kNull, kScalar, kList, kMap };
  Kind kind = Kind::kNull;
  std::string place = {};  // "shop.test.yaml:7"; in a mapping, of the key
  std::string key = {};    // in a mapping
  std::string text = {};
  bool is_quoted = false;
  std::vector<Yaml> children = {};

  bool is_null() const { return kind == Kind::kNull; }
  bool is_scalar() const { return kind == Kind::kScalar; }
  bool is_list() const { return kind == Kind::kList; }
  bool is_map() const { return kind == Kind::kMap; }
  const Yaml* find(std::string_view name) const;
  // kInvalidArgument, with the place before the message.
  std::unexpected<Error> error(std::string_view message) const;
  // The error for a key that is none of `known`. `what` is a noun, such as "column".
  std::unexpected<Error> unknown_key(std::string_view what, const std::vector<std::string>& known) const;
};

// Errors: kInvalidArgument, also for duplicate keys and for a second document.
Result<Yaml> parse_yaml(std::string_view text, const std::string& file);
// Parses JSON, and gives all nodes the same place.
Result<Yaml> parse_json_at(std::string_view text, const std::string& place);

// An unquoted scalar is a number or a boolean only if JSON spells it that way.
std::string to_json(const Yaml& node);

}  // namespace weir::sqltest
