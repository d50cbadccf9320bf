#include "weir/raft/core_election.h"

#include <algorithm>
#include <tuple>

#include "weir/base/assert.h"

namespace weir::raft {

bool Election::can_grant_vote(const VoteRequest& message, bool has_leader_contact) const {
  const LogOutline& log = state_.log;
  const ElectionState& election = state_.election;
  WEIR_ASSERT(message.epoch == election.epoch, message.epoch, election.epoch);
  if (std::tuple(message.last_epoch, message.log_end) < std::tuple(log.last_epoch(), log.end())) return false;
  if (message.pre_vote) return !has_leader_contact;
  if (election.leader != kNoBroker || log.last_epoch() == message.epoch) return false;
  return election.voted == kNoBroker || ReplicaKey{election.voted, election.voted_directory} == message.candidate;
}

void Election::begin(bool pre_vote) {
  pre_vote_ = pre_vote;
  first_call_ = state_.next_call();
  ballots_.clear();
  for (const Voter& voter : state_.log.voters().voters()) ballots_.push_back({voter.id});
  reset_timeout(state_.options.election_timeout + state_.random_delay(state_.options.election_jitter_max));
  if (pre_vote) record_own_vote();
  request_missing_votes();
}

void Election::request_missing_votes() {
  retry_at_ = state_.now + state_.options.call_timeout / 2;
  for (const Ballot& ballot : ballots_) {
    if (ballot.vote != Ballot::kPending || ballot.voter == state_.options.self.id) continue;
    state_.send(ballot.voter, VoteRequest{.candidate = state_.self(),
                                          .epoch = state_.election.epoch,
                                          .last_epoch = state_.log.last_epoch(),
                                          .log_end = state_.log.end(),
                                          .pre_vote = pre_vote_});
  }
}

void Election::record_vote(const ResponseReceived& received) {
  if (received.call < first_call_ || received.response.epoch != state_.election.epoch) return;
  for (Ballot& ballot : ballots_) {
    if (ballot.voter != received.from || ballot.vote != Ballot::kPending) continue;
    ballot.vote = received.response.vote_granted ? Ballot::kGranted : Ballot::kRejected;
  }
}

void Election::record_own_vote() {
  for (Ballot& ballot : ballots_) {
    if (ballot.voter == state_.options.self.id) ballot.vote = Ballot::kGranted;
  }
}

size_t Election::count_votes(decltype(Ballot::vote) vote) const {
  return static_cast<size_t>(std::ranges::count(ballots_, vote, &Ballot::vote));
}

Election::Outcome Election::outcome() const {
  const size_t majority = ballots_.size() / 2 + 1;
  if (count_votes(Ballot::kGranted) >= majority) return Outcome::kWon;
  // Lost when the voters that have not rejected can no longer form a majority.
  return count_votes(Ballot::kRejected) > ballots_.size() - majority ? Outcome::kLost : Outcome::kUndecided;
}

void Election::tick() {
  if (state_.now >= retry_at_) request_missing_votes();
}

MonoTime Election::wake_at() const { return std::min(deadline_, retry_at_); }

}  // namespace weir::raft
