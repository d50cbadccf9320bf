// The core's view of the log, without the records: the start, end and synced offsets, the start of each epoch, and the voter
// sets.
//
// Owner: Core. The driver builds the initial outline while it reads the log at startup.
//
// Invariants:
// - start() <= synced_end() <= end(), except that a snapshot may end beyond the previously synced offset.
// - Epochs increase with offsets.
// - voters() is the latest VotersRecord, committed or not: a voter set takes effect when it is appended.
#pragma once

#include <optional>
#include <vector>

#include "weir/raft/quorum.h"
#include "weir/raft/voter_set.h"

namespace weir::raft {

struct EpochEnd {
  LeaderEpoch epoch;
  Offset end;
  friend bool operator==(const EpochEnd&, const EpochEnd&) = default;
};

struct BatchOutline {
  Offset base_offset;
  Offset end;
  LeaderEpoch epoch;
  std::optional<VoterSet> voters;  // set if the batch has a VotersRecord
};

class LogOutline {
 public:
  // Creates the outline of an empty log that starts after `snapshot`, whose voter set is `voters`. Without a snapshot, pass {0,
  // 0} and the configured voters.
  explicit LogOutline(SnapshotId snapshot = {}, VoterSet voters = {});

  Offset start() const { return oldest_.end; }
  Offset end() const { return end_; }
  Offset synced_end() const { return synced_end_; }
  LeaderEpoch last_epoch() const { return epochs_.empty() ? oldest_.epoch : epochs_.back().epoch; }
  SnapshotId oldest_snapshot() const { return oldest_; }
  SnapshotId newest_snapshot() const { return newest_; }

  const VoterSet& voters() const { return voter_sets_.back().voters; }
  // Returns the offset of the batch with the current voter set, or kNoOffset if that batch is not in the log.
  Offset voters_offset() const { return voter_sets_.back().offset; }
  // Whether `replica` is a voter, or was one before a change that may still be truncated. `committed` is the high watermark.
  bool may_be_voter(const ReplicaKey& replica, Offset committed) const;

  // Returns the latest epoch at or below `epoch`, and its end offset.
  EpochEnd end_of_epoch(LeaderEpoch epoch) const;

  void append(const BatchOutline& batch);
  void mark_synced(Offset end);
  void truncate(Offset end);
  // Moves the log start to the end of `oldest`. `newest` is the snapshot offered to replicas that need one.
  void set_snapshots(SnapshotId oldest, SnapshotId newest);

 private:
  struct EpochStart {
    LeaderEpoch epoch;
    Offset start;
  };
  struct VoterSetEntry {
    Offset offset;
    VoterSet voters;
  };

  SnapshotId oldest_;
  SnapshotId newest_;
  Offset end_;
  Offset synced_end_;
  std::vector<EpochStart> epochs_;
  std::vector<VoterSetEntry> voter_sets_;  // never empty
};

}  // namespace weir::raft
