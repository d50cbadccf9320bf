// Copies and converts text in whole words and blocks. These functions may access up to kTextPaddingBytes after the text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace weir::columnar {

inline constexpr size_t kTextPaddingBytes = 64;

// Whether enough of `whole` follows its `part` to serve as padding.
inline bool is_padded_within(std::string_view part, std::string_view whole) {
  return static_cast<size_t>(part.data() - whole.data()) + part.size() + kTextPaddingBytes <= whole.size();
}

// Returns the end of the copy, and overwrites the padding after it.
inline char* copy_padded(std::string_view text, char* out) {
  constexpr size_t kFirstBytes = 32;
  std::memcpy(out, text.data(), kFirstBytes);
#pragma GCC unroll 1
  for (size_t at = kFirstBytes; at < text.size(); at += kTextPaddingBytes)
    std::memcpy(out + at, text.data() + at, kTextPaddingBytes);
  return out + text.size();
}

// Converts the first `count` (1 to 8) of eight readable bytes in parallel. Returns -1 unless all are digits.
inline int64_t parse_eight_digits(const char* at, size_t count) {
  uint64_t word;
  std::memcpy(&word, at, sizeof word);
  word = (word ^ 0x3030303030303030) << (8 * (sizeof word - count));
  if (((word | (word + 0x7676767676767676)) & 0x8080808080808080) != 0) return -1;
  word = (word * 10 + (word >> 8)) & 0x00FF00FF00FF00FF;
  word = (word * 100 + (word >> 16)) & 0x0000FFFF0000FFFF;
  return static_cast<int64_t>((word * 10'000 + (word >> 32)) & 0xFFFFFFFF);
}

// The value of 1 to 16 digits; -1 for any other text.
inline int64_t parse_padded_digits(std::string_view text) {
  constexpr size_t kEight = 8;
  if (text.empty() || text.size() > 2 * kEight) return -1;
  if (text.size() <= kEight) return parse_eight_digits(text.data(), text.size());
  const int64_t high = parse_eight_digits(text.data(), text.size() - kEight);
  const int64_t low = parse_eight_digits(text.data() + text.size() - kEight, kEight);
  return high < 0 || low < 0 ? -1 : high * 100'000'000 + low;
}

}  // namespace weir::columnar
