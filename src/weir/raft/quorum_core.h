// The metadata quorum's state machine. It performs no I/O: it takes an event and the time, and returns actions. It serves voters
// and observers, in a quorum of any size.
//
//              fetch timeout                  majority of pre-votes       majority of votes
//  Follower -----------------------> Prospective ----------------> Candidate ----------------> Leader
//     ^                                   |      epoch + 1, own vote  |                           |
//     |  leader discovered                |  rejected or timed out    |                           | quorum lost,
//     +-------------- Unattached <--------+---------------------------+---------------------------+ removed, shutdown
//
// A sole voter skips the pre-vote and becomes the leader once its own vote is on disk. An observer is a follower, or unattached
// while it discovers the leader; it never starts an election.
//
// Owner: the driver (Replica), which performs the actions of each step before the next step.
//
// Format: Kafka's KRaft: KIP-595, 630, 853, 996, 1186. docs/internals/raft.md describes how the parts fit together.
//
// Invariants:
// - An epoch has at most one leader.
// - Committed records are in the log of every later leader.
#pragma once

#include <memory>

#include "weir/raft/core_election.h"
#include "weir/raft/core_follower.h"
#include "weir/raft/core_leader.h"
#include "weir/raft/core_state.h"

namespace weir::raft {

enum class Role : uint8_t { kUnattached, kFollower, kProspective, kCandidate, kLeader };

class Core {
 public:
  // `election` and `log` are the state on disk; the log must be fully synced. The first step must be a Tick.
  Core(CoreOptions options, ElectionState election, LogOutline log);

  Actions step(const Event& event, MonoTime now);
  // Returns the time at which the next Tick is due.
  MonoTime wake_at() const;

  // Makes this node request to be added as a voter.
  void enable_auto_join() { state_.auto_join = true; }
  void disable_auto_join() { state_.auto_join = false; }

  void set_members(const std::vector<Member>& members) { state_.members.update(members); }

  Role role() const { return role_; }
  LeaderEpoch epoch() const { return state_.election.epoch; }
  BrokerId leader() const { return state_.leader(); }
  bool has_leader_contact() const {
    return role_ == Role::kLeader || (role_ == Role::kFollower && follower_.has_leader_contact());
  }
  Offset high_watermark() const { return state_.high_watermark; }  // the first uncommitted offset
  const LogOutline& log() const { return state_.log; }
  bool is_voter() const { return state_.is_voter(); }
  // Whether this node is the leader and its high watermark covers all committed records. The controller may activate once those
  // records are applied.
  bool is_serving() const { return leader_ != nullptr && leader_->is_serving(); }
  // Returns the progress of the other replicas, or null unless this node is the leader.
  const ReplicaTable* replicas() const { return leader_ == nullptr ? nullptr : &leader_->replicas(); }

 private:
  void on(const Tick&) {}
  void on(const RequestReceived& received);
  void on(const ResponseReceived& received);
  void on(const RequestFailed& failed) { follower_.on_failure(failed); }
  void on(const ElectionStateSaved&);
  void on(const Appended& appended);
  void on(const Synced& synced) { state_.log.mark_synced(synced.end); }
  void on(const SnapshotProgress&) { follower_.on_snapshot_progress(); }
  void on(const SnapshotFetched& snapshot) { follower_.on_snapshot_fetched(snapshot); }
  void on(const SnapshotFailed&) { follower_.on_snapshot_failed(); }
  void on(const SnapshotsChanged& changed) { state_.log.set_snapshots(changed.oldest, changed.newest); }
  void on(const ShutdownRequested&);

  void on_request(RequestId request, const VoteRequest& message);
  void on_request(RequestId request, const FetchRequest& message);
  void on_request(RequestId request, const BeginEpochRequest& message);
  void on_request(RequestId request, const EndEpochRequest& message);
  void on_request(RequestId request, const VoterRequest& message);

  // Updates the epoch and leader from a received message.
  void maybe_transition(BrokerId leader, LeaderEpoch epoch);
  // Returns kNone if `epoch` is the current epoch.
  ErrorCode validate_epoch(LeaderEpoch epoch) const;

  void run_timers();
  void run_follower();
  void run_election();

  // Whether this node may start an election. This includes a node whose removal from the voter set is uncommitted: if only its
  // log has the removal record, no other node can win.
  bool may_be_candidate() const {
    return state_.options.controller && !shutting_down_ && state_.log.may_be_voter(state_.self(), state_.high_watermark);
  }
  void stop_leading();
  void become_follower(BrokerId leader);
  void become_unattached(Duration before_election);
  void start_election();
  void become_candidate();
  void become_leader();
  void abandon_election();

  CoreState state_;
  Role role_ = Role::kUnattached;
  Election election_;
  Follower follower_;
  std::unique_ptr<Leader> leader_;  // null unless this node is the leader
  bool started_ = false;
  bool shutting_down_ = false;
};

}  // namespace weir::raft
