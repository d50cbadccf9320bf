// Applies committed batches to the state machine, in order, and tracks the applied offset.
//
// Owner: Replica, which decides what is committed.
//
// Invariants:
// - Every batch is applied once. A control batch only advances the state machine's offset.
// - control() reflects the log up to end(), and excludes later batches.
#pragma once

#include "weir/raft/control_records.h"
#include "weir/raft/quorum.h"
#include "weir/raft/snapshot.h"

namespace weir::raft {

class Applier {
 public:
  explicit Applier(StateMachine& machine) : machine_(machine) {}

  // Replaces everything before `id.end` with `snapshot`. The bootstrap snapshot, which is written when the directory is formatted
  // and ends at offset 0, holds only the voter set.
  Result<void> load_snapshot(SnapshotId id, const LoadedSnapshot& snapshot);
  // Applies whole batches, skipping those that end at or before end().
  Result<void> apply(ByteView batches);

  Offset end() const { return end_; }
  SnapshotId snapshot_id() const { return {end_, epoch_}; }  // the ID for a snapshot of the applied state
  const ControlState& control() const { return control_; }
  uint64_t bytes_since_snapshot() const { return bytes_since_snapshot_; }
  void on_snapshot_written(uint64_t bytes) { bytes_since_snapshot_ -= bytes; }

 private:
  Result<void> apply_batch(const record::BatchView& batch);

  StateMachine& machine_;
  Offset end_{0};
  LeaderEpoch epoch_{0};
  ControlState control_;
  uint64_t bytes_since_snapshot_ = 0;
};

}  // namespace weir::raft
