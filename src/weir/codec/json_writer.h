// A streaming writer of compact JSON. It inserts the commas and escapes the strings.
//
//   JsonWriter json;
//   json.begin_object().field("topic", name).field("leader", optional_id).key("isr").array(ids).end_object();
//   return json.take();  // {"topic":"a","leader":null,"isr":[1,2]}
//
// Owner: the caller. Not thread-safe.
//
// Input: keys and strings are UTF-8; they are escaped as by `json_string` and not validated.
//
// Invariants: `take` returns balanced text. The caller writes a key before each value of an object.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace weir::codec {

class JsonWriter {
 public:
  JsonWriter& begin_object() { return open('{'); }
  JsonWriter& end_object() { return close('}'); }
  JsonWriter& begin_array() { return open('['); }
  JsonWriter& end_array() { return close(']'); }
  JsonWriter& key(std::string_view name);

  JsonWriter& null() { return raw("null"); }
  JsonWriter& value(std::string_view text);
  // The shortest text that parses to the same double. NaN and the infinities are written as null.
  JsonWriter& value(double number);
  // A template, so that a pointer does not convert to bool.
  template <std::same_as<bool> Bool>
  JsonWriter& value(Bool flag) {
    return raw(flag ? "true" : "false");
  }
  template <std::integral Integer>
    requires(!std::same_as<Integer, bool> && !std::same_as<Integer, char>)
  JsonWriter& value(Integer number) {
    if constexpr (std::signed_integral<Integer>) return signed_integer(number);
    return unsigned_integer(static_cast<uint64_t>(number));
  }
  // A `StrongId`.
  template <typename Id>
    requires requires(const Id& id) {
      { id.value() } -> std::integral;
    }
  JsonWriter& value(const Id& id) {
    return value(id.value());
  }
  template <typename T>
  JsonWriter& value(const std::optional<T>& optional) {
    return optional ? value(*optional) : null();
  }
  // A number with exactly `decimals` digits after the point, like "{:.3f}". NaN and the infinities are written as null.
  JsonWriter& fixed(double number, int decimals);
  // A value that is already valid JSON. It is copied unchanged.
  JsonWriter& raw(std::string_view json);
  // An array of the elements of `range`, each of a type that `value` accepts.
  template <typename Range>
  JsonWriter& array(const Range& range) {
    begin_array();
    for (const auto& element : range) value(element);
    return end_array();
  }

  template <typename T>
  JsonWriter& field(std::string_view name, const T& field_value) {
    return key(name).value(field_value);
  }

  // The number of bytes written so far.
  size_t size() const { return out_.size(); }
  // Returns the text and resets the writer. Every object and array must be closed.
  std::string take();
  // Like `take`, with a line feed at the end.
  std::string take_line();

 private:
  JsonWriter& open(char bracket);
  JsonWriter& close(char bracket);
  JsonWriter& signed_integer(int64_t number);
  JsonWriter& unsigned_integer(uint64_t number);
  void begin_value();

  std::string out_;
  size_t depth_ = 0;          // open objects and arrays
  bool needs_comma_ = false;  // a complete value was written last
};

}  // namespace weir::codec
