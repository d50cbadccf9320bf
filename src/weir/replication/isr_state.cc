#include "weir/replication/isr_state.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"

namespace weir::replication {
namespace {

constexpr size_t kIsrSizeWithoutSync = 3;
// A follower outside the ISR that is silent for longer does not delay DeleteRecords. Its disk may be full or offline.
constexpr Duration kFetchingTimeout = 5s;

// Whether the proposal was accepted or is obsolete. Either way, a metadata update will follow.
bool awaits_image(ErrorCode error) {
  switch (error) {
    case ErrorCode::kNone:
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kInvalidUpdateVersion:
    case ErrorCode::kInvalidRequest:
    case ErrorCode::kUnknownTopicId:
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kNewLeaderElected: return true;
    default: return false;
  }
}

}  // namespace

bool requires_sync(metadata::FlushOnAck setting, size_t isr) {
  if (setting == metadata::FlushOnAck::kAuto) return isr < kIsrSizeWithoutSync;
  return setting == metadata::FlushOnAck::kAlways;
}

IsrState::IsrState(const metadata::Partition& state, IsrMember leader)
    : leader_(leader),
      leader_epoch_(state.leader_epoch),
      partition_epoch_(state.partition_epoch),
      replica_count_(state.replicas.size()),
      committed_(state.isr),
      target_size_(state.isr.size()) {
  WEIR_ASSERT(state.leader == leader.id, state.leader, leader.id);
  WEIR_ASSERT(std::ranges::contains(committed_, leader.id), leader.id);
}

void IsrState::apply(const metadata::Partition& state) {
  WEIR_ASSERT(state.leader_epoch == leader_epoch_, state.leader_epoch, leader_epoch_);
  if (state.partition_epoch <= partition_epoch_) return;
  WEIR_ASSERT(std::ranges::contains(state.isr, leader_.id), leader_.id);
  partition_epoch_ = state.partition_epoch;
  replica_count_ = state.replicas.size();
  committed_ = state.isr;
  target_size_ = committed_.size();
  // The pending proposal was accepted, or names an old partition epoch and can no longer be accepted.
  pending_.reset();
  joining_replica_ = last_rejected_ = kNoBroker;
  must_retry_ = false;
}

std::vector<BrokerId> IsrState::isr_without_lagging_replicas(const LeaderView& view) const {
  std::vector<BrokerId> remaining;
  for (const BrokerId member : committed_) {
    const Follower* follower = view.followers.find(member);
    const bool lags = follower != nullptr && !follower->is_caught_up(view.written_end, view.now, view.lag_max);
    if (!lags) remaining.push_back(member);
  }
  return remaining;
}

// Adds one replica at a time, because the controller rejects the whole ISR if any member is ineligible.
BrokerId IsrState::next_joining_replica(const LeaderView& view) const {
  BrokerId found = kNoBroker;
  for (const Follower& follower : view.followers.all()) {
    if (std::ranges::contains(committed_, follower.id) || !view.eligible.contains(follower.id, follower.epoch)) continue;
    if (follower.end < view.high_watermark || follower.end < view.epoch_start) continue;
    // A replica that missed a DeleteRecords request would serve the deleted records if it were elected.
    if (follower.start < view.log_start) continue;
    if (!follower.is_caught_up(view.written_end, view.now, view.lag_max)) continue;
    if (found == kNoBroker || found == last_rejected_) found = follower.id;
  }
  return found;
}

IsrProposal IsrState::proposal_of(const std::vector<BrokerId>& isr, const Followers& followers) const {
  IsrProposal proposal{.leader_epoch = leader_epoch_, .partition_epoch = partition_epoch_, .isr = {}};
  for (const BrokerId member : isr) {
    const Follower* follower = followers.find(member);
    proposal.isr.push_back(follower == nullptr ? IsrMember{member, member == leader_.id ? leader_.epoch : kNoBrokerEpoch}
                                               : IsrMember{member, follower->epoch});
  }
  return proposal;
}

std::optional<IsrProposal> IsrState::propose(const LeaderView& view) {
  if (pending_ && !std::exchange(must_retry_, false)) return std::nullopt;
  if (!pending_) {
    std::vector<BrokerId> wanted = isr_without_lagging_replicas(view);
    target_size_ = wanted.size();
    const bool shrinks = wanted.size() < committed_.size();
    // Fsync first. Otherwise a power failure on the last in-sync replica could lose records that were committed in the memory of
    // three replicas.
    if (shrinks && requires_sync(view.flush) && view.durable_end < view.high_watermark) return std::nullopt;
    if (!shrinks) {
      joining_replica_ = next_joining_replica(view);
      if (joining_replica_ == kNoBroker) return std::nullopt;
      wanted.push_back(joining_replica_);
    }
    pending_ = proposal_of(wanted, view.followers);
  }
  pending_->attempt = ++attempts_;
  return pending_;
}

void IsrState::on_response(const IsrProposal& requested, ErrorCode error) {
  if (!pending_ || requested.leader_epoch != leader_epoch_ || requested.attempt != pending_->attempt) return;
  must_retry_ = !awaits_image(error) && error != ErrorCode::kIneligibleReplica;
  if (error != ErrorCode::kIneligibleReplica) return;
  last_rejected_ = std::exchange(joining_replica_, kNoBroker);
  target_size_ = committed_.size();
  pending_.reset();
}

bool IsrState::requires_sync(metadata::FlushOnAck setting) const {
  return replication::requires_sync(setting, std::min(committed_.size(), target_size_));
}

bool IsrState::meets_min_isr(int min_insync_replicas) const {
  const size_t wanted = std::min(static_cast<size_t>(std::max(min_insync_replicas, 1)), replica_count_);
  return committed_.size() >= wanted;
}

Offset IsrState::high_watermark(const LeaderView& view, int min_insync_replicas) const {
  WEIR_ASSERT(view.durable_end <= view.written_end, view.durable_end, view.written_end);
  if (!meets_min_isr(min_insync_replicas)) return view.high_watermark;
  Offset end = requires_sync(view.flush) ? view.durable_end : view.written_end;
  for (const Follower& follower : view.followers.all()) {
    // Also wait for a replica that is about to join. Otherwise it could never reach a high watermark that keeps advancing.
    const bool about_to_join =
        view.eligible.contains(follower.id, follower.epoch) && follower.is_caught_up(view.written_end, view.now, view.lag_max);
    if (is_in_maximal_isr(follower.id) || about_to_join) end = std::min(end, follower.end);
  }
  return std::max(end, view.high_watermark);
}

Offset IsrState::low_watermark(const LeaderView& view) const {
  Offset start = view.log_start;
  for (const Follower& follower : view.followers.all()) {
    const bool is_fetching = follower.start != kNoOffset && view.eligible.contains(follower.id, follower.epoch) &&
                             view.now - follower.last_fetch <= kFetchingTimeout;
    if (is_in_maximal_isr(follower.id) || is_fetching) start = std::min(start, follower.start);
  }
  return start;
}

}  // namespace weir::replication
