// Reads the JSON of a checkpoint or a position. A value that is missing or has another type must not be taken for a default,
// because the source would then continue at the wrong place. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/codec/json.h"

namespace weir::connect {

// After a mismatch the functions return empty values, and is_valid() is false.
class StoredJson {
 public:
  using Value = codec::JsonValue;
  static constexpr int64_t kCountMax = INT64_MAX / 2;  // leaves room for arithmetic

  explicit StoredJson(std::string_view text);

  bool is_valid() const { return is_valid_; }
  // A field of the outermost object. Null if there is none, which all functions below reject.
  const Value* operator[](std::string_view name) const { return root_.field(name); }

  std::string text(const Value* value);
  bool flag(const Value* value);
  int64_t integer(const Value* value, int64_t min = 0, int64_t max = kCountMax);
  const std::vector<Value>& items(const Value* value);
  std::vector<std::string> texts(const Value* value);
  std::vector<int64_t> integers(const Value* value);

 private:
  const Value& expect(const Value* value, Value::Kind kind);

  Value root_;
  Value null_;
  bool is_valid_ = true;
};

}  // namespace weir::connect
