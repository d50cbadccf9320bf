// The entry points of a partition that has followers. LeaderState makes the decisions.
#include <utility>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/replication/partition.h"

namespace weir::replication {

void Partition::apply_leader_state(const metadata::Partition& state, bool is_new_epoch) {
  WEIR_ASSERT(is_leader(), leader_, self_);
  if (state.replicas.size() <= 1) {
    leader_state_.reset();
  } else if (leader_state_ == nullptr) {
    // When the first followers are added in the middle of an epoch, the high watermark is already known.
    const Offset epoch_start = is_new_epoch ? log_.end_offset() : high_watermark_;
    leader_state_ = std::make_unique<LeaderState>(environment_.executor, log_, commit_rules_, state, self_, epoch_start);
  } else {
    leader_state_->apply(state);
  }
  if (leader_state_ != nullptr && isr_size_ < replica_count_) schedule_isr_check();
  low_watermark_waiters_.notify_all();
}

void Partition::schedule_isr_check() {
  if (proposer_ != nullptr) proposer_->schedule_proposal(id());
}

Result<void> Partition::check_high_watermark_known() const {
  if (leader_state_ == nullptr || high_watermark_ >= leader_state_->epoch_start()) return {};
  return fail(ErrorCode::kOffsetNotAvailable, "the high watermark has not caught up after a recent leader election");
}

void Partition::set_eligible(EligibleBrokers eligible) {
  if (leader_state_ == nullptr) return;
  leader_state_->set_eligible(std::move(eligible));
  advance_high_watermark();
  low_watermark_waiters_.notify_all();
  schedule_isr_check();
}

Result<std::optional<storage::EpochEnd>> Partition::on_follower_fetch(const FollowerFetch& fetch) {
  WEIR_CHECK(check_leader(kNoLeaderEpoch));
  if (leader_state_ == nullptr) {
    return fail(ErrorCode::kUnknownTopicOrPartition, fmt::format("broker {} is not a replica of this partition", fetch.broker));
  }
  WEIR_TRY(const std::optional<storage::EpochEnd> diverging, leader_state_->on_follower_fetch(fetch));
  if (diverging) return diverging;
  advance_high_watermark();
  low_watermark_waiters_.notify_all();
  if (!leader_state_->is_in_isr(fetch.broker)) schedule_isr_check();
  return std::nullopt;
}

Offset Partition::follower_start_offset(BrokerId follower) const {
  const Follower* const found = leader_state_ == nullptr ? nullptr : leader_state_->followers().find(follower);
  return found == nullptr ? kNoOffset : found->start;
}

// Only committed records are sent as file ranges. Truncating a range that is being sent would force a copy of the segment.
Task<Result<FetchedRecords>> Partition::fetch_for_follower(Offset from, size_t bytes_max, bool at_least_one_batch) {
  return read(from, {.end = log_.written_end(), .file_range_end = high_watermark_}, bytes_max, at_least_one_batch);
}

std::optional<IsrProposal> Partition::propose_isr() {
  if (leader_state_ == nullptr || !check_usable()) return std::nullopt;
  std::optional<IsrProposal> proposal = leader_state_->propose_isr(high_watermark_);
  update_flush_mode();
  leader_state_->update_shrink_awaiting_sync(proposal.has_value(), high_watermark_);
  return proposal;
}

void Partition::on_isr_response(const IsrProposal& requested, ErrorCode error, bool has_response) {
  if (leader_state_ != nullptr && leader_state_->on_isr_response(requested, error, has_response)) advance_high_watermark();
  low_watermark_waiters_.notify_all();
}

}  // namespace weir::replication
