#include "weir/columnar/binary_text.h"

#include <cstdint>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/base/utf8.h"

namespace weir::columnar {
namespace {

// -1 if `c` is not a hexadecimal digit.
int nibble_of(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  const char letter = ascii_lower(c);
  return letter >= 'a' && letter <= 'f' ? letter - 'a' + 10 : -1;
}

std::unexpected<Error> invalid_nibble(std::string_view rest) {
  return fail(SqlState::kInvalidParameterValue,
              fmt::format("invalid hexadecimal digit: \"{}\"", rest.substr(0, first_character(rest).bytes)));
}

}  // namespace

std::optional<std::string> parse_uuid(std::string_view text) {
  if (text.size() >= 2 && text.front() == '{' && text.back() == '}') text = text.substr(1, text.size() - 2);
  std::string bytes(kUuidBytes, '\0');
  for (size_t i = 0; i < kUuidBytes; ++i) {
    if (i > 0 && i % 2 == 0 && text.starts_with('-')) text.remove_prefix(1);
    if (text.size() < 2) return std::nullopt;
    const int high = nibble_of(text[0]), low = nibble_of(text[1]);
    if (high < 0 || low < 0) return std::nullopt;
    bytes[i] = static_cast<char>(high * 16 + low);
    text.remove_prefix(2);
  }
  if (!text.empty()) return std::nullopt;
  return bytes;
}

std::string uuid_text(std::string_view bytes) {
  WEIR_ASSERT(bytes.size() == kUuidBytes, bytes.size());
  constexpr size_t kGroupBytes[] = {4, 2, 2, 2, 6};
  std::string text;
  for (const size_t size : kGroupBytes) {
    if (!text.empty()) text += '-';
    append_hex_bytes(bytes.substr(0, size), text);
    bytes.remove_prefix(size);
  }
  return text;
}

Result<std::string> parse_bytea(std::string_view text) {
  return text.starts_with("\\x") ? parse_hex_bytes(text.substr(2)) : parse_escaped_bytes(text);
}

std::string bytea_text(std::string_view bytes) {
  std::string text = "\\x";
  append_hex_bytes(bytes, text);
  return text;
}

Result<std::string> parse_hex_bytes(std::string_view digits) {
  std::string bytes;
  bytes.reserve(digits.size() / 2);
  for (size_t at = 0; at < digits.size(); ++at) {
    const int high = nibble_of(digits[at]);
    if (high < 0 && std::string_view(" \t\n\r").contains(digits[at])) continue;
    if (high < 0) return invalid_nibble(digits.substr(at));
    if (++at == digits.size()) return fail(SqlState::kInvalidParameterValue, "invalid hexadecimal data: odd number of digits");
    const int low = nibble_of(digits[at]);
    if (low < 0) return invalid_nibble(digits.substr(at));
    bytes += static_cast<char>(high * 16 + low);
  }
  return bytes;
}

void append_hex_bytes(std::string_view bytes, std::string& out) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  size_t at = out.size();
  out.resize(at + bytes.size() * 2);
  for (const char byte : bytes) {
    out[at++] = kDigits[static_cast<uint8_t>(byte) / 16U];
    out[at++] = kDigits[static_cast<uint8_t>(byte) % 16U];
  }
}

Result<std::string> parse_escaped_bytes(std::string_view text) {
  std::string bytes;
  for (size_t slash = text.find('\\'); slash != std::string_view::npos; slash = text.find('\\')) {
    bytes += text.substr(0, slash);
    text.remove_prefix(slash + 1);
    if (text.starts_with('\\')) {
      bytes += '\\';
      text.remove_prefix(1);
      continue;
    }
    if (text.size() < 3 || text[0] > '3' || text.substr(0, 3).find_first_not_of("01234567") != std::string_view::npos)
      return fail(SqlState::kInvalidTextRepresentation, "invalid input syntax for type bytea");
    bytes += static_cast<char>((text[0] - '0') * 64 + (text[1] - '0') * 8 + (text[2] - '0'));
    text.remove_prefix(3);
  }
  bytes += text;
  return bytes;
}

}  // namespace weir::columnar
