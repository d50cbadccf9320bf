// The JSON forms of values that several schema types have, and the errors that they share. Pure.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/codec/json.h"

namespace weir::schema {

// kInvalidArgument with this message.
std::unexpected<Error> invalid(std::string message);
std::unexpected<Error> nested_too_deeply();
std::unexpected<Error> schema_too_large();
std::unexpected<Error> references_too_large();
std::unexpected<Error> json_too_large(size_t bytes_max);

// `text`, or its first characters within `bytes_max` and "...".
std::string shortened(std::string_view text, size_t bytes_max);

// At most 8 bytes as a little-endian integer.
uint64_t little_endian(ByteView bytes);

// The shortest JSON number that parses to the same value, or one of the strings "NaN", "Infinity" and "-Infinity".
std::string json_of_float(float number);
std::string json_of_double(double number);

// The JSON number `unscaled` * 10^-`scale`, exactly. `unscaled` is big-endian two's complement. Errors: it is too long.
Result<std::string> json_of_decimal(ByteView unscaled, int32_t scale);

// ISO 8601, without a zone. `ticks` are units of 10^-`digits` seconds since 1970 or since midnight; `digits` is 0, 3, 6 or 9.
// Null outside the years 1 to 9999, or outside the day.
std::optional<std::string> iso_date(int64_t days);
std::optional<std::string> iso_time(int64_t ticks, int digits);
std::optional<std::string> iso_timestamp(int64_t ticks, int digits);

// Compact JSON with the keys of every object in ascending order.
std::string sorted_json(const codec::JsonValue& value);

}  // namespace weir::schema
