// What the commands about a cluster look at: its nodes, its partitions and its quorum, asked for now.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/cli/cluster/placement.h"
#include "weir/client/admin_cluster.h"
#include "weir/command/client_command.h"

namespace weir::cli {

struct ClusterState {
  std::vector<client::RegisteredBroker> brokers;  // by id, fenced ones too
  client::QuorumState quorum;                     // without voters when the brokers do not tell of them (Kafka before 3.3)
  std::vector<client::TopicPtr> topics;
  size_t default_replication_factor = 1;  // that a topic gets whose maker does not say how many

  const client::RegisteredBroker* broker(BrokerId id) const;
  // Brokers that serve, but for `leaving`.
  std::vector<PlacementNode> serving(BrokerId leaving = kNoBroker) const;
  std::vector<client::Placement> placements() const;
};

runtime::Task<Result<ClusterState>> fetch_cluster_state(command::ClientContext& context, client::Patience patience);

// Those of `nodes` that may be given copies: not a broker whose directories are all cordoned, as those of Weir in a cluster of
// Apache Kafka.
runtime::Task<std::vector<PlacementNode>> without_cordoned(command::ClientContext& context, std::vector<PlacementNode> nodes);

// Partitions without a leader, or with copies that are not in sync.
struct UnderReplicatedPartition {
  std::string topic;
  client::Partition partition;
};
std::vector<UnderReplicatedPartition> under_replicated_partitions(const ClusterState& state);

// Topics with a partition that has fewer copies than new topics get; with how many.
std::map<std::string, size_t> topics_below_default_replication(const ClusterState& state);

// "2 partitions have copies that are not in sync, voter 3 lacks 120 records"; empty when all is well.
std::string sync_problems(const ClusterState& state);

// Shows how many partitions are still being moved until none is. Errors: kCancelled, and those of asking.
runtime::Task<Result<void>> await_reassignments(command::ClientContext& context);

// "a, b, c and 4 more".
std::string abbreviated_list(const std::vector<std::string>& names);

}  // namespace weir::cli
