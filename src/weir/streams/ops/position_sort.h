// Compares and sorts changes by their positions in sorted state, which are byte strings.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "weir/base/endian.h"

namespace weir::streams {

// Like std::string_view::compare(). Positions differ within a few words, for which calling memcmp() costs more than comparing.
[[gnu::always_inline]] inline int compare_positions(std::string_view a, std::string_view b) {
  const auto* const left = reinterpret_cast<const std::byte*>(a.data());
  const auto* const right = reinterpret_cast<const std::byte*>(b.data());
  const size_t size = std::min(a.size(), b.size());
  const bool has_words = size >= sizeof(uint64_t);
  for (size_t next = 0; has_words && next < size; next += sizeof(uint64_t)) {
    const size_t at = std::min(next, size - sizeof(uint64_t));  // the last word may overlap
    const auto left_word = load_be<uint64_t>(left + at);
    const auto right_word = load_be<uint64_t>(right + at);
    if (left_word != right_word) return left_word < right_word ? -1 : 1;
  }
  for (size_t at = 0; !has_words && at < size; ++at) {
    if (left[at] != right[at]) return left[at] < right[at] ? -1 : 1;
  }
  return a.size() == b.size() ? 0 : (a.size() < b.size() ? -1 : 1);
}

// The first bytes of a position, padded with zeros.
using PositionPrefix = std::array<char, 32>;

struct SortedPosition {
  uint64_t digits = 0;  // the first bytes of its prefix, without those that all prefixes share
  size_t index = 0;
};
// Sets the digits of `items` from `prefixes`, and sorts by them stably.
void radix_sort_positions(std::span<const PositionPrefix> prefixes, std::vector<SortedPosition>& items);

// compare(a, b) is like compare_positions(), and copy_prefix(change, prefix) must agree with it. Equal changes keep their order.
template <typename Change>
void sort_by_position(std::span<Change> changes, const auto& compare, const auto& copy_prefix) {
  constexpr size_t kRadixSortedChangesMin = 128;
  if (std::ranges::is_sorted(changes, [&](const Change& a, const Change& b) { return compare(a, b) < 0; })) return;
  const std::vector<Change> unsorted(changes.begin(), changes.end());
  std::vector<SortedPosition> items(unsorted.size());
  for (size_t i = 0; i < items.size(); ++i) items[i].index = i;
  if (items.size() >= kRadixSortedChangesMin) {
    std::vector<PositionPrefix> prefixes(items.size());
    for (size_t i = 0; i < items.size(); ++i) copy_prefix(unsorted[i], prefixes[i]);
    radix_sort_positions(prefixes, items);
  }
  const auto is_before = [&](const SortedPosition& a, const SortedPosition& b) {
    const int order = compare(unsorted[a.index], unsorted[b.index]);
    return order != 0 ? order < 0 : a.index < b.index;
  };
  for (auto begin = items.begin(), end = begin; begin != items.end(); begin = end) {
    while (end != items.end() && end->digits == begin->digits) ++end;
    if (end - begin > 1) std::sort(begin, end, is_before);
  }
  for (size_t i = 0; i < items.size(); ++i) changes[i] = unsorted[items[i].index];
}

}  // namespace weir::streams
