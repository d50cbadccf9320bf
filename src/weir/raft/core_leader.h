// The leader's state for one epoch.
//
// Owner: Core, which destroys this object when the leadership ends.
//
// Format: KIP-595, KIP-853. The high watermark follows Raft's commit rules.
//
// Invariants:
// - The high watermark covers only records that a majority has synced. That applies to the leader's own log too.
// - The high watermark does not advance until the first record of this epoch is committed.
// - The fetch offset of a replica with a diverging log is not counted, nor that of a copy of a running replica.
#pragma once

#include <vector>

#include "weir/raft/core_state.h"
#include "weir/raft/replica_progress.h"
#include "weir/raft/voter_changes.h"

namespace weir::raft {

class Leader {
 public:
  // Appends the first batch of the epoch.
  explicit Leader(CoreState& state);

  void on_fetch(RequestId request, const FetchRequest& message);
  void on_voter_request(RequestId request, const VoterRequest& message) { changes_.on_request(request, message); }
  // Runs after every event: advances the high watermark, completes waiting fetches, and announces the epoch to voters that are
  // not fetching.
  void tick();
  // Fails all waiting requests and sends EndQuorumEpoch to the voters, with the most up-to-date successor first.
  void resign();

  // Whether the first record of this epoch is committed. All records that earlier leaders committed precede that record.
  bool is_serving() const { return state_.high_watermark > epoch_start_; }
  // Whether quorum_timeout has elapsed without fetches from a majority of the voters.
  bool quorum_lost() const { return state_.now >= quorum_lost_at(); }
  // Whether this node's removal from the voter set has committed.
  bool is_removed() const { return !state_.is_voter() && state_.log.voters_offset() < state_.high_watermark && is_serving(); }
  MonoTime wake_at() const;
  const ReplicaTable& replicas() const { return replicas_; }

 private:
  struct DelayedFetch {
    RequestId request;
    ReplicaKey replica;
    uint32_t incarnation_id;
    Offset offset;
    Offset high_watermark;  // the high watermark known to the replica
    MonoTime deadline;
  };
  void advance_high_watermark();
  void complete_delayed_fetches();
  void announce_epoch();
  Offset synced_end(const Voter& voter) const;
  MonoTime last_fetch(const Voter& voter) const;
  MonoTime quorum_lost_at() const;
  std::optional<FetchResult> find_divergence(const FetchRequest& message) const;
  void reply_fetch(RequestId request, FetchResult result = {});

  CoreState& state_;
  const Offset epoch_start_;
  const MonoTime elected_at_;
  ReplicaTable replicas_;
  VoterChanges changes_;
  std::vector<DelayedFetch> delayed_fetches_;  // at most one per process
  MonoTime next_announcement_at_;
};

}  // namespace weir::raft
