// Compares and sorts the changes of a JoinStore by their positions.
#pragma once

#include <cstddef>
#include <span>

#include "weir/streams/ops/join/join_store.h"
#include "weir/streams/ops/position_sort.h"

namespace weir::streams {

[[gnu::always_inline]] inline int compare_join_changes(const JoinStore::Change& a, const JoinStore::Change& b, bool by_row) {
  const int order = compare_positions(a.order, b.order);
  return order != 0 || !by_row ? order : compare_positions(a.row, b.row);
}

// Equal changes keep their order. No order may be a prefix of another.
inline void sort_join_changes(std::span<JoinStore::Change> changes, bool by_row) {
  using Change = JoinStore::Change;
  const auto compare = [by_row](const Change& a, const Change& b) { return compare_join_changes(a, b, by_row); };
  sort_by_position(changes, compare, [by_row](const Change& change, PositionPrefix& prefix) {
    const size_t size = change.order.copy(prefix.data(), prefix.size());
    if (by_row) change.row.copy(prefix.data() + size, prefix.size() - size);
  });
}

}  // namespace weir::streams
