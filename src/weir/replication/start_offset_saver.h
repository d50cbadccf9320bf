// Makes the log start offsets of followers durable. A follower reports only its saved start offset to the leader, so records that
// DeleteRecords has deleted do not return after a crash of any replica.
//
// Owner: Replication.
//
// Shard: the broker shard.
//
// Invariants: one checkpoint is written at a time, for all partitions that were scheduled before it began.
//
// Errors: a failed checkpoint is logged, and retried when a partition is scheduled again.
#pragma once

#include <set>

#include "weir/replication/partition.h"
#include "weir/runtime/event.h"

namespace weir::replication {

class PartitionManager;

class StartOffsetSaver {
 public:
  static constexpr Duration kFailureBackoff = 1s;

  StartOffsetSaver(runtime::Environment& environment, PartitionManager& partitions, storage::LogManager& logs)
      : environment_(environment), partitions_(partitions), logs_(logs) {
    idle_.set();
  }

  // Saves the partition's log start offset soon, and then calls Partition::on_start_offset_saved().
  void schedule(const PartitionId& partition);
  // Waits until the scheduled offsets are saved or `deadline` has passed. Does not wait while checkpoints fail.
  Task<void> wait_idle(Deadline deadline);

  Task<void> run(runtime::StopToken stop);

 private:
  Task<Result<void>> save_scheduled();

  runtime::Environment& environment_;
  PartitionManager& partitions_;
  storage::LogManager& logs_;
  std::set<PartitionId> scheduled_;
  bool is_failing_ = false;
  runtime::Event has_work_;
  runtime::Event idle_;
};

}  // namespace weir::replication
