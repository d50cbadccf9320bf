// A snapshot of a cluster's brokers, partitions and controller quorum, for the `weir cluster` commands.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/balance/placement.h"
#include "weir/client/admin_cluster.h"
#include "weir/command/client_command.h"

namespace weir::cli {

struct ClusterState {
  std::vector<client::RegisteredBroker> brokers;  // sorted by ID, including fenced brokers
  client::QuorumState quorum;                     // `voters` is empty if the brokers do not report them (Kafka before 3.3)
  std::vector<client::TopicPtr> topics;
  size_t default_replication_factor = 1;

  const client::RegisteredBroker* broker(BrokerId id) const;
  // Returns the unfenced brokers except `excluded`.
  std::vector<balance::PlacementNode> unfenced_nodes(BrokerId excluded = kNoBroker) const;
  std::vector<client::Placement> placements() const;
};

// Waits a few seconds for an election in progress. The result has no voters if the brokers do not report them. Errors:
// kNotController if there is no active controller; errors from the admin requests.
runtime::Task<Result<client::QuorumState>> fetch_quorum(command::ClientContext& context, client::Patience patience);

// Errors: those of fetch_quorum(), because the state is stale without a controller.
runtime::Task<Result<ClusterState>> fetch_cluster_state(command::ClientContext& context, client::Patience patience);

// Removes the brokers whose log directories are all cordoned, such as Weir nodes in an Apache Kafka cluster.
runtime::Task<std::vector<balance::PlacementNode>> exclude_cordoned(command::ClientContext& context,
                                                                    std::vector<balance::PlacementNode> nodes);

// A partition that has no leader or has replicas outside the ISR.
struct UnderReplicatedPartition {
  std::string topic;
  client::Partition partition;
};
std::vector<UnderReplicatedPartition> under_replicated_partitions(const ClusterState& state);

// Maps each topic below the default replication factor to its smallest replica count.
std::map<std::string, size_t> topics_below_default_replication(const ClusterState& state);

// Returns a summary like "2 partitions under-replicated, voter 3 lags by 120 records", or "" if everything is in sync.
std::string sync_problems(const ClusterState& state);

// Shows progress until no reassignment is left. Errors: kCancelled, and errors from the admin requests.
runtime::Task<Result<void>> wait_for_reassignments(command::ClientContext& context);

// Returns a list like "a, b, c and 4 more".
std::string abbreviated_list(const std::vector<std::string>& names);

}  // namespace weir::cli
