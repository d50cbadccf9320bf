#include "weir/admin/nodes.h"

#include <utility>

#include <fmt/format.h>

#include "weir/protocol/describe_log_dirs.h"
#include "weir/runtime/task_group.h"

namespace weir::admin {
namespace {

void add_disks(const protocol::DescribeLogDirsResponse& response, Node& node, ClusterSnapshot& snapshot) {
  node.disks = std::vector<client::LogDir>();
  if (response.error_code != ErrorCode::kNone) {
    node.disks = fail(response.error_code);
    return;
  }
  for (const auto& dir : response.results) {
    node.disks->push_back(
        {dir.log_dir, dir.error_code != ErrorCode::kNone, 0, dir.total_bytes, dir.usable_bytes, dir.is_cordoned});
    for (const auto& topic : dir.topics) {
      for (const auto& row : topic.partitions) {
        node.disks->back().bytes += row.partition_size;
        if (!row.is_future_key) snapshot.replica_bytes[{topic.name, row.partition_index}][node.id] = row.partition_size;
      }
    }
  }
}

Task<void> inspect_node(client::Cluster* cluster, SnapshotParts parts, Node* node, ClusterSnapshot* snapshot) {
  protocol::DescribeLogDirsRequest request;
  if (parts.sizes)
    request.topics.reset();
  else
    request.topics.emplace();
  protocol::DescribeLogDirsResponse response;
  const Result<void> done = co_await call_broker(cluster, node->id, {request, response}, within(*cluster));
  if (done) add_disks(response, *node, *snapshot);
  if (!done) node->disks = fail(done.error());
  if (!done && done.error().code() != ErrorCode::kUnsupportedVersion) {
    node->state = NodeState::kUnreachable;
    node->contact_error = done.error();
    co_return;
  }
  if (!parts.configs) co_return;
  client::Admin admin(*cluster);
  node->configs = co_await admin.describe_configs({client::ResourceType::kBroker, fmt::to_string(node->id)}, within(*cluster));
}

}  // namespace

std::string_view to_string(NodeState state) {
  return state == NodeState::kUp ? "up" : state == NodeState::kUnreachable ? "unreachable" : "down";
}

std::vector<Node> nodes_of(const std::vector<client::RegisteredBroker>& brokers, const client::QuorumState* quorum,
                           const std::vector<client::TopicPtr>& topics) {
  std::map<BrokerId, Node> by_id;
  const auto node_of = [&](BrokerId id) -> Node& {
    auto found = by_id.find(id);
    if (found == by_id.end()) found = by_id.emplace(id, Node{.id = id, .state = NodeState::kDown}).first;
    return found->second;
  };
  for (const client::RegisteredBroker& broker : brokers) {
    Node& node = node_of(broker.id);
    node.state = broker.is_fenced ? NodeState::kDown : NodeState::kUp;
    node.address = broker.endpoint.text();
    node.rack = broker.rack;
    node.is_broker = true;
  }
  for (const client::TopicPtr& topic : topics) {
    for (const client::Partition& partition : topic->partitions) {
      for (const BrokerId id : partition.replicas) {
        Node& node = node_of(id);
        node.is_broker = true;
        ++node.replicas;
        if (id == partition.leader) ++node.leaders;
      }
    }
  }
  for (size_t i = 0; quorum != nullptr && i < quorum->voters.size(); ++i) {
    const client::QuorumReplica& voter = quorum->voters[i];
    Node& node = node_of(voter.id);
    node.is_voter = true;
    node.is_active_controller = voter.id == quorum->leader;
    if (node.is_broker) continue;
    node.address = voter.address;
    if (quorum->is_caught_up(voter)) node.state = NodeState::kUp;
  }
  std::vector<Node> nodes;
  for (auto& [id, node] : by_id) nodes.push_back(std::move(node));
  return nodes;
}

Task<Result<client::QuorumState>> read_quorum(client::Cluster* cluster, client::Patience patience) {
  client::ClusterAdmin admin(*cluster);
  Result<client::QuorumState> quorum = co_await admin.quorum(patience);
  if (quorum) co_return quorum;
  if (quorum.error().code() == ErrorCode::kUnsupportedVersion) co_return client::QuorumState();
  if (quorum.error().code() != ErrorCode::kDeadlineExceeded) co_return quorum;
  co_return fail(ErrorCode::kNotController, fmt::format("{}; {}", kNoQuorumProblem, kNoQuorumAdvice));
}

Task<Result<ClusterSnapshot>> read_cluster(client::Cluster* cluster, SnapshotParts parts) {
  ClusterSnapshot snapshot;
  WEIR_CO_TRY(snapshot.topics, co_await read_topics(cluster));
  snapshot.cluster_id = cluster->cluster_id();
  client::ClusterAdmin admin(*cluster);
  Result<std::vector<client::RegisteredBroker>> brokers = co_await admin.brokers(within(*cluster));
  if (!brokers) {  // the metadata lists at least the unfenced brokers
    brokers = std::vector<client::RegisteredBroker>();
    for (const client::Broker& broker : cluster->brokers()) brokers->push_back({broker.id, broker.endpoint, broker.rack});
  }
  // A request that waits for the controller blocks its connection, so the nodes are inspected afterwards.
  snapshot.quorum = co_await read_quorum(cluster, within(*cluster));
  if (snapshot.has_lost_quorum())
    snapshot.reassignments = fail(snapshot.quorum.error());
  else
    snapshot.reassignments = co_await admin.reassignments(within(*cluster));
  snapshot.nodes = nodes_of(*brokers, snapshot.quorum ? &*snapshot.quorum : nullptr, snapshot.topics);
  runtime::TaskGroup tasks(cluster->environment().executor);
  for (Node& node : snapshot.nodes) {
    if (node.is_broker && node.state == NodeState::kUp) tasks.spawn(&inspect_node, cluster, parts, &node, &snapshot);
  }
  (void)co_await tasks.join();
  co_return snapshot;
}

}  // namespace weir::admin
