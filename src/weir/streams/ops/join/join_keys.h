// Groups the rows of a batch by their join keys, so that a join looks up and rewrites each key once per batch.
//
// The calls for a batch are, in order: evaluate(), any of skip_late(), skip_failed() and set_unmatchable(), then group().
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "weir/streams/operator.h"
#include "weir/streams/ops/key_list.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class KeyedRows {
 public:
  // The groups of rows without a key.
  static constexpr uint32_t kSkipped = UINT32_MAX;          // late or failed; the row was reported
  static constexpr uint32_t kUnmatchable = UINT32_MAX - 1;  // a NULL keeps the row from matching

  KeyedRows(const PlanNode& join, size_t input);

  void evaluate(const Batch& batch, Output& out);
  // Skips the rows whose `times` are less than `limit`.
  void skip_late(const columnar::Column& times, TimestampUs limit, Output& out);
  void skip_failed(columnar::RowErrors errors, const Batch& batch, Output& out);
  void set_unmatchable(uint32_t row) {
    if (groups_[row] != kSkipped) groups_[row] = kUnmatchable;
  }
  void group();

  // The key of each group.
  std::span<const std::string_view> keys() const { return views_; }
  uint32_t group_of(uint32_t row) const { return groups_[row]; }
  bool has_key(uint32_t row) const { return groups_[row] < kUnmatchable; }
  // The rows of a group, in ascending order.
  std::span<const uint32_t> rows_of(uint32_t group) const {
    return std::span(rows_).subspan(starts_[group], starts_[group + 1] - starts_[group]);
  }

 private:
  void number_by_integer();
  void number_by_bytes();
  // The slot that holds the group for which `is_equal` is true, or an empty one.
  template <typename IsEqual>
  uint32_t& find_slot(uint64_t hash, IsEqual is_equal);

  std::vector<ExpressionPtr> expressions_;
  std::vector<char> nulls_equal_;
  std::vector<columnar::ColumnPtr> columns_;
  std::vector<uint32_t> groups_;   // indexed by row
  std::vector<uint32_t> slots_;    // an open-addressing hash table of groups
  std::vector<int64_t> integers_;  // the key of each group, if it is one 8-byte integer
  KeyList keys_;
  std::span<const std::string_view> views_;
  std::vector<uint32_t> rows_;    // by group
  std::vector<uint32_t> starts_;  // of each group in rows_
};

}  // namespace weir::streams
