// Parses and formats uuid and bytea, in PostgreSQL's forms. The values are raw bytes, as in the heap of a Column. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "weir/base/error.h"

namespace weir::columnar {

inline constexpr size_t kUuidBytes = 16;

// Accepts 32 hexadecimal digits in any case, with an optional hyphen after each group of four, and optionally in braces.
std::optional<std::string> parse_uuid(std::string_view text);
// "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11". `bytes` must have kUuidBytes bytes.
std::string uuid_text(std::string_view bytes);

// Accepts the hex format (\x4142) and the escape format (AB\000). Errors: 22023 and 22P02.
Result<std::string> parse_bytea(std::string_view text);
// The hex format.
std::string bytea_text(std::string_view bytes);

// Pairs of digits, which whitespace may separate. Errors: 22023.
Result<std::string> parse_hex_bytes(std::string_view digits);
// Appends two lowercase digits for each byte.
void append_hex_bytes(std::string_view bytes, std::string& out);
// A backslash is followed by another one or by three octal digits; other bytes stand for themselves. Errors: 22P02.
Result<std::string> parse_escaped_bytes(std::string_view text);

}  // namespace weir::columnar
