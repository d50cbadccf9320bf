#include "weir/cli/cluster/state.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/admin/findings.h"
#include "weir/admin/nodes.h"
#include "weir/base/amounts.h"
#include "weir/base/parse_prefix.h"
#include "weir/client/admin_brokers.h"
#include "weir/command/progress.h"

namespace weir::cli {

using client::Patience;
using command::ClientContext;

namespace {

constexpr size_t kDefaultReplicasMax = 3;  // upper limit of Weir's default replication factor
constexpr size_t kNamesShownMax = 8;
constexpr Duration kReassignmentPollInterval = 500ms;
constexpr Duration kElectionWaitMax = 8s;  // an election takes up to 3 s

// Tries the brokers in turn, because one that has just failed is not fenced yet.
Task<Result<std::vector<client::ConfigEntry>>> options_of_a_broker(ClientContext& context,
                                                                   std::vector<balance::PlacementNode> serving,
                                                                   Patience patience) {
  Result<std::vector<client::ConfigEntry>> options = fail(ErrorCode::kBrokerNotAvailable, "no broker is available");
  for (const balance::PlacementNode& node : serving) {
    const client::Resource one{client::ResourceType::kBroker, fmt::to_string(node.id)};
    options = co_await context.admin.describe_configs(one, patience);
    if (options || !client::is_transport_failure(options.error().code())) break;
  }
  co_return options;
}

// Weir's default grows with the number of brokers; Kafka's is fixed.
Task<Result<size_t>> fetch_default_replication_factor(ClientContext& context, const ClusterState& state, Patience patience) {
  const std::vector<balance::PlacementNode> serving = state.unfenced_nodes();
  WEIR_CO_TRY(const auto options, co_await options_of_a_broker(context, serving, patience));
  const auto named = [&](std::string_view name) { return std::ranges::find(options, name, &client::ConfigEntry::name); };
  const auto factor = named("default.replication.factor");
  const bool is_weir = named("weir.state.dir") != options.end();
  if (is_weir && (factor == options.end() || factor->source == client::ConfigSource::kDefault))
    co_return std::min(kDefaultReplicasMax, state.brokers.size());
  co_return factor == options.end() ? 1 : parse_prefix<size_t>(factor->value.value_or(""), 1);
}

// The new directory of a voter is an observer. Between the removal of the old directory and its own addition, both are.
std::set<BrokerId> nodes_awaiting_vote(const client::QuorumState& quorum) {
  std::set<BrokerId> ids;
  for (const client::QuorumReplica& observer : quorum.observers) {
    const client::QuorumReplica* const voter = quorum.voter(observer.id);
    const bool is_awaiting =
        voter != nullptr
            ? observer.last_caught_up > voter->last_caught_up
            : quorum.voters.size() % 2 == 0 && std::ranges::count(quorum.observers, observer.id, &client::QuorumReplica::id) > 1;
    if (is_awaiting) ids.insert(observer.id);
  }
  return ids;
}

}  // namespace

const client::RegisteredBroker* ClusterState::broker(BrokerId id) const {
  const auto found = std::ranges::find(brokers, id, &client::RegisteredBroker::id);
  return found == brokers.end() ? nullptr : &*found;
}

std::vector<balance::PlacementNode> ClusterState::unfenced_nodes(BrokerId excluded) const {
  std::vector<balance::PlacementNode> nodes;
  for (const client::RegisteredBroker& broker : brokers) {
    if (!broker.is_fenced && broker.id != excluded) nodes.push_back({broker.id, broker.rack.value_or("")});
  }
  return nodes;
}

std::vector<client::Placement> ClusterState::placements() const {
  std::vector<client::Placement> all;
  for (const client::TopicPtr& topic : topics) {
    for (const client::Partition& partition : topic->partitions)
      all.push_back({topic->name, partition.index, partition.replicas});
  }
  return all;
}

Task<Result<client::QuorumState>> fetch_quorum(ClientContext& context, Patience patience) {
  // Connect first, so that the time spent on unreachable brokers does not count as waiting for the controller.
  WEIR_CO_CHECK(co_await context.cluster.any_broker(patience));
  patience.deadline.when = std::min(patience.deadline.when, context.env.executor.now() + kElectionWaitMax);
  co_return co_await admin::read_quorum(&context.cluster, patience);
}

Task<Result<ClusterState>> fetch_cluster_state(ClientContext& context, Patience patience) {
  ClusterState state;
  client::ClusterAdmin admin(context.cluster);
  WEIR_CO_TRY(state.topics, co_await context.cluster.all_topics(patience));
  WEIR_CO_TRY(state.brokers, co_await admin.brokers(patience));
  WEIR_CO_TRY(state.quorum, co_await fetch_quorum(context, patience));
  WEIR_CO_TRY(state.default_replication_factor, co_await fetch_default_replication_factor(context, state, patience));
  co_return state;
}

Task<std::vector<balance::PlacementNode>> exclude_cordoned(ClientContext& context, std::vector<balance::PlacementNode> nodes) {
  std::vector<balance::PlacementNode> open;
  for (const balance::PlacementNode& node : nodes) {
    const Patience once = context.cluster.one_attempt(context.patience());
    const auto connection = co_await context.cluster.broker(node.id, rpc::Lane::kQuick, once);
    Result<std::vector<client::LogDir>> dirs;
    if (connection) dirs = co_await client::describe_log_dirs(*connection, false, once);
    const bool is_cordoned = dirs && !dirs->empty() && std::ranges::all_of(*dirs, &client::LogDir::is_cordoned);
    if (!is_cordoned) open.push_back(node);
  }
  co_return open;
}

std::vector<UnderReplicatedPartition> under_replicated_partitions(const ClusterState& state) {
  std::vector<UnderReplicatedPartition> found;
  for (const client::TopicPtr& topic : state.topics) {
    for (const client::Partition& partition : topic->partitions) {
      if (partition.leader == kNoBroker || partition.isr.size() < partition.replicas.size())
        found.push_back({topic->name, partition});
    }
  }
  return found;
}

std::map<std::string, size_t> topics_below_default_replication(const ClusterState& state) {
  std::map<std::string, size_t> found;
  for (const client::TopicPtr& topic : state.topics) {
    size_t fewest = state.default_replication_factor;
    for (const client::Partition& partition : topic->partitions) fewest = std::min(fewest, partition.replicas.size());
    if (fewest < state.default_replication_factor) found[topic->name] = fewest;
  }
  return found;
}

std::string sync_problems(const ClusterState& state) {
  std::vector<std::string> missing;
  const std::vector<UnderReplicatedPartition> partitions = under_replicated_partitions(state);
  const auto leaderless = static_cast<uint64_t>(
      std::ranges::count_if(partitions, [](const UnderReplicatedPartition& one) { return one.partition.leader == kNoBroker; }));
  if (leaderless > 0) missing.push_back(fmt::format("{} without a leader", counted(leaderless, "partition")));
  if (partitions.size() > leaderless)
    missing.push_back(fmt::format("{} under-replicated", counted(partitions.size() - leaderless, "partition")));
  for (const client::QuorumReplica& voter : state.quorum.voters) {
    if (state.quorum.is_caught_up(voter)) continue;
    const auto lag = static_cast<uint64_t>(state.quorum.lag_of(voter));
    missing.push_back(lag == 0 ? fmt::format("voter {} is not responding", voter.id)
                               : fmt::format("voter {} lags by {}", voter.id, counted(lag, "record")));
  }
  for (const BrokerId id : nodes_awaiting_vote(state.quorum))
    missing.push_back(fmt::format("node {} has a new disk and is not a voter yet", id));
  return fmt::to_string(fmt::join(missing, ", "));
}

Task<Result<void>> wait_for_reassignments(ClientContext& context) {
  client::ClusterAdmin admin(context.cluster);
  command::Progress progress;
  for (;;) {
    WEIR_CO_TRY(const std::vector<client::Reassignment> left, co_await admin.reassignments(context.patience()));
    if (left.empty()) co_return Result<void>();
    progress.show_text(fmt::format("{} left to move", counted(left.size(), "partition")), context.env.executor.now());
    WEIR_CO_CHECK(
        co_await sleep_until(context.env.executor, context.env.executor.now() + kReassignmentPollInterval, context.stop));
  }
}

std::string abbreviated_list(const std::vector<std::string>& names) { return admin::some_names(names, kNamesShownMax); }

}  // namespace weir::cli
