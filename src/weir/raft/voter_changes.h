// Adds, removes and updates voters on the leader. Each change is one VotersRecord, and the next waits until it has committed.
//
// Automatic joining grows a quorum from one voter to three. The first joining node is added only when two joining nodes are
// caught up, because a quorum of two cannot tolerate a failure. Further nodes remain observers.
//
// Owner: Leader.
//
// Format: KIP-853 (AddRaftVoter, RemoveRaftVoter, UpdateRaftVoter), KIP-1186 (automatic joining).
//
// Invariants:
// - Consecutive voter sets differ by one voter, so every majority of the old set intersects every majority of the new.
// - No change is made before a record of this epoch has committed; until then an earlier leader's change could reappear.
#pragma once

#include <optional>
#include <vector>

#include "weir/raft/core_state.h"
#include "weir/raft/replica_progress.h"

namespace weir::raft {

class VoterChanges {
 public:
  static constexpr size_t kAutoJoinTargetVoters = 3;
  static constexpr size_t kJoiningNodesMax = 16;

  VoterChanges(CoreState& state, const ReplicaTable& replicas, Offset epoch_start)
      : state_(state), replicas_(replicas), epoch_start_(epoch_start) {}

  // Handles a voter change request. Errors: kDuplicateVoter, kVoterNotFound, kInvalidRequest (the last voter cannot be removed),
  // kRequestTimedOut (retriable: another change is in progress, or the node is not caught up), kUnsupportedVersion (kraft.version
  // 0 has a static voter set).
  void on_request(RequestId request, const VoterRequest& message);
  // Must be called after the high watermark or a replica has advanced.
  void tick();
  // Fails the waiting requests when the leadership ends.
  void fail_pending();

 private:
  struct PendingChange {
    RequestId request;
    Offset offset;  // the offset of the change's VotersRecord
  };
  bool can_change() const;
  bool is_caught_up(const Voter& voter) const;
  ErrorCode validate_request(const VoterRequest& message) const;
  void join(RequestId request, const Voter& voter);
  void add_joining_nodes();

  CoreState& state_;
  const ReplicaTable& replicas_;
  const Offset epoch_start_;
  std::vector<PendingChange> pending_changes_;
  std::vector<Voter> joining_nodes_;
};

}  // namespace weir::raft
