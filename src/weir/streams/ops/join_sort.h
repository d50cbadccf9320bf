// Compares and sorts the changes of a JoinStore by their positions.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "weir/base/endian.h"
#include "weir/streams/ops/join_store.h"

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

[[gnu::always_inline]] inline int compare_join_changes(const JoinStore::Change& a, const JoinStore::Change& b, bool by_row) {
  const int order = compare_positions(a.order, b.order);
  return order != 0 || !by_row ? order : compare_positions(a.row, b.row);
}

// Equal changes keep their order. No order may be a prefix of another.
void sort_join_changes(std::span<JoinStore::Change> changes, bool by_row);

}  // namespace weir::streams
