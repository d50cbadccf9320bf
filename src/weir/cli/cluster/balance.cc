// weir cluster balance.
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "weir/balance/throttle.h"
#include "weir/base/amounts.h"
#include "weir/cli/cluster/moves.h"
#include "weir/cli/cluster/state.h"
#include "weir/cli/cluster_command.h"
#include "weir/codec/json_writer.h"
#include "weir/command/confirm.h"

namespace weir::cli {
namespace {

constexpr std::string_view kClusterBalancePage = R"(weir cluster balance: distribute replicas and leaders evenly across brokers

usage: weir cluster balance [options]

First adds replicas to topics below the default replication factor. Then distributes replicas evenly, across racks
if they are configured, with as few moves as possible. Finally balances partition leadership. The command prints
its plan and asks for confirmation.

  --replicas N                minimum replication factor (default: that of new topics; 1 adds no replicas)
  --throttle RATE             limit replication to RATE bytes per second and broker during the moves, such as 50m
  --yes                       do not ask for confirmation
  --dry-run                   print the plan and change nothing
  {connection options}
  --json                      print one JSON object

examples
  weir cluster balance
  weir cluster balance --throttle 50m
  weir cluster balance --replicas 1 --yes
)";

constexpr std::string_view kMinInSync = "min.insync.replicas";
constexpr size_t kReplicasOfPairs = 2;
// The controller learns up to a second late that a disk has space again.
constexpr int kPreferredElectionAttempts = 10;
constexpr Duration kPreferredElectionBackoff = 300ms;

struct ClusterBalanceArgs {
  ClusterArgs cluster;
  std::optional<int16_t> replica_count;
  uint64_t throttle = 0;
  bool yes = false;
  bool dry_run = false;
};

struct BalancePlan {
  balance::PlacementPlan placement;
  Moves moves;
  size_t replica_count = 1;         // minimum replication factor
  std::vector<std::string> raised;  // topics below it
  std::vector<std::string> pairs;   // raised topics with two replicas and min.insync.replicas=1
  size_t new_leaders = 0;           // partitions whose leader changes

  bool has_work() const { return !placement.reassignments.empty() || new_leaders > 0 || moves.takes_over_running(); }
};

std::vector<std::string> topics_to_raise(const ClusterState& state, size_t replica_count) {
  std::vector<std::string> found;
  for (const client::TopicPtr& topic : state.topics) {
    const auto has_few = [&](const client::Partition& one) { return one.replicas.size() < replica_count; };
    if (std::ranges::any_of(topic->partitions, has_few)) found.push_back(topic->name);
  }
  return found;
}

// Counts the partitions whose preferred leader after the plan is not their current leader.
size_t count_new_leaders(const ClusterState& state, const balance::PlacementPlan& plan) {
  std::map<std::pair<std::string_view, PartitionIndex>, BrokerId> first;
  for (const client::Placement& one : plan.reassignments) first[{one.topic, one.partition}] = one.replicas.front();
  size_t count = 0;
  for (const client::TopicPtr& topic : state.topics) {
    for (const client::Partition& one : topic->partitions) {
      const auto changed = first.find({topic->name, one.index});
      const BrokerId wanted = changed != first.end() ? changed->second : one.replicas.empty() ? kNoBroker : one.replicas.front();
      const client::RegisteredBroker* const broker = state.broker(wanted);
      if (broker != nullptr && !broker->is_fenced && one.leader != wanted) ++count;
    }
  }
  return count;
}

// Returns the topics in `raised` that have two replicas and set min.insync.replicas=1, which is too low for three.
Task<Result<std::vector<std::string>>> find_pairs(ClientContext& context, ClusterState state, std::vector<std::string> raised) {
  std::vector<std::string> found;
  for (const client::TopicPtr& topic : state.topics) {
    const auto is_pair = [](const client::Partition& one) { return one.replicas.size() == kReplicasOfPairs; };
    if (std::ranges::count(raised, topic->name) == 0 || !std::ranges::any_of(topic->partitions, is_pair)) continue;
    const client::Resource resource{client::ResourceType::kTopic, topic->name};
    WEIR_CO_TRY(const auto options, co_await context.admin.describe_configs(resource, context.patience()));
    const auto least = std::ranges::find(options, kMinInSync, &client::ConfigEntry::name);
    if (least != options.end() && least->source == client::ConfigSource::kTopic && least->value == "1")
      found.push_back(topic->name);
  }
  co_return found;
}

Task<Result<BalancePlan>> make_plan(ClientContext& context, ClusterState state, Moves moves,
                                    std::optional<int16_t> replica_count) {
  const std::vector<balance::PlacementNode> nodes = co_await exclude_cordoned(context, state.unfenced_nodes());
  BalancePlan plan;
  plan.replica_count =
      replica_count ? static_cast<size_t>(*replica_count) : std::min(state.default_replication_factor, nodes.size());
  if (plan.replica_count > nodes.size()) {
    co_return fail(ErrorCode::kInvalidArgument,
                   fmt::format("--replicas {} exceeds the number of available brokers ({})", *replica_count, nodes.size()));
  }
  moves.current = state.placements();
  plan.placement = balance::plan_balance(nodes, balance::target_placements(moves.current, moves.running), plan.replica_count);
  moves.planned = plan.placement.reassignments;
  plan.moves = std::move(moves);
  plan.raised = topics_to_raise(state, plan.replica_count);
  plan.new_leaders = count_new_leaders(state, plan.placement);
  WEIR_CO_TRY(plan.pairs, co_await find_pairs(context, std::move(state), plan.raised));
  co_return plan;
}

void show_plan(const BalancePlan& plan) {
  if (!plan.raised.empty())
    fmt::print("increase the replication factor of {} to {}: {}\n", counted(plan.raised.size(), "topic"), plan.replica_count,
               abbreviated_list(plan.raised));
  if (!plan.pairs.empty()) fmt::print("remove the topic override {}=1 from: {}\n", kMinInSync, abbreviated_list(plan.pairs));
  if (plan.placement.new_replicas > 0)
    fmt::print("create {} on other brokers\n", counted(plan.placement.new_replicas, "replica"));
  if (plan.new_leaders > 0) fmt::print("change the leader of {}\n", counted(plan.new_leaders, "partition"));
  if (!plan.placement.reassignments.empty() && plan.new_leaders == 0 && plan.placement.new_replicas == 0)
    fmt::print("make the current leader the preferred leader of {}\n", counted(plan.placement.reassignments.size(), "partition"));
  show_throttle_plan(plan.moves);
}

// Returns the partitions whose preferred leader could not be elected.
Task<Result<std::vector<std::string>>> execute_balance(ClientContext& context, BalancePlan plan) {
  client::ClusterAdmin admin(context.cluster);
  WEIR_CO_CHECK(co_await run_moves(context, std::move(plan.moves)));
  for (const std::string& topic : plan.pairs) {
    std::vector<client::ConfigChange> change{{std::string(kMinInSync), std::nullopt}};
    const client::Resource resource{client::ResourceType::kTopic, topic};
    WEIR_CO_CHECK(co_await context.admin.alter_configs(resource, std::move(change), context.patience()));
  }
  runtime::Executor& executor = context.env.executor;
  for (int attempt = 1;; ++attempt) {
    WEIR_CO_TRY(std::vector<std::string> failed, co_await admin.elect_preferred_leaders(context.patience()));
    if (failed.empty() || attempt == kPreferredElectionAttempts) co_return failed;
    WEIR_CO_CHECK(co_await sleep_until(executor, executor.now() + kPreferredElectionBackoff, context.stop));
  }
}

Task<Result<void>> balance_cluster(ClientContext& context, ClusterBalanceArgs args) {
  WEIR_CO_TRY(Moves moves, co_await fetch_unfinished_moves(context, args.throttle));
  WEIR_CO_TRY(ClusterState state, co_await fetch_cluster_state(context, context.patience()));
  WEIR_CO_TRY(const BalancePlan plan, co_await make_plan(context, std::move(state), std::move(moves), args.replica_count));
  const bool is_done = plan.has_work() && !args.dry_run;
  if (!args.cluster.json) show_plan(plan);
  std::vector<std::string> failed_elections;
  if (is_done) {
    WEIR_CO_TRY(const bool is_wanted, command::confirm("Proceed?", args.yes));
    if (!is_wanted) co_return Result<void>();
    WEIR_CO_TRY(failed_elections, co_await execute_balance(context, plan));
  } else if (plan.moves.has_earlier_throttle && !args.dry_run) {
    WEIR_CO_CHECK(co_await remove_earlier_throttle(context));
  }
  if (args.cluster.json) {
    codec::JsonWriter json;
    json.begin_object().field("done", is_done).field("topics_raised", plan.raised.size());
    json.field("replicas_copied", plan.placement.new_replicas).field("new_leaders", plan.new_leaders);
    json.field("failed_elections", failed_elections.size());
    command::print_json_line(json.end_object());
  } else if (!plan.has_work()) {
    fmt::print("nothing to do: replicas and leaders are balanced\n");
  } else if (!failed_elections.empty()) {
    fmt::print("done, but the preferred leader of {} is offline, out of sync or out of disk space: {}\n",
               counted(failed_elections.size(), "partition"), abbreviated_list(failed_elections));
  } else if (is_done) {
    fmt::print("done: replicas and leaders are balanced\n");
  }
  co_return Result<void>();
}

void declare_cluster_balance(OptionList& options, ClusterBalanceArgs& args) {
  options.cluster(args.cluster);
  options.number("--replicas", args.replica_count, 1, INT16_MAX);
  declare_throttle(options, args.throttle);
  options.flag("--yes", args.yes);
  options.flag("--dry-run", args.dry_run);
}

int start_cluster_balance(const ClusterBalanceArgs& args) {
  return run_client(args, args.cluster, &balance_cluster, on_interrupt_with_throttle(args.throttle));
}

}  // namespace

extern constinit const Command kClusterBalanceCommand{"cluster balance", kClusterBalancePage,
                                                      &command::action<declare_cluster_balance, start_cluster_balance>};

}  // namespace weir::cli
