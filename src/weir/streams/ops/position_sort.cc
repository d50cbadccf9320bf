#include "weir/streams/ops/position_sort.h"

#include <numeric>

namespace weir::streams {
namespace {

// Returns the number of bytes in each `digits`. Packed integers have many bytes in which they do not differ.
size_t set_position_digits(std::span<const PositionPrefix> prefixes, std::span<SortedPosition> items) {
  const PositionPrefix first = prefixes.front();
  std::array<uint8_t, sizeof(PositionPrefix)> differing{};
  for (const PositionPrefix& prefix : prefixes) {
    for (size_t at = 0; at < sizeof(PositionPrefix); ++at) differing[at] |= static_cast<uint8_t>(prefix[at] ^ first[at]);
  }
  size_t count = 0;
  for (size_t at = 0; at < sizeof(PositionPrefix) && count < sizeof(uint64_t); ++at) {
    if (differing[at] == 0) continue;
    ++count;
    for (size_t i = 0; i < items.size(); ++i) items[i].digits = items[i].digits << 8 | static_cast<uint8_t>(prefixes[i][at]);
  }
  return count;
}

}  // namespace

void radix_sort_positions(std::span<const PositionPrefix> prefixes, std::vector<SortedPosition>& items) {
  const size_t count = set_position_digits(prefixes, items);
  std::vector<SortedPosition> sorted(items.size());
  for (size_t shift = 0; shift < 8 * count; shift += 8) {
    std::array<uint32_t, 256> next{};
    for (const SortedPosition& item : items) ++next[item.digits >> shift & 0xFF];
    std::exclusive_scan(next.begin(), next.end(), next.begin(), uint32_t{0});
    for (const SortedPosition& item : items) sorted[next[item.digits >> shift & 0xFF]++] = item;
    items.swap(sorted);
  }
}

}  // namespace weir::streams
