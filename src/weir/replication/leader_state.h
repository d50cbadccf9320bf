// The state of a partition on its leader, if the partition has other replicas: follower progress and the ISR.
//
// Owner: Partition, which creates a new instance for each leader epoch.
//
// Shard: the shard that owns the partition.
//
// Invariants:
// - high_watermark() never returns less than the current high watermark.
// - A replica that a timed-out AlterPartition request might still add holds back the high watermark until the metadata changes or
//   the request can no longer be processed.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "weir/replication/followers.h"
#include "weir/replication/isr_state.h"
#include "weir/runtime/executor.h"
#include "weir/storage/log.h"

namespace weir::replication {

// The topic and broker options that decide when a record is committed.
struct CommitRules {
  int min_insync_replicas = 1;
  Duration lag_max = 30s;  // replica.lag.time.max.ms
  metadata::FlushOnAck flush_on_ack = metadata::FlushOnAck::kAuto;
};

class LeaderState {
 public:
  // `state` names `self` as the leader. Records below `epoch_start` may have been committed by an earlier leader. The references
  // must outlive this object.
  LeaderState(const runtime::Executor& executor, const storage::Log& log, const CommitRules& rules,
              const metadata::Partition& state, BrokerId self, Offset epoch_start);

  // Applies newer metadata of the same leader epoch.
  void apply(const metadata::Partition& state);
  void set_eligible(EligibleBrokers eligible) { eligible_ = std::move(eligible); }
  void on_written(Offset written_end);
  // See Followers::on_fetch().
  Result<std::optional<storage::EpochEnd>> on_follower_fetch(const FollowerFetch& fetch);

  bool is_in_isr(BrokerId broker) const { return std::ranges::contains(isr_.committed(), broker); }
  // Whether only this replica's fsynced offsets count toward the high watermark.
  bool requires_sync() const { return isr_.requires_sync(rules_.flush_on_ack); }
  // Until the high watermark reaches this offset, it can be lower than one that the previous leader reported.
  Offset epoch_start() const { return epoch_start_; }
  // Computes the new high watermark.
  Offset high_watermark(Offset current) const { return isr_.high_watermark(view(current), rules_.min_insync_replicas); }
  // See IsrState::low_watermark().
  Offset low_watermark(Offset high_watermark) const { return isr_.low_watermark(view(high_watermark)); }
  const Followers& followers() const { return followers_; }

  // See IsrState::propose(). The result can change requires_sync().
  std::optional<IsrProposal> propose_isr(Offset high_watermark) { return isr_.propose(view(high_watermark)); }
  // Call this after propose_isr(), once the log's flush mode has been updated to match requires_sync().
  void update_shrink_awaiting_sync(bool has_proposed, Offset high_watermark);
  // Whether a smaller ISR may be proposed as soon as the committed records are durable.
  bool is_shrink_awaiting_sync() const { return is_shrink_awaiting_sync_; }
  // `has_response` is false if the request failed or timed out. Returns false if `proposal` is from another leader epoch.
  bool on_isr_response(const IsrProposal& proposal, ErrorCode error, bool has_response);

 private:
  LeaderView view(Offset high_watermark) const;

  const runtime::Executor& executor_;
  const storage::Log& log_;
  const CommitRules& rules_;
  LeaderEpoch epoch_;
  Followers followers_;
  IsrState isr_;
  EligibleBrokers eligible_;
  Offset epoch_start_;
  Offset written_end_;  // the written offset at the last on_written()
  bool is_shrink_awaiting_sync_ = false;
  std::optional<MonoTime> late_request_deadline_;  // the controller may process a timed-out request until this time
};

}  // namespace weir::replication
