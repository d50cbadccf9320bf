// One leadership of the quorum, from the record that opens its epoch to its end.
//
// Owner    the core; destroyed when the leadership ends.
// Format   KIP-595, KIP-853; the high watermark by Raft's rules.
// Holds    - the high watermark passes what a majority has on disk, this node included only as far as it has synced
//          - nothing commits before the record that opened this epoch does
//          - a replica whose log parts from ours has fetched nothing
#pragma once

#include <vector>

#include "weir/raft/core_state.h"
#include "weir/raft/replica_progress.h"
#include "weir/raft/voter_changes.h"

namespace weir::raft {

class Leader {
 public:
  // Opens the epoch.
  explicit Leader(CoreState& state);

  void fetched(RequestId request, const FetchRequest& message);
  void on_voter_request(RequestId request, const VoterRequest& message) { changes_.on_request(request, message); }
  // Moves the high watermark, answers who waits, announces the epoch to who does not fetch. After every event.
  void tick();
  // Answers whoever waits: this node leads no more. Tells the voters, the best successor first.
  void resign();

  // The record that opened the epoch is committed: whatever older leaders committed lies before it.
  bool serving() const { return state_.high_watermark > epoch_start_; }
  // No majority has fetched for too long.
  bool quorum_lost() const { return state_.now >= quorum_lost_at(); }
  // Its removal has committed.
  bool removed() const { return !state_.is_voter() && state_.log.voters_offset() < state_.high_watermark && serving(); }
  MonoTime wake_at() const;
  const ReplicaTable& replicas() const { return replicas_; }

 private:
  struct Waiting {
    RequestId request;
    ReplicaKey replica;
    Offset offset;
    Offset high_watermark;  // as the replica knows it
    MonoTime until;
  };
  void advance();
  void complete_waiting();
  void announce();
  Offset synced_end(const Voter& voter) const;
  MonoTime last_fetch(const Voter& voter) const;
  MonoTime quorum_lost_at() const;
  std::optional<FetchResult> find_divergence(const FetchRequest& message) const;
  void reply_fetch(RequestId request, FetchResult result = {});

  CoreState& state_;
  const Offset epoch_start_;
  const MonoTime since_;
  ReplicaTable replicas_;
  VoterChanges changes_;
  std::vector<Waiting> waiting_;  // one for each replica at most
  MonoTime announce_at_;
};

}  // namespace weir::raft
