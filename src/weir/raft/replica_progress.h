// How far each replica has fetched, as its leader knows it.
//
// Owner    the core's leader; it begins empty with every leadership.
#pragma once

#include <vector>

#include "weir/base/time.h"
#include "weir/raft/voter_set.h"

namespace weir::raft {

struct ReplicaProgress {
  ReplicaKey replica;
  Offset end{0};        // what it asked for last: a voter has everything below on disk
  MonoTime last_fetch;  // of any kind, also one that showed another log
  MonoTime caught_up;   // the last time at which it had all that the leader had
  bool was_caught_up = false;
  Offset leader_end{0};  // at last_fetch
};

class ReplicaTable {
 public:
  // Observers beyond so many push out the one that was silent longest.
  static constexpr size_t kReplicasMax = 10'000;

  // Who gives no id copies nothing, and is not kept.
  void touch(const ReplicaKey& replica, MonoTime now) {
    if (replica.id != kNoBroker) entry(replica).last_fetch = now;
  }
  void fetched(const ReplicaKey& replica, Offset offset, Offset leader_end, MonoTime now);

  // Nothing for one that did not fetch yet.
  const ReplicaProgress* find(const ReplicaKey& replica) const;
  const std::vector<ReplicaProgress>& all() const { return replicas_; }
  // It had all records within the last `lag`.
  bool caught_up(const ReplicaKey& replica, MonoTime now, Duration lag) const;

 private:
  ReplicaProgress& entry(const ReplicaKey& replica);
  std::vector<ReplicaProgress> replicas_;
};

}  // namespace weir::raft
