// Admin requests for the brokers, controller quorum, replica assignments and feature levels of a Weir or Kafka cluster.
//
// Errors: the broker's error with its message; kUnsupportedVersion if the broker lacks the API; any error from Cluster.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/client/cluster.h"

namespace weir::client {

struct RegisteredBroker {
  BrokerId id;
  runtime::Endpoint endpoint;
  std::optional<std::string> rack;
  bool is_fenced = false;  // brokers older than 4.0 omit fenced brokers
};

struct QuorumReplica {
  BrokerId id;
  Uuid directory_id;  // zero in a static quorum
  Offset log_end = kNoOffset;
  TimestampMs last_caught_up = kNoTimestamp;  // reported by the leader; kNoTimestamp if never or unknown
  std::string address = {};                   // host:port of a voter's first controller listener; empty if unknown
};

struct QuorumState {
  BrokerId leader = kNoBroker;
  LeaderEpoch epoch = kNoLeaderEpoch;
  std::vector<QuorumReplica> voters;
  std::vector<QuorumReplica> observers;

  const QuorumReplica* voter(BrokerId id) const;
  // Returns how many records the voter lags behind the leader.
  int64_t lag_of(const QuorumReplica& voter) const;
  // Returns whether the voter is caught up. The metadata log grows constantly, so it is enough that the voter recently had no
  // lag.
  bool is_caught_up(const QuorumReplica& voter) const;
};

// The replica assignment of a partition. The first replica is the preferred leader.
struct Placement {
  std::string topic;
  PartitionIndex partition;
  std::vector<BrokerId> replicas;
  friend bool operator==(const Placement&, const Placement&) = default;
};

// A reassignment in progress.
struct Reassignment {
  Placement target;
  std::vector<BrokerId> adding;  // the replicas of `target` that are new
};

class ClusterAdmin {
 public:
  static constexpr size_t kMovesPerRequestMax = 1000;

  explicit ClusterAdmin(Cluster& cluster) : cluster_(cluster) {}

  // The result is sorted by ID.
  Task<Result<std::vector<RegisteredBroker>>> brokers(Patience patience);
  Task<Result<QuorumState>> quorum(Patience patience);
  // Starts the reassignments and returns once the controller has accepted them all. Those accepted before an error continue.
  Task<Result<void>> reassign(std::vector<Placement> assignments, Patience patience);
  Task<Result<std::vector<Reassignment>>> reassignments(Patience patience);
  // Elects the preferred leader of every partition whose preferred leader is in the ISR. Returns the partitions, as
  // "topic-0", whose election failed.
  Task<Result<std::vector<std::string>>> elect_preferred_leaders(Patience patience);
  // Makes the first available replica the leader of each leaderless partition, even if it lacks committed records. Ignores
  // Placement::replicas, and partitions that have a leader or no available replica.
  Task<Result<void>> elect_unclean_leaders(std::vector<Placement> partitions, Patience patience);
  Task<Result<void>> remove_voter(QuorumReplica voter, Patience patience);
  Task<Result<void>> unregister(BrokerId id, Patience patience);

 private:
  Cluster& cluster_;
};

// The finalized feature levels of a cluster.
using FeatureLevels = std::map<std::string, int16_t>;

// As any broker knows them. Features at level 0 are absent.
Task<Result<FeatureLevels>> finalized_features(Cluster& cluster, Patience patience);
// Errors: kInvalidUpdateVersion if a node does not support a level.
Task<Result<void>> upgrade_features(Cluster& cluster, FeatureLevels levels, bool validate_only, Patience patience);
// Needs metadata.version 33. Succeeds if the controller is not registered.
Task<Result<void>> unregister_controller(Cluster& cluster, BrokerId id, Patience patience);

}  // namespace weir::client
