// Encodes a struct as lines of NAME=VALUE, with \\ and \n escaped. A list repeats its name, and a nested struct is one value.
// Decoding ignores unknown names and invalid values, so fields can be added.
//
// A struct lists its fields in a function of its namespace:
//
//   void visit_fields(auto& field, Point& point) { field("x", point.x); field("y", point.y); }
#pragma once

#include <charconv>
#include <map>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "weir/base/uuid.h"

namespace weir {

using TextMap = std::map<std::string, std::string, std::less<>>;

class FieldWriter {
 public:
  void operator()(std::string_view name, std::string& value);
  // The keys must not contain '='.
  void operator()(std::string_view name, TextMap& values);
  template <typename T>
  void operator()(std::string_view name, std::vector<T>& values) {
    for (T& value : values) (*this)(name, value);
  }
  template <typename T>
  void operator()(std::string_view name, T& value) {
    std::string text = format(value);
    (*this)(name, text);
  }

  template <typename T>
  static std::string format(T& value) {
    if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
      return std::to_string(static_cast<int64_t>(value));
    } else if constexpr (std::is_same_v<T, Uuid>) {
      return value.text();
    } else if constexpr (requires { typename T::rep; }) {
      return std::to_string(value.value());
    } else {
      FieldWriter writer;
      visit_fields(writer, value);
      return std::move(writer.text_);
    }
  }

 private:
  std::string text_;
};

class FieldReader {
 public:
  void operator()(std::string_view name, TextMap& values) const;
  template <typename T>
  void operator()(std::string_view name, std::vector<T>& values) const {
    for (const std::string& text : find(name)) parse(text, values.emplace_back());
  }
  template <typename T>
  void operator()(std::string_view name, T& value) const {
    for (const std::string& text : find(name)) parse(text, value);
  }

  template <typename T>
  static void parse(std::string_view text, T& value) {
    if constexpr (std::is_same_v<T, std::string>) {
      value = text;
    } else if constexpr (std::is_same_v<T, Uuid>) {
      value = Uuid::parse(text).value_or(value);
    } else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
      int64_t number = 0;
      if (std::from_chars(text.data(), text.data() + text.size(), number).ec == std::errc()) value = static_cast<T>(number);
    } else if constexpr (requires { typename T::rep; }) {
      typename T::rep number = value.value();
      parse(text, number);
      value = T(number);
    } else {
      const FieldReader reader(text);
      visit_fields(reader, value);
    }
  }

 private:
  explicit FieldReader(std::string_view text) : text_(text) {}
  std::vector<std::string> find(std::string_view name) const;

  std::string_view text_;
};

template <typename T>
std::string to_field_text(T value) {
  return FieldWriter::format(value);
}

template <typename T>
T from_field_text(std::string_view text) {
  T value;
  FieldReader::parse(text, value);
  return value;
}

}  // namespace weir
