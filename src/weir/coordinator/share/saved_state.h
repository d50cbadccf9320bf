// The state of one share partition as stored in __share_group_state: the result of applying all updates from partition leaders.
// No I/O.
//
// Owner: ShareStatePartition.
//
// Invariants: the batches are sorted, do not overlap, and begin at or after `start`.
#pragma once

#include "weir/coordinator/share/share_partition.h"

namespace weir::coordinator::share {

struct SavedState {
  int32_t state_epoch = 0;                    // bumped when an administrator sets the start offset
  LeaderEpoch leader_epoch = kNoLeaderEpoch;  // epoch of the leader that last read or wrote the state
  Offset start = kNoOffset;                   // kNoOffset until the partition is first read
  int32_t delivery_complete_count = -1;       // completed records after `start`; -1 if unknown
  std::vector<StateBatch> batches;
  friend bool operator==(const SavedState&, const SavedState&) = default;

  // Applies an update, which replaces overlapping batches. If `update.start` is kNoOffset, the start offset is unchanged.
  void apply(const StateUpdate& update);
};

}  // namespace weir::coordinator::share
