// Elections: whom this node votes for, and who votes for it.
//
// Owner    the core.
// Format   KIP-595, and KIP-996 for the pre-vote: first it asks who would vote, in the present epoch and without consequences;
//          only a majority of those opens a new epoch
// Holds    - one vote in an epoch, none in an epoch that has a leader
//          - a vote goes only to a log that is at least as good: a later last epoch, or the same and not shorter
#pragma once

#include <vector>

#include "weir/raft/core_state.h"

namespace weir::raft {

class Election {
 public:
  enum class Outcome : uint8_t { kOpen, kWon, kLost };

  explicit Election(CoreState& state) : state_(state) {}

  // Whether `ask`, of the present epoch, gets a vote. `has_leader_contact`: this node leads, or fetches from a leader that
  // answers.
  bool grants(const VoteRequest& message, bool has_leader_contact) const;

  // Asks the other voters. The outcome must come before `deadline`.
  void begin(bool pre_vote);
  void count(const ResponseReceived& received);
  // Its own vote counts once it is on disk.
  void count_own();
  Outcome outcome() const;
  // Asks those again who did not answer.
  void tick();

  MonoTime deadline() const { return deadline_; }
  void wait_for(Duration duration) { deadline_ = state_.now + duration; }
  MonoTime wake_at() const;

 private:
  struct Ballot {
    BrokerId voter;
    enum : uint8_t { kPending, kGranted, kRejected } vote = kPending;
  };
  void request_missing_votes();
  size_t votes(decltype(Ballot::vote) vote) const;

  CoreState& state_;
  bool pre_vote_ = false;
  CallId first_call_ = 0;  // of this election; what answers an earlier one does not count
  std::vector<Ballot> ballots_;
  MonoTime retry_at_ = kFarFuture;
  MonoTime deadline_ = kFarFuture;
};

}  // namespace weir::raft
