// Deletes the rows of incremental window functions that no change can reach any more, because the watermark has closed their
// partition or has passed their position in ORDER BY. Their results stay.
//
// Owner: the operator in over_window.cc.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/ops/rank/over_blocks.h"
#include "weir/streams/ops/rank/over_rows.h"
#include "weir/streams/ops/rank/rank_input.h"
#include "weir/streams/ops/rank/rank_pruning.h"

namespace weir::streams {

class OverPruning {
 public:
  OverPruning(OverRows& rows, std::deque<OverBlocks>& blocks, RankInput& input, RankClosing closing)
      : rows_(rows), blocks_(blocks), input_(input), closing_(closing), pruning_(rows.table()) {}

  // Runs at the end of an epoch with this many changes. Returns false if it must be called again.
  bool run(TimestampUs watermark, size_t changes);

 private:
  bool prune_by_order(TimestampUs watermark, size_t changes);

  OverRows& rows_;
  std::deque<OverBlocks>& blocks_;
  RankInput& input_;
  RankClosing closing_;
  RankPruning pruning_;
  // A pass visits all partitions, a few in each epoch. It is not stored, so a new one begins after a restart.
  std::optional<std::string> next_partition_;
  TimestampUs pass_until_ = kNoTime;  // closed_until() when the last pass began
  size_t epoch_visits_ = 0;
  size_t unpaid_rows_ = 0;  // that passes have read from long frames; the next pass waits for a proportional number of changes
  std::vector<OverRow> needed_;
};

}  // namespace weir::streams
