// Evaluates one window function over a segment: some consecutive rows of a partition.
//
// A function that depends on all earlier rows, such as rank() or a running sum, produces a carry with each result. The carry of
// one row is all that the next row needs to know about the rows that precede the bounds of their frames.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "weir/streams/ops/rank/over_chunk.h"
#include "weir/streams/ops/rank/rank_frame.h"
#include "weir/streams/plan.h"

namespace weir::streams {

// Indexes into the loaded rows. `rows` include the row before `targets`, if the partition has one, and the bounded parts of the
// frames of that row and of all targets.
struct OverSegment {
  RowRange rows;
  RowRange targets;     // the rows to compute
  bool is_cut = false;  // the frames of functions with blocks may begin before `rows`
};

class OverBlocks;

class OverFunction {
 public:
  virtual ~OverFunction() = default;

  // `columns` have the values of `rows`. `carry` is that of the row before the targets, or empty if there is none.
  virtual void begin(std::span<const OverRow> rows, std::span<const ColumnPtr> columns, const OverSegment& segment,
                     std::string_view carry) = 0;
  // Appends the result and the carry of `row`. Must be called for each target in order.
  virtual void evaluate(size_t row, ColumnBuilder& into, std::string& carry, RowErrors& errors) = 0;
  virtual void end() {}
};

// Whether it is an aggregate over a moving frame that OverBlocks can summarize.
bool has_blocks(const RankFunction& function);
// `offsets`: the RANGE offsets whose keys are in OverRow::bounds. `blocks` is null unless has_blocks().
std::unique_ptr<OverFunction> make_over_function(const RankFunction& function, std::span<const ExpressionPtr> offsets,
                                                 OverBlocks* blocks);

}  // namespace weir::streams
