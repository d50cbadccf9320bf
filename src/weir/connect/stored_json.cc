#include "weir/connect/stored_json.h"

#include <optional>

namespace weir::connect {

StoredJson::StoredJson(std::string_view text) : root_(codec::parse_json(text).value_or(Value())) {}

const StoredJson::Value& StoredJson::expect(const Value* value, Value::Kind kind) {
  if (value != nullptr && value->kind == kind) return *value;
  is_valid_ = false;
  return null_;
}

std::string StoredJson::text(const Value* value) { return expect(value, Value::Kind::kText).text; }

bool StoredJson::flag(const Value* value) { return expect(value, Value::Kind::kBool).flag; }

int64_t StoredJson::integer(const Value* value, int64_t min, int64_t max) {
  const std::optional<int64_t> number = expect(value, Value::Kind::kNumber).whole;
  if (number && *number >= min && *number <= max) return *number;
  is_valid_ = false;
  return 0;
}

const std::vector<StoredJson::Value>& StoredJson::items(const Value* value) { return expect(value, Value::Kind::kArray).items; }

std::vector<std::string> StoredJson::texts(const Value* value) {
  std::vector<std::string> all;
  for (const Value& item : items(value)) all.push_back(text(&item));
  return all;
}

std::vector<int64_t> StoredJson::integers(const Value* value) {
  std::vector<int64_t> all;
  for (const Value& item : items(value)) all.push_back(integer(&item));
  return all;
}

}  // namespace weir::connect
