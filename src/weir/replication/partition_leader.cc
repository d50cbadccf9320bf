// Leading a partition of which others keep copies.
#include "weir/replication/leader_state.h"
#include "weir/replication/partition.h"

namespace weir::replication {
namespace {

// A request that was given up may still lie with the controller, which would handle it as if it were new.
constexpr Duration kLateRequestWindow = 10s;

}  // namespace

// `state` has this broker as its leader.
void Partition::lead(const metadata::Partition& state, bool is_new_epoch) {
  if (state.replicas.size() <= 1) {
    leading_.reset();
  } else if (leading_ == nullptr) {
    const MonoTime now = environment_.executor.now();
    // Replicas that are added to a partition without any begin in the middle of an epoch, of which all is known to be committed.
    const Offset epoch_start = is_new_epoch ? log_.end_offset() : high_watermark_;
    leading_ = std::make_unique<LeaderState>(LeaderState{.followers = {state, self_, now},
                                                         .isr_state = {state, {self_, kNoBrokerEpoch}},
                                                         .eligible = {},
                                                         .epoch_start = epoch_start,
                                                         .written_end = log_.written_end(),
                                                         .late_until = {}});
  } else {
    leading_->followers.apply(state);
    leading_->isr_state.apply(state);
    if (!leading_->isr_state.is_pending()) leading_->late_until.reset();
  }
  if (leading_ != nullptr && isr_ < replicas_) consider_isr();
}

void Partition::consider_isr() {
  if (proposer_ != nullptr) proposer_->consider(id());
}

LeaderView Partition::leader_view() const {
  return {.followers = leading_->followers,
          .eligible = leading_->eligible,
          .epoch_start = leading_->epoch_start,
          .written_end = log_.written_end(),
          .durable_end = log_.durable_end(),
          .high_watermark = high_watermark_,
          .flush = flush_on_ack_,
          .now = environment_.executor.now(),
          .lag_max = lag_max_};
}

void Partition::tell_followers(Offset written_end) {
  leading_->followers.on_log_growth(leading_->written_end, environment_.executor.now());
  leading_->written_end = written_end;
  copy_watches_.for_each([](PartitionWatch& watch) { watch.on_progress(); });
}

Result<void> Partition::check_committed_end_known() const {
  if (leading_ == nullptr || high_watermark_ >= leading_->epoch_start) return {};
  return fail(ErrorCode::kOffsetNotAvailable, "the leader has just begun and does not know yet what is committed");
}

void Partition::set_eligible(EligibleBrokers eligible) {
  if (leading_ == nullptr) return;
  leading_->eligible = std::move(eligible);
  advance_high_watermark();
  consider_isr();
}

Result<std::optional<storage::EpochEnd>> Partition::follower_fetched(const FollowerFetch& fetch) {
  WEIR_CHECK(check_leader(kNoLeaderEpoch));
  if (leading_ == nullptr) return fail(ErrorCode::kUnknownTopicOrPartition, fmt::format("broker {} is no replica", fetch.broker));
  const storage::EpochEnd known = log_.end_offset_for_epoch(fetch.last_fetched_epoch);
  const LeaderLog log{log_.start_offset(), log_.written_end()};
  WEIR_TRY(const std::optional<storage::EpochEnd> diverging,
           leading_->followers.fetched(fetch, known, log, environment_.executor.now()));
  if (diverging) return diverging;
  advance_high_watermark();
  if (!contains_broker(leading_->isr_state.committed(), fetch.broker)) consider_isr();
  return std::nullopt;
}

// What is committed stays whatever becomes of this leader: only that is lent from files, so that nobody has to copy them for it.
Task<Result<FetchedRecords>> Partition::fetch_for_follower(Offset from, size_t bytes_max, bool at_least_one_batch) {
  return read(from, {.below = log_.written_end(), .by_file_below = high_watermark_}, bytes_max, at_least_one_batch);
}

std::optional<IsrProposal> Partition::propose_isr() {
  if (leading_ == nullptr || !check_usable()) return std::nullopt;
  std::optional<IsrProposal> proposal = leading_->isr_state.propose(leader_view());
  keep_flushing_as_needed();
  const bool may_shrink = !proposal && !leading_->isr_state.is_pending();
  leading_->awaits_sync = may_shrink && log_.durable_end() < high_watermark_ && log_.options().flush_on_ack;
  return proposal;
}

void Partition::on_isr_response(const IsrProposal& requested, ErrorCode error, bool has_response) {
  if (leading_ == nullptr || requested.leader_epoch != leader_epoch_) return;
  const MonoTime now = environment_.executor.now();
  if (!has_response) leading_->late_until = now + kLateRequestWindow;
  // The same request as before may be granted after this refusal: until then whom it adds is waited for.
  const bool may_be_granted = error == ErrorCode::kIneligibleReplica && leading_->late_until && now < *leading_->late_until;
  leading_->isr_state.on_response(requested, may_be_granted ? ErrorCode::kRequestTimedOut : error);
  advance_high_watermark();
}

}  // namespace weir::replication
