// The metadata quorum's state machine, without I/O: event and time in, actions out. One voter or many, voters and observers.
//
//              silence of the leader             a majority would vote        a majority votes
//  Follower -----------------------> Prospective ----------------> Candidate ----------------> Leader
//     ^                                   |      epoch + 1, own vote  |                           |
//     |  a leader is known                |  refused, or no time left |                           | no majority fetches,
//     +-------------- Unattached <--------+---------------------------+---------------------------+ removed, leaving
//
// A voter that is the only one needs nobody's intention: it is a candidate at once, and leads when its own vote is on disk.
// An observer is a follower, or unattached while it looks for a leader; it never stands.
//
// Owner    the quorum's driver, which carries out the actions of a step before the next one.
// Format   Kafka's KRaft: KIP-595, 630, 853, 996, 1186. docs/internals/raft.md says how the parts belong together.
// Holds    - one leader in an epoch, at most
//          - what was committed stays in the log of every later leader
#pragma once

#include <memory>
#include <string_view>

#include "weir/raft/core_election.h"
#include "weir/raft/core_follower.h"
#include "weir/raft/core_leader.h"
#include "weir/raft/core_state.h"

namespace weir::raft {

enum class Role : uint8_t { kUnattached, kFollower, kProspective, kCandidate, kLeader };

class Core {
 public:
  // `election` as found on disk, `log` as it is there, all of it synced. Nothing happens before the first step, a Tick.
  Core(CoreOptions options, ElectionState election, LogOutline log);

  Actions step(const Event& event, MonoTime now);
  // A Tick is due then.
  MonoTime wake_at() const;

  // This node asks to be made a voter from now on.
  void seek_vote() { state_.joins = true; }

  Role role() const { return role_; }
  LeaderEpoch epoch() const { return state_.election.epoch; }
  BrokerId leader() const { return state_.leader(); }
  Offset high_watermark() const { return state_.high_watermark; }  // exclusive
  const LogOutline& log() const { return state_.log; }
  bool is_voter() const { return state_.is_voter(); }
  // This node leads, and all that is committed lies below its high watermark: the controller may begin once it has applied that.
  bool serving() const { return leader_ != nullptr && leader_->serving(); }
  // How far the others are, while this node leads.
  const ReplicaTable* replicas() const { return leader_ == nullptr ? nullptr : &leader_->replicas(); }

 private:
  void on(const Tick&) {}
  void on(const RequestReceived& received);
  void on(const ResponseReceived& received);
  void on(const RequestFailed& failed) { follower_.on_failure(failed); }
  void on(const Saved&);
  void on(const Appended& appended);
  void on(const Synced& synced) { state_.log.synced(synced.end); }
  void on(const SnapshotProgress&) { follower_.snapshot_progress(); }
  void on(const SnapshotFetched& snapshot) { follower_.snapshot_fetched(snapshot); }
  void on(const SnapshotFailed&) { follower_.snapshot_failed(); }
  void on(const SnapshotsChanged& changed) { state_.log.snapshots(changed.oldest, changed.newest); }
  void on(const Leaving&);

  void on_request(RequestId request, const VoteRequest& message);
  void on_request(RequestId request, const FetchRequest& message);
  void on_request(RequestId request, const BeginEpochRequest& message);
  void on_request(RequestId request, const EndEpochRequest& message);
  void on_request(RequestId request, const VoterRequest& message);

  // What a message says about the quorum.
  void learn(BrokerId leader, LeaderEpoch epoch);
  // Nothing when `epoch` is the present one.
  ErrorCode wrong_epoch(LeaderEpoch epoch) const;

  void run_timers();
  void run_follower();
  void run_election();

  // Also a node whose removal has not committed: its log may be the only one that has the record, and then no other can win.
  bool may_be_candidate() const {
    return state_.options.controller && !leaving_ && state_.log.may_be_voter(state_.self(), state_.high_watermark);
  }
  void stop_leading();
  void follow(BrokerId leader);
  void become_unattached(Duration before_election);
  void start_election();
  void become_candidate();
  void lead();
  void abandon_election();

  CoreState state_;
  Role role_ = Role::kUnattached;
  Election election_;
  Follower follower_;
  std::unique_ptr<Leader> leader_;  // while this node leads
  bool started_ = false;
  bool leaving_ = false;
};

std::string_view role_name(Role role);

}  // namespace weir::raft
