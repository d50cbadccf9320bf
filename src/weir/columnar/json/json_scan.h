// Scans JSON text 16 bytes at a time, with the compiler's portable vectors.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace weir::columnar::detail {

inline constexpr size_t kBlockBytes = 16;
using ByteBlock = unsigned char __attribute__((vector_size(kBlockBytes)));

inline ByteBlock load_block(const char* at) {
  ByteBlock block;
  std::memcpy(&block, at, kBlockBytes);
  return block;
}

// Bit i is the high bit of byte i, which is set where a comparison holds.
template <typename Block>
uint32_t marked_bits(Block marks) {
#if defined(__SSE2__)
  using Characters = char __attribute__((vector_size(kBlockBytes)));
  return static_cast<uint32_t>(__builtin_ia32_pmovmskb128(std::bit_cast<Characters>(marks)));
#else
  const auto gather = [](uint64_t half) { return static_cast<uint32_t>((half & 0x8080808080808080) * 0x0002040810204081 >> 56); };
  uint64_t halves[2];
  std::memcpy(halves, &marks, kBlockBytes);
  return gather(halves[0]) | gather(halves[1]) << 8;
#endif
}

// The index of the first byte whose high bit is set; kBlockBytes if there is none.
template <typename Block>
size_t first_marked(Block marks) {
  return static_cast<size_t>(std::countr_zero(marked_bits(marks) | uint32_t{1} << kBlockBytes));
}

// Finds where the plain characters of strings end.
class StringScanner {
 public:
  // The first quote, backslash or control character in [at, end), or `end`.
  const char* find_special(const char* at, const char* end) {
    for (; static_cast<size_t>(end - at) >= kBlockBytes; at += kBlockBytes) {
      const ByteBlock block = load_block(at);
      seen_ |= block;
      const size_t plain = first_marked((block == '"') | (block == '\\') | (block < ' '));
      if (plain < kBlockBytes) return at + plain;
    }
    for (; at != end && *at != '"' && *at != '\\' && static_cast<unsigned char>(*at) >= ' '; ++at)
      seen_ |= static_cast<unsigned char>(*at);
    return at;
  }
  // If true, all characters that were passed are ASCII. It may be false because of bytes just behind them.
  bool is_ascii() const { return first_marked(seen_) == kBlockBytes; }

 private:
  ByteBlock seen_ = {};
};

// The offset after the first value in `json`. Other values may follow it. If `json` is invalid, the result may exceed its size.
size_t end_of_value(std::string_view json);

}  // namespace weir::columnar::detail
