// Window frames: their bounds, and an aggregate over the rows of one frame. Shared by the operators for window functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/streams/ops/aggregate/accumulator.h"
#include "weir/streams/ops/key_list.h"
#include "weir/streams/plan.h"

namespace weir::streams {

// A half-open range of row indexes.
struct RowRange {
  size_t begin = 0;
  size_t end = 0;
};

// The ROWS frame of `row`, which is one of `rows`.
RowRange rows_frame(const RankFunction::Frame& frame, size_t row, RowRange rows);
// Row `number` of `frame`, from 1, or backwards from -1.
std::optional<size_t> nth_row(RowRange frame, int64_t number);

// A bound of RANGE with an offset.
class RangeBound {
 public:
  RangeBound(const columnar::SortKey& order, const ExpressionPtr& offset);

  // Appends the ordered key (columnar/row.h) of each value plus the offset. That of NULL is NULL's own. If the sum overflows, the
  // key sorts before or after those of all values, or of all finite values (columnar/expression/finite_offset.h).
  void append_keys(const ColumnPtr& values, KeyList& keys) const;

 private:
  ExpressionPtr sum_;
  columnar::SortOrder order_;
  std::string overflow_key_;
};

// The aggregate of a window function. Rows can be removed only if the frame's start is bounded.
class FrameAggregate {
 public:
  explicit FrameAggregate(const RankFunction& function);

  // Switches to another aggregate, whose memory is `state`. No `key` is a prefix of another. Both must outlive its use.
  void select(std::string_view key, std::vector<char>& state) {
    state.resize(state_.size());
    key_ = key;
    state_begin_ = state.data();
  }
  // `values` is the argument, or null for count(*).
  void add(const ColumnPtr& values, RowRange rows, int64_t weight);
  void finish(ColumnBuilder& into, RowErrors& errors) const;

  // These require a state of constant size: at most one row in each table. An empty `state` is that of no rows.
  void save(std::string& state) const;
  void restore(std::string_view state);
  // Frees the memory of the values that were removed.
  void release_removed();

 private:
  GroupStates states() const;

  AccumulatorPtr accumulator_;
  std::vector<Table*> tables_;
  std::string_view key_ = "";
  std::vector<char> state_;
  char* state_begin_ = state_.data();
  std::vector<uint32_t> rows_;
  std::vector<int64_t> weights_;
  std::vector<uint32_t> groups_;
};

}  // namespace weir::streams
