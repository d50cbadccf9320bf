// Hashes and compares the keys of a table. Private to streams/state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace weir::streams {
namespace key_hash {

inline uint64_t load_8(const char* from) {
  uint64_t value;
  std::memcpy(&value, from, sizeof value);
  return value;
}
inline uint64_t load_4(const char* from) {
  uint32_t value;
  std::memcpy(&value, from, sizeof value);
  return value;
}
inline uint64_t folded(uint64_t a, uint64_t b) {
  const unsigned __int128 product = static_cast<unsigned __int128>(a) * b;
  return static_cast<uint64_t>(product) ^ static_cast<uint64_t>(product >> 64);
}

}  // namespace key_hash

// The hash determines the range of a key, and images on disk are by range, so it must never change.
inline uint64_t hash_of_key(std::string_view key) {
  using namespace key_hash;
  constexpr uint64_t kFirst = 0x9e3779b97f4a7c15;
  constexpr uint64_t kSecond = 0xe7037ed1a0b428db;
  const char* at = key.data();
  size_t left = key.size();
  uint64_t state = key.size() ^ kFirst;
  for (; left > 16; at += 16, left -= 16) state = folded(load_8(at) ^ kSecond, load_8(at + 8) ^ state);
  uint64_t low = 0;
  uint64_t high = 0;
  if (left >= 8) {
    low = load_8(at);
    high = load_8(at + left - 8);
  } else if (left >= 4) {
    low = load_4(at);
    high = load_4(at + left - 4);
  } else if (left > 0) {
    low = static_cast<uint8_t>(at[0]) | static_cast<uint64_t>(static_cast<uint8_t>(at[left / 2])) << 8 |
          static_cast<uint64_t>(static_cast<uint8_t>(at[left - 1])) << 16;
  }
  return folded(folded(low ^ kSecond, high ^ state), kFirst);
}
// Most keys are so short that calling memcmp() takes longer than comparing them.
inline bool is_same_key(std::string_view a, std::string_view b) {
  using namespace key_hash;
  constexpr size_t kShortKeyBytesMax = 64;
  const size_t size = a.size();
  if (size != b.size()) return false;
  if (size < 8 || size > kShortKeyBytesMax) return a == b;
  uint64_t difference = load_8(a.data() + size - 8) ^ load_8(b.data() + size - 8);
  for (size_t at = 0; at + 8 < size && difference == 0; at += 8) difference = load_8(a.data() + at) ^ load_8(b.data() + at);
  return difference == 0;
}

inline size_t range_of_hash(uint64_t hash) { return hash >> 56; }
inline uint64_t first_hash_of(size_t range) { return uint64_t{range} << 56; }

}  // namespace weir::streams
