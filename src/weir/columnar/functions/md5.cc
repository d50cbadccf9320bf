#include "weir/columnar/functions/md5.h"

#include <array>
#include <bit>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <span>

#include "weir/base/bytes.h"
#include "weir/columnar/binary_text.h"

static_assert(std::endian::native == std::endian::little);

namespace weir::columnar {
namespace {

constexpr size_t kBlockBytes = 64;
using Md5State = std::array<uint32_t, 4>;

// The RFC derives its 64 constants from the sine function.
uint32_t md5_constant(size_t step) {
  static const auto kConstants = [] {
    std::array<uint32_t, 64> made{};
    for (size_t i = 0; i < made.size(); ++i) {
      made[i] = static_cast<uint32_t>(std::fabs(std::sin(static_cast<double>(i + 1))) * 0x1p32);
    }
    return made;
  }();
  return kConstants[step];
}

void add_block(Md5State& state, const char* bytes) {
  constexpr int kRotations[4][4] = {{7, 12, 17, 22}, {5, 9, 14, 20}, {4, 11, 16, 23}, {6, 10, 15, 21}};
  std::array<uint32_t, 16> words;
  std::memcpy(words.data(), bytes, kBlockBytes);
  auto [a, b, c, d] = state;
  for (size_t step = 0; step < 64; ++step) {
    uint32_t mixed = 0;
    size_t word = 0;
    switch (step / 16) {
      case 0: mixed = (b & c) | (~b & d), word = step; break;
      case 1: mixed = (d & b) | (~d & c), word = 5 * step + 1; break;
      case 2: mixed = b ^ c ^ d, word = 3 * step + 5; break;
      default: mixed = c ^ (b | ~d), word = 7 * step; break;
    }
    mixed += a + md5_constant(step) + words[word % 16];
    a = d;
    d = c;
    c = b;
    b += std::rotl(mixed, kRotations[step / 16][step % 4]);
  }
  state = {state[0] + a, state[1] + b, state[2] + c, state[3] + d};
}

}  // namespace

void append_md5(std::string_view text, std::string& out) {
  Md5State state{0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476};
  const uint64_t bits = uint64_t{text.size()} * 8;
  for (; text.size() >= kBlockBytes; text.remove_prefix(kBlockBytes)) add_block(state, text.data());
  // The final blocks: the remaining bytes, a one bit, zero padding and the length.
  std::array<char, 2 * kBlockBytes> last{};
  text.copy(last.data(), text.size());
  last[text.size()] = static_cast<char>(0x80);
  const size_t size = text.size() + 1 + sizeof bits <= kBlockBytes ? kBlockBytes : 2 * kBlockBytes;
  std::memcpy(last.data() + size - sizeof bits, &bits, sizeof bits);
  for (size_t at = 0; at < size; at += kBlockBytes) add_block(state, last.data() + at);
  append_hex_bytes(as_text(std::as_bytes(std::span(state))), out);
}

}  // namespace weir::columnar
