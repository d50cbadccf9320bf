#include "weir/raft/core_state.h"

#include <iterator>

#include "weir/base/assert.h"

namespace weir::raft {
namespace {

template <typename T>
void move_to_end(std::vector<T>& from, std::vector<T>& to) {
  to.insert(to.end(), std::make_move_iterator(from.begin()), std::make_move_iterator(from.end()));
  from.clear();
}

}  // namespace

CoreState::CoreState(CoreOptions given, ElectionState found, LogOutline outline)
    : options(std::move(given)),
      election(std::move(found)),
      log(std::move(outline)),
      high_watermark(log.start()),
      random_(options.seed),
      last_submitted_election_(election) {
  // A quorum-state file older than the log was lost and recreated. The log's last epoch already had a leader.
  if (election.epoch < log.last_epoch()) enter_epoch(log.last_epoch());
  // A node that was the leader before a restart does not resume that leadership.
  leader_resigned = election.leader == options.self.id;
}

void CoreState::enter_epoch(LeaderEpoch epoch) {
  WEIR_ASSERT(epoch > election.epoch, epoch, election.epoch);
  election.epoch = epoch;
  election.leader = kNoBroker;
  election.voted = kNoBroker;
  election.voted_directory = kZeroUuid;
  leader_resigned = false;
}

CallId CoreState::send(BrokerId to, Request message) {
  out.send.push_back({to, next_call_, std::move(message)});
  return next_call_++;
}

CoreResponse CoreState::make_response(ErrorCode error) const {
  return {.error = error, .leader = leader(), .epoch = election.epoch};
}

void CoreState::commit(Offset end) {
  WEIR_ASSERT(end <= log.end(), end, log.end());
  if (end <= high_watermark) return;
  high_watermark = end;
  out.commit = end;
}

void CoreState::append_control(bool leader_change, std::optional<VoterSet> voters) {
  WEIR_ASSERT(!out.append && (leader_change || voters));
  // The first batch of an epoch records kraft.version along with the voters.
  const int64_t records = leader_change && voters ? 3 : 1;
  const BatchOutline batch{log.end(), log.end() + records, election.epoch, std::move(voters)};
  log.append(batch);
  out.append = ControlAppend{batch, leader_change};
}

void CoreState::on_saved() {
  WEIR_ASSERT(pending_saves_ > 0);
  --pending_saves_;
}

Actions CoreState::take_actions() {
  if (election != last_submitted_election_) {
    out.save = last_submitted_election_ = election;
    ++pending_saves_;
  }
  Actions actions = std::exchange(out, {});
  if (options.planted.vote_before_sync) return actions;
  move_to_end(actions.send, deferred_sends_);
  move_to_end(actions.reply, deferred_replies_);
  if (!all_saved()) return actions;
  actions.send.swap(deferred_sends_);
  actions.reply.swap(deferred_replies_);
  return actions;
}

}  // namespace weir::raft
