// Ways into the text of a jsonb (json_text.h). Nothing is parsed or built: a part of a value is a part of its text.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace weir::columnar {

// "object", "array", "string", "number", "boolean", "null".
std::string_view json_type(std::string_view json);
inline bool is_json_scalar(std::string_view json) { return json.front() != '{' && json.front() != '['; }

// What lies in an object or an array, one after another.
class JsonItems {
 public:
  explicit JsonItems(std::string_view json) : is_object_(json.front() == '{'), rest_(json.substr(1)) {}

  bool next();
  std::string_view name() const { return name_; }  // of an object's field, in its quotes
  std::string_view value() const { return value_; }

 private:
  std::string_view take_value();

  bool is_object_;
  std::string_view rest_;
  std::string_view name_;
  std::string_view value_;
};

// Nothing: there is none, or it is no object. `name` stands in quotes, as append_json_string writes it.
std::optional<std::string_view> json_field(std::string_view json, std::string_view name);
// From 0, or from -1 backwards; a scalar is its own only element.
std::optional<std::string_view> json_element(std::string_view json, int64_t index);
// The characters of a string; any other value as it is.
void append_json_characters(std::string& out, std::string_view json);

// By value: 1.50 equals 1.5.
bool same_json(std::string_view a, std::string_view b);
// Equal values have the same: without zeros at the end of fractions.
std::string json_key(std::string_view json);
// Whether all of `part` is in `whole`: PostgreSQL's @>.
bool json_contains(std::string_view whole, std::string_view part);

}  // namespace weir::columnar
