// Navigates canonical jsonb text (json_text.h) without building a tree: each part of a value is a substring of its text.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/columnar/row_work.h"

namespace weir::columnar {

// Returns "object", "array", "string", "number", "boolean" or "null".
std::string_view json_type(std::string_view json);
inline bool is_json_scalar(std::string_view json) { return json.front() != '{' && json.front() != '['; }

// Iterates over the fields of an object or the elements of an array.
class JsonItems {
 public:
  explicit JsonItems(std::string_view json) : is_object_(json.front() == '{'), rest_(json.substr(1)) {}

  bool next();
  std::string_view name() const { return name_; }  // the key of an object's field, quoted
  std::string_view value() const { return value_; }

 private:
  std::string_view take_value();

  bool is_object_;
  std::string_view rest_;
  std::string_view name_;
  std::string_view value_;
};

// The number of fields of an object or elements of an array.
int64_t json_item_count(std::string_view json);

// Returns nullopt if the field is missing or `json` is not an object. `name` is quoted, as by append_json_string.
std::optional<std::string_view> json_field(std::string_view json, std::string_view name);
// `index` counts from 0, or from -1 at the end. A scalar acts as an array of one element.
std::optional<std::string_view> json_element(std::string_view json, int64_t index);
// Appends a string without its quotes and escapes, or any other value unchanged.
void append_json_characters(std::string& out, std::string_view json);

// Compares by value: 1.50 equals 1.5. 1e40 equals 10e39 only if the current TimeZoneScope has compares_json_by_value.
bool json_equal(std::string_view a, std::string_view b);
// Returns a normalized text that is identical for the values that json_equal() finds equal.
std::string normalized_json_text(std::string_view json);
// Whether `json` has a number that a numeric cannot hold, and that therefore has kept its spelling.
bool has_wide_json_number(std::string_view json);
// PostgreSQL's containment operator @>, whose time can be the product of the sizes. The result is unspecified if `work` stops.
bool json_contains(std::string_view whole, std::string_view part, RowWork& work);
// PostgreSQL's operator ?: whether the quoted `name` is a key, an element or the value itself.
bool json_has_name(std::string_view json, std::string_view name);

}  // namespace weir::columnar
