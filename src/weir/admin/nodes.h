// A snapshot of the nodes of a cluster, with their disks, the controller quorum, the topics and the reassignments.
//
// Invariants: a part that could not be read holds the error, never an empty value. Nodes are asked concurrently.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/admin/partitions.h"
#include "weir/client/admin_brokers.h"
#include "weir/client/admin_cluster.h"

namespace weir::admin {

inline constexpr std::string_view kNoQuorumProblem =
    "no active controller: a majority of the controller quorum is down or unreachable, so leaders cannot fail over and metadata "
    "cannot change";
inline constexpr std::string_view kNoQuorumAdvice =
    "start the nodes that are down or repair the network; see \"The controller quorum is lost\" in docs/runbooks.md";

enum class NodeState : uint8_t {
  kUp,
  kUnreachable,  // not fenced, but it did not respond in time
  kDown,         // fenced, or a replica's broker that the cluster no longer lists, or a controller that has stopped fetching
};
// Returns "up", "unreachable" or "down".
std::string_view to_string(NodeState state);

struct Node {
  BrokerId id;
  NodeState state = NodeState::kUp;
  std::string address = {};  // host:port; empty if unknown
  std::optional<std::string> rack = {};
  bool is_broker = false;
  bool is_voter = false;  // false as well if the quorum is unknown
  bool is_active_controller = false;
  // Both count only the topics that the caller may describe.
  size_t leaders = 0;
  size_t replicas = 0;
  std::optional<Error> contact_error = {};  // why the node is kUnreachable
  // LogDir::bytes is 0 unless SnapshotParts::sizes is set.
  Result<std::vector<client::LogDir>> disks = fail(ErrorCode::kBrokerNotAvailable);
  Result<std::vector<client::ConfigEntry>> configs = fail(ErrorCode::kBrokerNotAvailable);  // see SnapshotParts::configs
};

struct SnapshotParts {
  bool sizes = false;    // the size of every replica, which costs time in proportion to their number
  bool configs = false;  // the configuration of each broker
};

struct ClusterSnapshot {
  std::string cluster_id;
  std::vector<client::TopicPtr> topics;  // as from read_topics()
  std::vector<Node> nodes;               // sorted by ID
  // kNotController if there is no active controller; the topics are stale then. It has no voters if the brokers lack the API.
  Result<client::QuorumState> quorum;
  Result<std::vector<client::Reassignment>> reassignments;
  std::map<PartitionKey, std::map<BrokerId, int64_t>> replica_bytes;  // see SnapshotParts::sizes

  bool has_lost_quorum() const { return !quorum && quorum.error().code() == ErrorCode::kNotController; }
};

// The result has no voters if the brokers do not report them. Errors: kNotController if no controller responds in time; errors
// from client::ClusterAdmin.
Task<Result<client::QuorumState>> read_quorum(client::Cluster* cluster, client::Patience patience);

// Errors: those of read_topics().
Task<Result<ClusterSnapshot>> read_cluster(client::Cluster* cluster, SnapshotParts parts);

// Combines the registered brokers, the voters of `quorum` (null if unknown) and the replicas of `topics`. Performs no I/O.
std::vector<Node> nodes_of(const std::vector<client::RegisteredBroker>& brokers, const client::QuorumState* quorum,
                           const std::vector<client::TopicPtr>& topics);

}  // namespace weir::admin
