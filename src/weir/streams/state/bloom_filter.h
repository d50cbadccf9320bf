// A Bloom filter of key hashes, with about 1 % false positives. All bits of a key are in one cache line, and ascending hashes use
// ascending lines, so a sorted run builds its filter sequentially.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace weir::streams {

class BloomFilter {
 public:
  explicit BloomFilter(size_t keys) : lines_(keys * kBitsPerKey / kLineBits + 1) {}

  void add(uint64_t hash) {
    Line& line = lines_[line_of(hash)];
    for (int probe = 0; probe < kProbes; ++probe) {
      const size_t bit = bit_of(hash, probe);
      line.words[bit / 64] |= uint64_t{1} << (bit % 64);
    }
  }
  bool may_contain(uint64_t hash) const {
    const Line& line = lines_[line_of(hash)];
    uint64_t all = 1;
    for (int probe = 0; probe < kProbes; ++probe) {
      const size_t bit = bit_of(hash, probe);
      all &= line.words[bit / 64] >> (bit % 64);
    }
    return all != 0;
  }
  void prefetch(uint64_t hash) const { __builtin_prefetch(&lines_[line_of(hash)]); }
  size_t bytes() const { return lines_.size() * sizeof(Line); }
  void visit_fields(auto& visit) { visit(lines_); }

 private:
  static constexpr size_t kBitsPerKey = 10;
  static constexpr size_t kLineBits = 512;
  static constexpr int kProbes = 6;
  struct alignas(kLineBits / 8) Line {
    std::array<uint64_t, kLineBits / 64> words{};
  };

  size_t line_of(uint64_t hash) const { return static_cast<size_t>(static_cast<unsigned __int128>(hash) * lines_.size() >> 64); }
  static size_t bit_of(uint64_t hash, int probe) { return (hash * 0x9e3779b97f4a7c15 >> (55 - 9 * probe)) % kLineBits; }

  std::vector<Line> lines_;
};

}  // namespace weir::streams
