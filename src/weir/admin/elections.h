// Chooses the replica that loses the fewest records in an unclean election, from the log ends of a leaderless partition.
#pragma once

#include <cstdint>
#include <vector>

#include "weir/admin/partitions.h"

namespace weir::admin {

enum class ReplicaState : uint8_t {
  kAvailable,
  kUnavailable,  // its broker is down, or its log is offline
  kUnknown,      // its broker is running, but has not reported the log; it may still be recovering it
};

struct ReplicaLog {
  BrokerId broker;
  ReplicaState state = ReplicaState::kUnavailable;
  // Of the last record. Apache Kafka and earlier releases do not report it.
  LeaderEpoch last_epoch = kNoLeaderEpoch;
  Offset end = kNoOffset;
  friend bool operator==(const ReplicaLog&, const ReplicaLog&) = default;
};

struct LeaderlessPartition {
  PartitionKey key;
  std::vector<ReplicaLog> replicas;  // in the order of the assignment
  friend bool operator==(const LeaderlessPartition&, const LeaderlessPartition&) = default;
};

// Returns the replicas with the best candidate first: by last epoch and then by end offset, or only by end offset if the epoch of
// a log with records is unknown. Those that are not available come last. Ties keep the order of the assignment.
std::vector<ReplicaLog> rank_replicas(const LeaderlessPartition& partition);
// Returns null if no replica is available, or if one that might be better is kUnknown.
const ReplicaLog* best_replica(const LeaderlessPartition& partition);

// Asks every live replica of the leaderless partitions of `topics` for its log end. Errors: kTopicAuthorizationFailed.
Task<Result<std::vector<LeaderlessPartition>>> read_leaderless_partitions(client::Cluster* cluster,
                                                                          std::vector<client::TopicPtr> topics);

}  // namespace weir::admin
