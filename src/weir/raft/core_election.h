// Leader election: decides whether to grant this node's vote, and collects votes when this node is a candidate.
//
// Owner: Core.
//
// Format: KIP-595 and KIP-996. A pre-vote in the current epoch comes first and changes no state; only a majority of pre-votes
// starts a new epoch.
//
// Invariants:
// - At most one vote is granted per epoch, and none in an epoch that has a leader.
// - A vote is granted only to a candidate whose log is at least as up to date as the local log: its last epoch is higher, or is
//   equal and its end offset is not lower.
#pragma once

#include <vector>

#include "weir/raft/core_state.h"

namespace weir::raft {

class Election {
 public:
  enum class Outcome : uint8_t { kUndecided, kWon, kLost };

  explicit Election(CoreState& state) : state_(state) {}

  // Whether to grant the vote requested by `message`, which must belong to the current epoch. `has_leader_contact` is true if
  // this node is the leader, or its leader responds to fetches.
  bool can_grant_vote(const VoteRequest& message, bool has_leader_contact) const;

  // Requests the votes of the other voters and sets deadline().
  void begin(bool pre_vote);
  void record_vote(const ResponseReceived& received);
  // Counts this node's own vote, once it is on disk.
  void record_own_vote();
  Outcome outcome() const;
  // Resends the request to the voters that have not responded.
  void tick();

  MonoTime deadline() const { return deadline_; }
  void reset_timeout(Duration duration) { deadline_ = state_.now + duration; }
  MonoTime wake_at() const;

 private:
  struct Ballot {
    BrokerId voter;
    enum : uint8_t { kPending, kGranted, kRejected } vote = kPending;
  };
  void request_missing_votes();
  size_t count_votes(decltype(Ballot::vote) vote) const;

  CoreState& state_;
  bool pre_vote_ = false;
  CallId first_call_ = 0;  // responses to earlier calls belong to earlier elections
  std::vector<Ballot> ballots_;
  MonoTime retry_at_ = kFarFuture;
  MonoTime deadline_ = kFarFuture;
};

}  // namespace weir::raft
