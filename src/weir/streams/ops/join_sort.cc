#include "weir/streams/ops/join_sort.h"

#include <array>
#include <numeric>
#include <vector>

namespace weir::streams {
namespace {

// Fewer changes than this are sorted by comparisons alone.
constexpr size_t kRadixSortedChangesMin = 128;

struct SortedJoinChange {
  uint64_t digits = 0;  // the first bytes of its position, without those that all changes share
  const JoinStore::Change* change = nullptr;
};

// Returns the number of bytes in each `digits`. Packed integers have many bytes in which they do not differ.
size_t set_position_digits(std::span<SortedJoinChange> items, bool by_row) {
  using Prefix = std::array<char, 32>;
  std::vector<Prefix> prefixes(items.size());
  for (size_t i = 0; i < items.size(); ++i) {
    const size_t size = items[i].change->order.copy(prefixes[i].data(), sizeof(Prefix));
    if (by_row) items[i].change->row.copy(prefixes[i].data() + size, sizeof(Prefix) - size);
  }
  const Prefix first = prefixes.front();
  std::array<uint8_t, sizeof(Prefix)> differing{};
  for (const Prefix& prefix : prefixes) {
    for (size_t at = 0; at < sizeof(Prefix); ++at) differing[at] |= static_cast<uint8_t>(prefix[at] ^ first[at]);
  }
  size_t count = 0;
  for (size_t at = 0; at < sizeof(Prefix) && count < sizeof(uint64_t); ++at) {
    if (differing[at] == 0) continue;
    ++count;
    for (size_t i = 0; i < items.size(); ++i) items[i].digits = items[i].digits << 8 | static_cast<uint8_t>(prefixes[i][at]);
  }
  return count;
}

void sort_by_position_digits(std::vector<SortedJoinChange>& items, size_t count) {
  std::vector<SortedJoinChange> sorted(items.size());
  for (size_t shift = 0; shift < 8 * count; shift += 8) {
    std::array<uint32_t, 256> next{};
    for (const SortedJoinChange& item : items) ++next[item.digits >> shift & 0xFF];
    std::exclusive_scan(next.begin(), next.end(), next.begin(), uint32_t{0});
    for (const SortedJoinChange& item : items) sorted[next[item.digits >> shift & 0xFF]++] = item;
    items.swap(sorted);
  }
}

}  // namespace

void sort_join_changes(std::span<JoinStore::Change> changes, bool by_row) {
  using Change = JoinStore::Change;
  if (std::ranges::is_sorted(changes, [&](const Change& a, const Change& b) { return compare_join_changes(a, b, by_row) < 0; }))
    return;
  const std::vector<Change> unsorted(changes.begin(), changes.end());
  std::vector<SortedJoinChange> items(unsorted.size());
  for (size_t i = 0; i < items.size(); ++i) items[i].change = &unsorted[i];
  if (items.size() >= kRadixSortedChangesMin) sort_by_position_digits(items, set_position_digits(items, by_row));
  const auto is_before = [by_row](const SortedJoinChange& a, const SortedJoinChange& b) {
    const int order = compare_join_changes(*a.change, *b.change, by_row);
    return order != 0 ? order < 0 : a.change < b.change;
  };
  for (auto begin = items.begin(), end = begin; begin != items.end(); begin = end) {
    while (end != items.end() && end->digits == begin->digits) ++end;
    if (end - begin > 1) std::sort(begin, end, is_before);
  }
  for (size_t i = 0; i < items.size(); ++i) changes[i] = *items[i].change;
}

}  // namespace weir::streams
