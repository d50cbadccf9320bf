#include "weir/raft/core_follower.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::raft {

void Follower::enter(Mode mode) {
  mode_ = mode;
  call_.reset();
  downloading_snapshot_.reset();
  has_contact_ = false;
  next_fetch_at_ = state_.now;
  timeout_at_ = mode == Mode::kFetching ? state_.now + state_.options.fetch_timeout : kFarFuture;
}
void Follower::follow() { enter(Mode::kFetching); }
void Follower::discover() { enter(Mode::kDiscovering); }
void Follower::stop() { enter(Mode::kStopped); }

void Follower::record_contact() {
  has_contact_ = true;
  timeout_at_ = state_.now + state_.options.fetch_timeout;
}

bool Follower::may_fetch() const {
  if (mode_ == Mode::kStopped || downloading_snapshot_) return false;
  return !state_.options.controller || state_.log.synced_end() == state_.log.end();
}

void Follower::tick() {
  if (call_ && state_.now >= next_fetch_at_) call_.reset();
  if (!call_ && may_fetch() && state_.now >= next_fetch_at_) fetch();
  if (needs_voter_change() && state_.now >= next_voter_change_at_) request_voter_change();
}

MonoTime Follower::wake_at() const {
  MonoTime when = timeout_at_;
  if (call_ || may_fetch()) when = std::min(when, next_fetch_at_);
  if (needs_voter_change()) when = std::min(when, next_voter_change_at_);
  return when;
}

void Follower::fetch() {
  const BrokerId to = mode_ == Mode::kFetching ? state_.election.leader : next_probe_target();
  call_ = state_.send(to, FetchRequest{.replica = state_.self(),
                                       .epoch = state_.election.epoch,
                                       .offset = state_.log.end(),
                                       .last_epoch = state_.log.last_epoch(),
                                       .high_watermark = state_.high_watermark,
                                       .wait = state_.options.fetch_wait,
                                       .incarnation = {state_.options.incarnation_id, state_.now - state_.started_at}});
  next_fetch_at_ = state_.now + state_.options.call_timeout;
}

// Cycles through the voters in the log and the bootstrap addresses.
BrokerId Follower::next_probe_target() {
  const std::vector<Voter>& voters = state_.log.voters().voters();
  const size_t turn = probe_count_++ % (voters.size() + 1);
  if (turn == voters.size() || voters[turn].id == state_.options.self.id) return kNoBroker;
  return voters[turn].id;
}

// Whether this node wants to become a voter, or is a voter whose recorded endpoints are out of date.
bool Follower::needs_voter_change() const {
  if (!has_contact_) return false;
  if (!state_.is_voter()) return state_.auto_join;
  return state_.kraft_version > 0 && *state_.log.voters().find(state_.options.self.id) != state_.options.self;
}

void Follower::request_voter_change() {
  next_voter_change_at_ = state_.now + state_.options.call_timeout;
  const auto kind = state_.is_voter() ? VoterRequest::Kind::kUpdate : VoterRequest::Kind::kJoin;
  state_.send(state_.election.leader, VoterRequest{kind, state_.options.self, state_.election.epoch});
}

bool Follower::on_response(const ResponseReceived& received) {
  if (call_ != received.call) return false;
  call_.reset();
  const CoreResponse& response = received.response;
  const bool from_leader =
      mode_ == Mode::kFetching && response.epoch == state_.election.epoch && response.error == ErrorCode::kNone;
  if (!from_leader || !response.fetch) {
    next_fetch_at_ = state_.now + state_.options.retry_backoff;
    return true;
  }
  record_contact();
  next_fetch_at_ = state_.now;
  handle_fetch_result(*response.fetch);
  return true;
}

void Follower::on_failure(const RequestFailed& failed) {
  if (call_ != failed.call) return;
  call_.reset();
  if (failed.connection_refused && mode_ == Mode::kFetching) {
    // A restarted process does not resume its leadership, so time out early. The jitter keeps followers from all starting
    // elections at once.
    has_contact_ = false;
    timeout_at_ = std::min(timeout_at_, state_.now + state_.random_delay(state_.options.election_jitter_max / 4));
  }
  next_fetch_at_ = state_.now + state_.options.retry_backoff;
}

void Follower::handle_fetch_result(const FetchResult& result) {
  // If the logs diverge, the rest of the response does not apply to this log.
  if (result.diverging) return truncate(*result.diverging);
  if (result.snapshot) {
    downloading_snapshot_ = state_.out.fetch_snapshot = result.snapshot;
    return;
  }
  append(result.batches);
  state_.commit(std::min(result.high_watermark, state_.log.end()));
}

void Follower::truncate(const EpochEnd& diverging) {
  const EpochEnd ours = state_.log.end_of_epoch(diverging.epoch);
  const Offset end = ours.epoch == diverging.epoch ? std::min(ours.end, diverging.end) : ours.end;
  if (end < state_.high_watermark) {
    state_.out.failure = Error(
        ErrorCode::kInvalidRequest,
        fmt::format("node {}, leader of the metadata quorum in epoch {}, lacks committed records: its log diverges from this one "
                    "at offset {}, below the high watermark {}",
                    state_.election.leader, state_.election.epoch, end, state_.high_watermark));
    return stop();
  }
  state_.log.truncate(end);
  state_.out.truncate = end;
}

void Follower::append(const std::vector<BatchOutline>& batches) {
  for (const BatchOutline& batch : batches) {
    const bool follows = batch.base_offset == state_.log.end() && batch.end > batch.base_offset;
    if (!follows || batch.epoch < state_.log.last_epoch() || batch.epoch > state_.election.epoch) {
      next_fetch_at_ = state_.now + state_.options.retry_backoff;
      return;
    }
    state_.log.append(batch);
    ++state_.out.append_fetched;
  }
}

void Follower::on_snapshot_progress() {
  if (downloading_snapshot_) record_contact();
}

void Follower::on_snapshot_fetched(const SnapshotFetched& snapshot) {
  if (downloading_snapshot_ != snapshot.id) return;
  downloading_snapshot_.reset();
  if (snapshot.id.end < state_.high_watermark) return;
  record_contact();
  state_.log = LogOutline(snapshot.id, snapshot.voters);
  state_.out.install = snapshot.id;
  state_.commit(snapshot.id.end);
}

void Follower::on_snapshot_failed() {
  downloading_snapshot_.reset();
  next_fetch_at_ = state_.now + state_.options.retry_backoff;
}

}  // namespace weir::raft
