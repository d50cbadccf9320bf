// Validates JSON in place, without building a tree, so that a value can be stored exactly as it was sent. No I/O.
//
// Input: RFC 8259 in UTF-8, nested at most kDepthMax levels deep.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"

namespace weir::intake {

inline constexpr int kDepthMax = 200;

// A member of an object as written. The name includes its quotes.
struct RawMember {
  std::string_view name;
  std::string_view value;
};

// Checks that `text` is exactly one JSON value, without surrounding whitespace. For an object, appends its top-level members to
// `members`, in order. Errors: kInvalidArgument, with the expected token and the byte offset.
Result<void> check_json(std::string_view text, std::vector<RawMember>* members = nullptr);

// Whether `text` is a JSON value or the prefix of one.
bool is_json_prefix(std::string_view text);

// Decodes a quoted JSON string that has passed check_json.
std::string text_of_string(std::string_view raw);

}  // namespace weir::intake
