// The in-sync replica set (ISR) of a partition that this broker leads: the replicas that must have a record before it is
// committed. The leader proposes changes to the controller, and at most one change is in flight.
//
//   committed --propose()--> expanding or shrinking --apply(): a newer partition epoch--> committed
//                                       +--on_response(INELIGIBLE_REPLICA)--------------> committed
//
// Owner: LeaderState. The class does no I/O; time and events are passed in.
//
// Shard: the shard that owns the partition.
//
// Format: AlterPartition (KIP-497, KIP-903) carries the proposals.
//
// Invariants:
// - Every replica that the controller might elect is in the maximal ISR: the committed ISR plus the replica proposed to join.
// - The leader is in every ISR.
// - The committed ISR changes only through the metadata image, never through a response.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/metadata/image.h"
#include "weir/metadata/topic_config.h"
#include "weir/replication/followers.h"

namespace weir::replication {

// Whether only fsynced offsets count toward the high watermark (weir.flush.on.ack). Followers pass the ISR size from the
// metadata; the leader uses IsrState::requires_sync(). `auto` requires fsync with fewer than three in-sync replicas; with three
// or more, records lost in a power failure on one replica still exist on the others.
bool requires_sync(metadata::FlushOnAck setting, size_t isr);

// A snapshot of the inputs to the leader's decisions.
struct LeaderView {
  const Followers& followers;
  const EligibleBrokers& eligible;
  Offset epoch_start;  // the log end offset at the start of this leader epoch
  Offset written_end;
  Offset durable_end;
  Offset high_watermark;  // the current high watermark
  metadata::FlushOnAck flush;
  MonoTime now;
  Duration lag_max = 30s;  // replica.lag.time.max.ms
  Offset log_start{0};
};

struct IsrMember {
  BrokerId id;
  BrokerEpoch epoch;  // kNoBrokerEpoch before the replica's first fetch; the controller then checks only the ID
  friend bool operator==(const IsrMember&, const IsrMember&) = default;
};

// One partition of an AlterPartition request, whose recovery state is always RECOVERED.
struct IsrProposal {
  uint64_t attempt = 0;  // distinguishes the responses to retries
  LeaderEpoch leader_epoch;
  int32_t partition_epoch = 0;
  std::vector<IsrMember> isr;
};

class IsrState {
 public:
  // `state` must name `leader` as its leader.
  IsrState(const metadata::Partition& state, IsrMember leader);

  // Applies metadata of the same leader epoch. Ignores `state` unless its partition epoch is newer.
  void apply(const metadata::Partition& state);

  // Returns the next proposal for the controller. Returns nullopt while a proposal is in flight or waits for metadata. Also
  // returns nullopt if the ISR would shrink to a size that requires fsync (see requires_sync()) and the committed records are not
  // yet durable. Before a retry, the caller must know that the earlier request can no longer be processed.
  std::optional<IsrProposal> propose(const LeaderView& view);
  // `error` is the partition's error code, or the reason for a missing response. Responses to earlier attempts are ignored.
  void on_response(const IsrProposal& requested, ErrorCode error);

  const std::vector<BrokerId>& committed() const { return committed_; }
  bool is_in_maximal_isr(BrokerId broker) const {
    return broker == joining_replica_ || std::ranges::contains(committed_, broker);
  }
  bool is_pending() const { return pending_.has_value(); }
  // Whether the leader must fsync immediately and count only its durable records. Uses the smaller of the committed and proposed
  // ISR.
  bool requires_sync(metadata::FlushOnAck setting) const;

  // Whether the committed ISR is large enough to accept acks=all and to advance the high watermark.
  bool meets_min_isr(int min_insync_replicas) const;
  // Returns the new high watermark, which is never below view.high_watermark.
  Offset high_watermark(const LeaderView& view, int min_insync_replicas) const;
  // Returns the lowest log start offset among the leader, the maximal ISR and the other followers that are fetching. Returns
  // kNoOffset until each ISR member has fetched.
  Offset low_watermark(const LeaderView& view) const;

 private:
  std::vector<BrokerId> isr_without_lagging_replicas(const LeaderView& view) const;
  BrokerId next_joining_replica(const LeaderView& view) const;
  IsrProposal proposal_of(const std::vector<BrokerId>& isr, const Followers& followers) const;

  IsrMember leader_;
  LeaderEpoch leader_epoch_;
  int32_t partition_epoch_ = 0;
  size_t replica_count_ = 0;
  std::vector<BrokerId> committed_;
  std::optional<IsrProposal> pending_;
  size_t target_size_ = 0;                // the size of the proposed or upcoming ISR
  BrokerId joining_replica_ = kNoBroker;  // the replica that the pending proposal adds
  BrokerId last_rejected_ = kNoBroker;    // last replica that the controller rejected; others are tried first
  bool must_retry_ = false;               // the outcome of the pending proposal is unknown
  uint64_t attempts_ = 0;
};

}  // namespace weir::replication
