// The in-sync set (ISR) of a partition that this broker leads: who must have a record before it is committed, and how the set
// changes through the controller, one proposal at a time.
//
//   committed --propose()--> expanding or shrinking --apply(): a newer partition epoch--> committed
//                                       +--answered(INELIGIBLE_REPLICA)-----------------> committed
//
// Owner    the leader's side of a partition; made anew with every leader epoch. Pure: time and events come in by call.
// Shard    the partition's.
// Format   AlterPartition (KIP-497, KIP-903) carries the proposals.
// Holds    - whoever the controller may elect by now is in the maximal set: the committed one and a newcomer asked for
//          - the leader is in every set
//          - only the metadata image changes the committed set; the controller's answers never do
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/metadata/image.h"
#include "weir/metadata/topic_config.h"
#include "weir/replication/followers.h"

namespace weir::replication {

// Whether a copy counts only as far as it is synced (weir.flush.on.ack): followers ask with the ISR of the image, the leader has
// InSync::counts_synced_end(). `auto` goes by the size of the ISR: with three copies, a power cut of one takes nothing that the
// others do not have.
bool requires_sync(metadata::FlushOnAck setting, size_t isr);

// What the leader decides by at one moment.
struct LeaderView {
  const Followers& followers;
  const EligibleBrokers& eligible;
  Offset epoch_start;  // where the log ended when this leadership began
  Offset written_end;
  Offset durable_end;
  Offset high_watermark;  // as it is
  metadata::FlushOnAck flush;
  MonoTime now;
  Duration lag_max = 30s;  // replica.lag.time.max.ms
};

struct IsrMember {
  BrokerId id;
  BrokerEpoch epoch;  // kNoBrokerEpoch: it has not fetched yet; the controller then checks the id alone
  friend bool operator==(const IsrMember&, const IsrMember&) = default;
};

// One partition of an AlterPartition request, whose recovery state is always RECOVERED.
struct IsrProposal {
  uint64_t attempt = 0;  // tells the answers of repeated requests apart
  LeaderEpoch leader_epoch;
  int32_t partition_epoch = 0;
  std::vector<IsrMember> isr;
};

class IsrState {
 public:
  // `state` is the image's, with `leader` as its leader.
  IsrState(const metadata::Partition& state, IsrMember leader);

  // The image's newer state of the same leader epoch. An older one, or the same again, changes nothing.
  void apply(const metadata::Partition& state);

  // What to ask of the controller now. Nothing while a proposal is with it, or waits for the image; nor before the leader has
  // synced what is committed, where the set shrinks below the size that does without (see counts_synced_end()).
  // Who repeats a request must know that the earlier one will not be handled any more.
  std::optional<IsrProposal> propose(const LeaderView& view);
  // The partition's error in the answer to `asked`, or why there was no answer. Answers to earlier attempts change nothing.
  void on_response(const IsrProposal& requested, ErrorCode error);

  const std::vector<BrokerId>& committed() const { return committed_; }
  bool is_in_maximal(BrokerId broker) const { return broker == joining_ || contains_broker(committed_, broker); }
  bool is_pending() const { return pending_.has_value(); }
  // Whether this copy is to be synced at once, and counts only as far as it is: by the committed set, or the smaller one to come.
  bool requires_sync(metadata::FlushOnAck setting) const;

  // Whether the committed set is large enough for acks=all, and for the high watermark to move.
  bool meets_min_isr(int min_insync_replicas) const;
  // Where the high watermark stands now: never below view.high_watermark.
  Offset high_watermark(const LeaderView& view, int min_insync_replicas) const;

 private:
  std::vector<BrokerId> without_laggards(const LeaderView& view) const;
  BrokerId next_joining_replica(const LeaderView& view) const;
  IsrProposal proposal_of(const std::vector<BrokerId>& isr, const Followers& followers) const;

  IsrMember leader_;
  LeaderEpoch leader_epoch_;
  int32_t partition_epoch_ = 0;
  size_t replicas_ = 0;
  std::vector<BrokerId> committed_;
  std::optional<IsrProposal> pending_;
  size_t target_size_ = 0;              // of the set that is asked for, or will be
  BrokerId joining_ = kNoBroker;        // whom the pending proposal adds
  BrokerId last_rejected_ = kNoBroker;  // whom the controller refused last: others go first
  bool must_retry_ = false;             // nobody knows what became of the pending proposal: ask the same again
  uint64_t attempts_ = 0;
};

}  // namespace weir::replication
