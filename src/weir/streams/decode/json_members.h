// Iterates over the members of a JSON object without copying. Pure.
//
// Input: any bytes. Only the structure of the object itself is checked; its values are not validated.
#pragma once

#include <string_view>

#include "weir/columnar/json/json_scan.h"

namespace weir::streams {

class JsonMembers {
 public:
  explicit JsonMembers(std::string_view json) : rest_(json) {}

  // False at the end of the object, and if it is malformed.
  bool next() {
    const bool has_separator = take(is_first_ ? '{' : ',');
    if (is_first_ == has_separator && take('}')) {
      skip_space();
      is_complete_ = rest_.empty();
      return false;
    }
    is_first_ = false;
    if (!has_separator) return false;
    name_ = take_value();
    if (name_.size() < 2 || name_.front() != '"' || !take(':')) return false;
    value_ = take_value();
    return !value_.empty();
  }
  // Whether next() has reached the end of a well-formed object.
  bool is_complete() const { return is_complete_; }
  std::string_view name() const { return name_.substr(1, name_.size() - 2); }  // with its escapes
  std::string_view value() const { return value_; }

 private:
  static bool is_space(char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; }
  void skip_space() {
    while (!rest_.empty() && is_space(rest_.front())) rest_.remove_prefix(1);
  }
  bool take(char c) {
    skip_space();
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  std::string_view take_value() {
    skip_space();
    std::string_view value = rest_.substr(0, columnar::detail::end_of_value(rest_));
    rest_.remove_prefix(value.size());
    while (!value.empty() && is_space(value.back())) value.remove_suffix(1);
    return value;
  }

  std::string_view rest_;
  std::string_view name_;
  std::string_view value_;
  bool is_first_ = true;
  bool is_complete_ = false;
};

// The text of a member of `object`; empty if it is absent or null.
inline std::string_view json_member(std::string_view object, std::string_view name) {
  for (JsonMembers members(object); members.next();) {
    if (members.name() == name && members.value() != "null") return members.value();
  }
  return {};
}

}  // namespace weir::streams
