// Tracks the fetch progress of each replica on the leader.
//
// Owner: Leader. The table starts empty in every epoch.
#pragma once

#include <vector>

#include "weir/base/time.h"
#include "weir/raft/voter_set.h"

namespace weir::raft {

struct ReplicaProgress {
  ReplicaKey replica;
  Offset end{0};            // the last fetch offset; a voter has synced everything below it
  MonoTime last_fetch;      // time of the last fetch, including diverging and snapshot fetches
  MonoTime last_caught_up;  // when the replica last had the leader's whole log
  bool was_caught_up = false;
  Offset leader_end{0};  // the leader's log end offset at last_fetch
};

class ReplicaTable {
 public:
  // Beyond this limit, the replica with the oldest fetch is evicted.
  static constexpr size_t kReplicasMax = 10'000;

  // Records a fetch that reports no progress. A fetch without a replica ID is not tracked.
  void touch(const ReplicaKey& replica, MonoTime now) {
    if (replica.id != kNoBroker) get_or_create(replica).last_fetch = now;
  }
  void on_fetch(const ReplicaKey& replica, Offset offset, Offset leader_end, MonoTime now);

  // Returns null for a replica that has not fetched yet.
  const ReplicaProgress* find(const ReplicaKey& replica) const;
  const std::vector<ReplicaProgress>& all() const { return replicas_; }
  // Whether the replica had all records at some time within the last `lag`.
  bool is_caught_up(const ReplicaKey& replica, MonoTime now, Duration lag) const;

 private:
  ReplicaProgress& get_or_create(const ReplicaKey& replica);
  std::vector<ReplicaProgress> replicas_;
};

}  // namespace weir::raft
