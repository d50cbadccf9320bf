// The aggregate of the rows in a long moving frame that precede the loaded rows of a segment (over_function.h).
//
// For each partition it keeps the aggregate of some consecutive blocks of rows, so a frame that moves reads only the rows at its
// two ends. A block adds only its extreme to min or max. Nothing is stored: a missing block is read from the table.
//
// Owner: the operator in over_window.cc has one for each function for which has_blocks() is true.
//
// Invariants: the rows of a block do not change. The owner calls keep_between() before it changes the table.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/streams/ops/rank/over_rows.h"
#include "weir/streams/ops/rank/rank_frame.h"
#include "weir/streams/ops/rank/rank_row.h"

namespace weir::streams {

class OverBlocks {
 public:
  // Whether a frame has the row with this key of ORDER BY, which is `distance` rows before the loaded rows.
  using InFrame = FunctionRef<bool(std::string_view order, size_t distance)>;

  OverBlocks(const RankFunction& function, const OverRows& rows, const SchemaPtr& schema);

  // Returns the aggregate of the rows before `loaded` that are in the frame of the first target. The caller may add other rows,
  // and removes them before end().
  FrameAggregate& begin(const RankKey& loaded, InFrame in_first, InFrame in_last);
  // Removes the rows that are not in the frame of the next target.
  void advance(InFrame in_frame);
  void end();

  // Drops the blocks of a partition that have a key outside this range.
  void keep_between(std::string_view partition, std::string_view from, std::string_view before);
  void clear();
  size_t bytes() const { return bytes_ + partitions_.size() * kPartitionBytes; }

 private:
  // The estimated memory of a block without its keys, and of a partition.
  static constexpr size_t kBlockBytes = 256;
  static constexpr size_t kPartitionBytes = 1024;

  struct Block {
    std::string first_key;
    std::string first_order;
    std::string last_key;
  };
  struct Blocks {
    std::deque<Block> list;
    std::vector<char> state;  // of the aggregate
  };
  using Partitions = std::map<std::string, Blocks, std::less<>>;

  void select(Partitions::iterator partition);
  void release();
  ColumnPtr arguments_of(std::span<const OverRow> rows);
  Block apply_block(std::span<const OverRow> rows, int64_t weight);
  void drop_block(bool is_first);
  std::vector<OverRow> extend_to(std::string_view key);

  RankFunction function_;
  const OverRows& rows_;
  RankRowCodec codec_;
  std::vector<ColumnBuilder> builders_;
  std::optional<FrameAggregate> aggregate_;
  std::optional<FrameAggregate> extreme_;  // of one block, for min and max
  Partitions partitions_;
  size_t bytes_ = 0;

  // Per-segment state.
  Partitions::iterator selected_;
  std::vector<OverRow> others_;  // the rows of the frame that are in no block, from the latest to the earliest
  ColumnPtr other_arguments_;
};

}  // namespace weir::streams
