// SipHash-2-4 with a 128-bit result. Without the secret, a producer cannot construct colliding keys.
//
// Source: J.-P. Aumasson, D. J. Bernstein, "SipHash: a fast short-input PRF", and its reference code for 128 bits.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>

#include "weir/base/bytes.h"

namespace weir::storage {

struct KeyHash {
  uint64_t low = 0;
  uint64_t high = 0;
  friend bool operator==(const KeyHash&, const KeyHash&) = default;
};

struct HashSecret {
  uint64_t first = 0;
  uint64_t second = 0;
};

class SipHash {
 public:
  explicit SipHash(HashSecret secret)
      : v0_(0x736f6d6570736575 ^ secret.first),
        v1_(0x646f72616e646f6d ^ secret.second ^ 0xee),
        v2_(0x6c7967656e657261 ^ secret.first),
        v3_(0x7465646279746573 ^ secret.second) {}

  KeyHash hash(ByteView key) const {
    SipHash state = *this;
    const std::byte* at = key.data();
    size_t left = key.size();
    for (; left >= 8; left -= 8, at += 8) state.compress(word(at, 8));
    state.compress(word(at, left) | static_cast<uint64_t>(key.size()) << 56);
    state.v2_ ^= 0xee;
    for (int i = 0; i < 4; ++i) state.round();
    const uint64_t low = state.v0_ ^ state.v1_ ^ state.v2_ ^ state.v3_;
    state.v1_ ^= 0xdd;
    for (int i = 0; i < 4; ++i) state.round();
    return {low, state.v0_ ^ state.v1_ ^ state.v2_ ^ state.v3_};
  }

 private:
  // The first `count` bytes at `at`, little-endian.
  static uint64_t word(const std::byte* at, size_t count) {
    uint64_t value = 0;
    if (count > 0) std::memcpy(&value, at, count);
    static_assert(std::endian::native == std::endian::little);
    return value;
  }
  void compress(uint64_t word) {
    v3_ ^= word;
    round();
    round();
    v0_ ^= word;
  }
  void round() {
    v0_ += v1_;
    v2_ += v3_;
    v1_ = std::rotl(v1_, 13) ^ v0_;
    v3_ = std::rotl(v3_, 16) ^ v2_;
    v0_ = std::rotl(v0_, 32);
    v2_ += v1_;
    v0_ += v3_;
    v1_ = std::rotl(v1_, 17) ^ v2_;
    v3_ = std::rotl(v3_, 21) ^ v0_;
    v2_ = std::rotl(v2_, 32);
  }

  uint64_t v0_;
  uint64_t v1_;
  uint64_t v2_;
  uint64_t v3_;
};

}  // namespace weir::storage
