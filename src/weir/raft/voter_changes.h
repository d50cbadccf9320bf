// Voters added, removed and updated by the leader: one VotersRecord each, the next when that has committed.
//
// Owner    the core's leader.
// Format   KIP-853 (AddRaftVoter, RemoveRaftVoter, UpdateRaftVoter), KIP-1186 (nodes that ask for themselves).
// Holds    - a record differs from the voters before by one voter, so that each majority of the old set meets each of the new
//          - no change before a record of this epoch has committed: until then a change of an older leader may still come back
//
// Nodes that ask for themselves make a quorum of one a quorum of three: the first is added when two are caught up, since two
// voters survive no loss at all. Beyond three they stay observers.
#pragma once

#include <optional>
#include <vector>

#include "weir/raft/core_state.h"
#include "weir/raft/replica_progress.h"

namespace weir::raft {

class VoterChanges {
 public:
  static constexpr size_t kVotersJoined = 3;
  static constexpr size_t kJoinersMax = 16;

  VoterChanges(CoreState& state, const ReplicaTable& replicas, Offset epoch_start)
      : state_(state), replicas_(replicas), epoch_start_(epoch_start) {}

  // Errors: kDuplicateVoter, kVoterNotFound, kInvalidRequest (the last voter), kRequestTimedOut (not now: another change is under
  // way, or the node is not caught up; ask again), kUnsupportedVersion (kraft.version 0 has a fixed voter set).
  void on_request(RequestId request, const VoterRequest& message);
  // After the high watermark or a replica moved.
  void tick();
  // This node leads no more.
  void drop();

 private:
  struct Waiting {
    RequestId request;
    Offset offset;  // of the record that grants it
  };
  bool can_change() const;
  bool caught_up(const Voter& voter) const;
  ErrorCode rejection(const VoterRequest& message) const;
  void join(RequestId request, const Voter& voter);
  void add_joiners();

  CoreState& state_;
  const ReplicaTable& replicas_;
  const Offset epoch_start_;
  std::vector<Waiting> waiting_;
  std::vector<Voter> joiners_;
};

}  // namespace weir::raft
