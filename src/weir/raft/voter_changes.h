// Adds, removes and updates voters on the leader. Each change is one VotersRecord, and the next waits until it has committed.
//
// Automatic joining grows a quorum from one voter to three. The first joining node is added only when two joining nodes are
// caught up, because a quorum of two cannot tolerate a failure. Further nodes remain observers, with two exceptions:
// - A node that has a voter's ID and a new directory replaces that voter once it has stopped fetching: the old voter is removed,
//   then the new one is added.
// - If two of three voters share a rack and a node of another rack asks to join, it is added, then one of the two is removed.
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
  static constexpr size_t kJoiningNodesMax = 256;
  // A node repeats its request every second for as long as it wants to join.
  static constexpr Duration kJoinRequestLifetime = 5s;
  // How long a node must have asked before it displaces a voter of another rack. An operator who removes a node has unregistered
  // it by then.
  static constexpr Duration kRackChangeDelay = 5s;

  VoterChanges(CoreState& state, const ReplicaTable& replicas, Offset epoch_start)
      : state_(state), replicas_(replicas), epoch_start_(epoch_start), elected_at_(state.now) {}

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
  struct JoiningNode {
    Voter voter;
    MonoTime first_request;
    MonoTime last_request;
  };
  // The second half of a change that needs two records. The next leader does not complete it, but adds voters up to three.
  struct Exchange {
    ReplicaKey incoming;
    std::optional<ReplicaKey> outgoing;  // nullopt once it has been removed
  };
  bool can_change() const;
  bool is_caught_up(const Voter& voter) const;
  ErrorCode validate_request(const VoterRequest& message) const;
  void join(RequestId request, const Voter& voter);
  void add_joining_nodes();
  bool is_ready(const JoiningNode& node) const;
  bool is_active(const Voter& voter) const;
  bool has_active_majority(const VoterSet& voters) const;
  size_t voters_in_rack_of(BrokerId id) const;
  // Each of these returns the next voter set, if it calls for a change.
  std::optional<VoterSet> complete_exchange();
  std::optional<VoterSet> replace_directory();
  std::optional<VoterSet> grow() const;
  std::optional<VoterSet> spread_over_racks();

  CoreState& state_;
  const ReplicaTable& replicas_;
  const Offset epoch_start_;
  const MonoTime elected_at_;
  std::vector<PendingChange> pending_changes_;
  std::vector<JoiningNode> joining_nodes_;
  std::optional<Exchange> exchange_;
};

}  // namespace weir::raft
