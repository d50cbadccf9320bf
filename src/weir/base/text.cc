#include "weir/base/text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <utility>
#include <vector>

namespace weir {
namespace {

struct Base64Alphabet {
  static constexpr uint8_t kInvalid = 0xff;

  constexpr explicit Base64Alphabet(std::string_view alphabet) : digits(alphabet) {
    values.fill(kInvalid);
    for (size_t i = 0; i < digits.size(); ++i) values[static_cast<unsigned char>(digits[i])] = static_cast<uint8_t>(i);
  }

  std::string_view digits;
  std::array<uint8_t, 256> values{};  // by byte
};

constexpr Base64Alphabet kStandardBase64("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/");
constexpr Base64Alphabet kUrlSafeBase64("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_");

std::string encode_unpadded(ByteView bytes, const Base64Alphabet& alphabet) {
  std::string text;
  text.reserve((bytes.size() + 2) / 3 * 4);
  uint32_t buffer = 0;
  int bits = 0;
  for (const std::byte byte : bytes) {
    buffer = buffer << 8 | static_cast<uint32_t>(byte);
    for (bits += 8; bits >= 6; bits -= 6) text += alphabet.digits[buffer >> (bits - 6) & 63];
  }
  if (bits > 0) text += alphabet.digits[buffer << (6 - bits) & 63];
  return text;
}

std::optional<Bytes> decode_unpadded(std::string_view text, const Base64Alphabet& alphabet) {
  if (text.size() % 4 == 1) return std::nullopt;
  Bytes bytes;
  bytes.reserve(text.size() * 3 / 4);
  uint32_t buffer = 0;
  int bits = 0;
  for (const char digit : text) {
    const uint8_t value = alphabet.values[static_cast<unsigned char>(digit)];
    if (value == Base64Alphabet::kInvalid) return std::nullopt;
    buffer = buffer << 6 | value;
    bits += 6;
    if (bits < 8) continue;
    bits -= 8;
    bytes.push_back(static_cast<std::byte>(buffer >> bits & 0xff));
  }
  return bytes;
}

}  // namespace

std::string ascii_lower(std::string_view text) {
  std::string result(text);
  for (char& c : result) c = ascii_lower(c);
  return result;
}

std::string ascii_upper(std::string_view text) {
  std::string result(text);
  for (char& c : result) c = ascii_upper(c);
  return result;
}

bool equals_ignore_case(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, [](char x, char y) { return ascii_lower(x) == ascii_lower(y); });
}

std::string_view trim(std::string_view text, std::string_view characters) {
  const size_t begin = text.find_first_not_of(characters);
  if (begin == std::string_view::npos) return text.substr(text.size());
  return text.substr(begin, text.find_last_not_of(characters) + 1 - begin);
}

template <typename Integer>
std::optional<Integer> parse_integer(std::string_view text, IntegerRules<Integer> rules) {
  Integer number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, rules.base);
  if (error != std::errc() || end != text.data() + text.size() || number < rules.min || number > rules.max) return std::nullopt;
  return number;
}
template std::optional<int16_t> parse_integer(std::string_view, IntegerRules<int16_t>);
template std::optional<int32_t> parse_integer(std::string_view, IntegerRules<int32_t>);
template std::optional<int64_t> parse_integer(std::string_view, IntegerRules<int64_t>);
template std::optional<uint32_t> parse_integer(std::string_view, IntegerRules<uint32_t>);
template std::optional<uint64_t> parse_integer(std::string_view, IntegerRules<uint64_t>);

size_t edit_distance(std::string_view a, std::string_view b) {
  // Rows i - 2, i - 1 and i of the table of distances between prefixes.
  std::vector<size_t> older(b.size() + 1);
  std::vector<size_t> previous(b.size() + 1);
  std::vector<size_t> current(b.size() + 1);
  for (size_t j = 0; j <= b.size(); ++j) previous[j] = j;
  for (size_t i = 1; i <= a.size(); ++i) {
    current[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      current[j] = std::min({previous[j] + 1, current[j - 1] + 1, previous[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1)});
      const bool is_transposed = i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
      if (is_transposed) current[j] = std::min(current[j], older[j - 2] + 1);
    }
    std::swap(older, previous);
    std::swap(previous, current);
  }
  return previous[b.size()];
}

std::string base64_encode(ByteView bytes) {
  std::string text = encode_unpadded(bytes, kStandardBase64);
  while (text.size() % 4 != 0) text += '=';
  return text;
}

std::optional<Bytes> base64_decode(std::string_view text) {
  if (text.size() % 4 != 0) return std::nullopt;
  for (int padding = 0; padding < 2 && text.ends_with('='); ++padding) text.remove_suffix(1);
  return decode_unpadded(text, kStandardBase64);
}

std::string base64url_encode(ByteView bytes) { return encode_unpadded(bytes, kUrlSafeBase64); }

std::optional<Bytes> base64url_decode(std::string_view text) { return decode_unpadded(text, kUrlSafeBase64); }

}  // namespace weir
