// Deletes the rows of incremental window functions that no change can reach any more, because the watermark has closed their
// partition or has passed their position in ORDER BY. Their results stay.
//
// Owner: the operator in over_window.cc.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/streams/ops/key_list.h"
#include "weir/streams/ops/over_rows.h"
#include "weir/streams/ops/rank_input.h"

namespace weir::streams {

class OverPruning {
 public:
  OverPruning(OverRows& rows, RankInput& input, RankClosing closing) : rows_(rows), input_(input), closing_(closing) {}

  // Runs at the end of an epoch with this many changes. Returns false if it must be called again.
  bool run(TimestampUs watermark, size_t changes);

 private:
  bool prune_closed_partitions(TimestampUs watermark);
  bool prune_by_order(TimestampUs watermark, size_t changes);
  // Erases some rows from the key `begin` up to `end`. Returns false if there may be more.
  bool erase_range(std::string_view begin, std::string_view end);

  OverRows& rows_;
  RankInput& input_;
  RankClosing closing_;
  // A pass visits all partitions, a few in each epoch. It is not stored, so a new one begins after a restart.
  std::optional<std::string> next_partition_;
  TimestampUs pass_until_ = kNoTime;  // closed_until() when the last pass began
  size_t epoch_visits_ = 0;
  size_t step_work_ = 0;
  std::vector<OverRow> needed_;
  KeyList erased_;
};

}  // namespace weir::streams
