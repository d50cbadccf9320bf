// Questions about the nodes of a cluster, and changes of what they hold: Kafka's admin protocol, for Weir and Apache Kafka alike.
//
// Errors   what the cluster answers, with its message; kUnsupportedVersion when it lacks the API; those of Cluster.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/client/cluster.h"

namespace weir::client {

struct RegisteredBroker {
  BrokerId id;
  runtime::Endpoint endpoint;
  std::optional<std::string> rack;
  bool is_fenced = false;  // registered, and not serving; brokers older than 4.0 leave those out
};

struct QuorumReplica {
  BrokerId id;
  Uuid directory_id;  // zero when the voter set is fixed
  Offset log_end = kNoOffset;
  TimestampMs last_caught_up = kNoTimestamp;  // as the leader saw it; none: never, or not told
};

struct QuorumState {
  BrokerId leader = kNoBroker;
  LeaderEpoch epoch = kNoLeaderEpoch;
  std::vector<QuorumReplica> voters;
  std::vector<QuorumReplica> observers;

  const QuorumReplica* voter(BrokerId id) const;
  // Records that a voter lacks of the leader's log.
  int64_t lag_of(const QuorumReplica& voter) const;
  // The leader's log never rests: a voter that had all of it a moment ago has caught up.
  bool is_caught_up(const QuorumReplica& voter) const;
};

// Where a partition's copies lie, the preferred leader's first.
struct Placement {
  std::string topic;
  PartitionIndex partition;
  std::vector<BrokerId> replicas;
  friend bool operator==(const Placement&, const Placement&) = default;
};

class ClusterAdmin {
 public:
  static constexpr size_t kMovesPerRequestMax = 1000;

  explicit ClusterAdmin(Cluster& cluster) : cluster_(cluster) {}

  // By id.
  Task<Result<std::vector<RegisteredBroker>>> brokers(Patience patience);
  Task<Result<QuorumState>> quorum(Patience patience);
  // Begins to move copies; resolves when the controller has taken every move, not when they are over. What was taken before an
  // error goes on.
  Task<Result<void>> reassign(std::vector<Placement> wanted, Patience patience);
  // How many partitions are being moved.
  Task<Result<size_t>> count_reassignments(Patience patience);
  // Lets preferred leaders lead, of every partition, where they are in sync.
  Task<Result<void>> elect_preferred_leaders(Patience patience);
  Task<Result<void>> remove_voter(QuorumReplica voter, Patience patience);
  Task<Result<void>> unregister(BrokerId id, Patience patience);

 private:
  Task<Result<void>> reassign_some(std::vector<Placement> wanted, Patience patience);

  Cluster& cluster_;
};

}  // namespace weir::client
