// Parses the JSON forms of scalars that Avro and Protobuf share (schema/value_text.h), and reports mismatches. Pure.
//
// Errors: a parser returns nullopt if the value is invalid, or would have to be rounded.
#pragma once

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

#include "weir/codec/json.h"

namespace weir::registry {

using JsonForm = codec::JsonValue::Kind;

// The work of one encoding, in values and bytes. Unions can make it exponential in the depth of the input.
inline constexpr size_t kEncodingStepsMax = 16 << 20;

// The path of a value, such as $.lines[0].price. It refers to its parent and its name.
struct ValuePath {
  const ValuePath* parent = nullptr;
  std::string_view name = {};
  std::optional<size_t> index = {};
  size_t depth = 0;

  ValuePath field(std::string_view member) const { return {this, member, {}, depth + 1}; }
  ValuePath item(size_t position) const { return {this, {}, position, depth + 1}; }
  std::string text() const;
  std::unexpected<Error> error(std::string_view problem) const;
  std::unexpected<Error> mismatch(std::string_view type) const;
};

template <typename Number>
std::optional<Number> number_of_text(std::string_view text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

std::string little_endian_bytes(uint64_t bits, size_t size);
std::optional<std::string> float_bytes(const codec::JsonValue& json, bool is_double);
std::optional<std::string> base64_bytes(const codec::JsonValue& json);

// The integer `number` * 10^`scale`, with its sign and without leading zeros. `number` has no exponent.
std::optional<std::string> unscaled_digits(std::string_view number, size_t scale);
// Such an integer in big-endian two's complement, as short as possible.
std::string decimal_bytes(std::string_view digits);

// ISO 8601, as days, or as units of 10^-`digits` seconds. A timestamp ends with Z or an offset exactly if `has_zone`.
std::optional<int64_t> days_of_iso_date(std::string_view text);
std::optional<int64_t> ticks_of_iso_time(std::string_view text, int digits);
std::optional<__int128> ticks_of_iso_timestamp(std::string_view text, int digits, bool has_zone);

}  // namespace weir::registry
