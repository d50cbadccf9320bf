// Tracks the fetch progress of each replica on the leader.
//
// Two processes fetch as the same replica after a restart, when requests of the old process are still under way, and when a
// directory was copied. Only one of them counts: the one that started first, for as long as it fetches.
//
// Owner: Leader. The table starts empty in every epoch.
#pragma once

#include <vector>

#include "weir/base/time.h"
#include "weir/raft/voter_set.h"

namespace weir::raft {

// The process whose fetches count for a replica, and a later one that also fetches.
struct ReplicaProcesses {
  uint32_t current = 0;  // the ID of an Incarnation
  MonoTime started_at;
  MonoTime seen_at;
  uint32_t rival = 0;  // 0 if there is none
  MonoTime rival_seen_at;
  int overlaps = 0;     // fetches of the current process, kOverlapSpacing apart, since the rival appeared
  MonoTime overlap_at;  // the latest of them
};

enum class Admission : uint8_t {
  kCounted,
  kUncounted,  // the process may read the log, but does not acknowledge it while an earlier process may be running
  kDuplicate,  // an earlier process is running
};

struct ReplicaProgress {
  ReplicaKey replica;
  Offset end{0};            // the last fetch offset; a voter has synced everything below it
  MonoTime last_fetch;      // time of the last fetch, including diverging and snapshot fetches
  MonoTime last_caught_up;  // when the replica last had the leader's whole log
  bool was_caught_up = false;
  Offset leader_end{0};  // the leader's log end offset at last_fetch
  ReplicaProcesses processes = {};
};

class ReplicaTable {
 public:
  // Beyond this limit, the replica with the oldest fetch is evicted.
  static constexpr size_t kReplicasMax = 10'000;

  // A later process takes over when the current one has not fetched for this long.
  static constexpr Duration kTakeoverSilence = 1s;
  // The current process is known to be running after this many spaced fetches. The delayed requests of a process that has exited
  // arrive together.
  static constexpr int kOverlapsMin = 4;
  static constexpr Duration kOverlapSpacing = 250ms;

  // Decides whether a fetch by this process counts for the replica.
  Admission admit(const ReplicaKey& replica, const Incarnation& incarnation, MonoTime now);
  // Whether two processes currently fetch as this replica.
  bool is_contested(const ReplicaKey& replica, MonoTime now) const;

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
