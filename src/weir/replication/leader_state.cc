#include "weir/replication/leader_state.h"

#include "weir/base/assert.h"

namespace weir::replication {
namespace {

// How long an abandoned request may stay queued at the controller, which would process it like a new one.
constexpr Duration kLateRequestWindow = 10s;

}  // namespace

LeaderState::LeaderState(const runtime::Executor& executor, const storage::Log& log, const CommitRules& rules,
                         const metadata::Partition& state, BrokerId self, Offset epoch_start)
    : executor_(executor),
      log_(log),
      rules_(rules),
      epoch_(state.leader_epoch),
      followers_(state, self, executor.now()),
      isr_(state, {self, kNoBrokerEpoch}),
      epoch_start_(epoch_start),
      written_end_(log.written_end()) {
  WEIR_ASSERT(state.leader == self && state.replicas.size() > 1, state.leader, self, state.replicas.size());
}

void LeaderState::apply(const metadata::Partition& state) {
  WEIR_ASSERT(state.leader_epoch == epoch_ && state.replicas.size() > 1, state.leader_epoch, epoch_, state.replicas.size());
  followers_.apply(state);
  isr_.apply(state);
  if (!isr_.is_pending()) late_request_deadline_.reset();
}

LeaderView LeaderState::view(Offset high_watermark) const {
  return {.followers = followers_,
          .eligible = eligible_,
          .epoch_start = epoch_start_,
          .written_end = log_.written_end(),
          .durable_end = log_.durable_end(),
          .high_watermark = high_watermark,
          .flush = rules_.flush_on_ack,
          .now = executor_.now(),
          .lag_max = rules_.lag_max,
          .log_start = log_.start_offset()};
}

void LeaderState::on_written(Offset written_end) {
  WEIR_ASSERT(written_end == log_.written_end(), written_end, log_.written_end());
  followers_.on_log_growth(written_end_, executor_.now());
  written_end_ = written_end;
}

Result<std::optional<storage::EpochEnd>> LeaderState::on_follower_fetch(const FollowerFetch& fetch) {
  const storage::EpochEnd known = log_.end_offset_for_epoch(fetch.last_fetched_epoch);
  return followers_.on_fetch(fetch, known, {log_.start_offset(), log_.written_end()}, executor_.now());
}

void LeaderState::update_shrink_awaiting_sync(bool has_proposed, Offset high_watermark) {
  const bool may_shrink = !has_proposed && !isr_.is_pending();
  is_shrink_awaiting_sync_ = may_shrink && log_.durable_end() < high_watermark && log_.options().flush_on_ack;
}

bool LeaderState::on_isr_response(const IsrProposal& proposal, ErrorCode error, bool has_response) {
  if (proposal.leader_epoch != epoch_) return false;
  const MonoTime now = executor_.now();
  if (!has_response) late_request_deadline_ = now + kLateRequestWindow;
  // An earlier attempt can still be accepted after this rejection, so keep waiting for the replica that it adds.
  const bool may_be_accepted = error == ErrorCode::kIneligibleReplica && late_request_deadline_ && now < *late_request_deadline_;
  isr_.on_response(proposal, may_be_accepted ? ErrorCode::kRequestTimedOut : error);
  return true;
}

}  // namespace weir::replication
