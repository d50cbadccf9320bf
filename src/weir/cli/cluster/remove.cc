// weir cluster remove.
#include <algorithm>

#include <fmt/format.h>

#include "weir/balance/throttle.h"
#include "weir/base/amounts.h"
#include "weir/cli/cluster/auto_balance.h"
#include "weir/cli/cluster/moves.h"
#include "weir/cli/cluster/sql_jobs.h"
#include "weir/cli/cluster/state.h"
#include "weir/cli/cluster_command.h"
#include "weir/codec/json_writer.h"
#include "weir/command/confirm.h"
#include "weir/metadata/metadata_version.h"

namespace weir::cli {
namespace {

constexpr std::string_view kClusterRemovePage = R"(weir cluster remove: decommission a node

usage: weir cluster remove ID [options]

Moves the node's replicas to other brokers, removes it from the controller quorum and unregisters it. This also
works for a node that has failed permanently: its partitions are replicated from the remaining replicas. The command
changes nothing if a user's topic would lose a replica or the controller quorum would lose its majority.

A running node hands its SQL jobs over first. File sources, and lake sinks that write to its disk, cannot move; the
command lists them before it asks for confirmation. A removed broker exits, and does so again if it is restarted.

  --throttle RATE             limit replication to RATE bytes per second and broker during the moves, such as 50m
  --yes                       do not ask for confirmation
  {connection options}
  --json                      print one JSON object

example
  weir cluster remove 4
)";

// The voter is removed again after the node is unregistered, because until then it can rejoin the quorum.
constexpr int kVoteRemovalsMax = 3;
constexpr size_t kFaultTolerantVoters = 3;
constexpr Duration kMetadataDelayMax = 10s;
constexpr Duration kMetadataPollInterval = 200ms;

struct ClusterRemoveArgs {
  ClusterArgs cluster;
  int32_t id = -1;
  uint64_t throttle = 0;
  bool yes = false;
};

std::vector<std::string> names_of(const std::vector<client::Placement>& partitions) {
  std::vector<std::string> names;
  for (const client::Placement& one : partitions) names.push_back(fmt::format("{}-{}", one.topic, one.partition));
  return names;
}

Result<void> check_member(const ClusterState& state, BrokerId id) {
  if (state.broker(id) != nullptr || state.quorum.voter(id) != nullptr) return {};
  std::vector<std::string> ids;
  for (const client::RegisteredBroker& broker : state.brokers) ids.push_back(fmt::to_string(broker.id));
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("node {} does not exist; the cluster's brokers are {}", id, abbreviated_list(ids)));
}

// Checks that the remaining voters have a caught-up majority.
Result<void> check_vote(const ClusterState& state, BrokerId id) {
  const client::QuorumReplica* const voter = state.quorum.voter(id);
  if (voter == nullptr) return {};
  if (voter->directory_id == kZeroUuid) {
    return fail(ErrorCode::kInvalidRequest,
                fmt::format("cannot remove controller {}: the cluster has a static quorum (kraft.version 0)\n"
                            "its voters are set in controller.quorum.voters on every node",
                            id));
  }
  const size_t left = state.quorum.voters.size() - 1;
  const auto good = static_cast<size_t>(std::ranges::count_if(state.quorum.voters, [&](const client::QuorumReplica& other) {
    return other.id != id && state.quorum.is_caught_up(other);
  }));
  if (left == 0) {
    return fail(ErrorCode::kInvalidRequest, fmt::format("cannot remove node {}: it is the only voter in the controller quorum\n"
                                                        "add other nodes first with weir serve --join",
                                                        id));
  }
  if (good > left / 2) return {};
  return fail(
      ErrorCode::kInvalidRequest,
      fmt::format("cannot remove controller {}: the quorum would have no majority, because only {} of the other {} {} caught up\n"
                  "run weir cluster wait, then try again",
                  id, good, left, good == 1 ? "has" : "have"));
}

// Checks that every affected partition has a destination node and a leader to replicate from.
Result<void> check_replicas(const ClusterState& state, const balance::PlacementPlan& plan, BrokerId id) {
  if (!plan.unplaceable.empty()) {
    return fail(ErrorCode::kInvalidRequest,
                fmt::format("{} would lose a replica: no other broker can replace node {} for {}\n"
                            "add another node first with weir serve --join",
                            counted(plan.unplaceable.size(), "partition"), id, abbreviated_list(names_of(plan.unplaceable))));
  }
  std::vector<std::string> lost;
  for (const client::TopicPtr& topic : state.topics) {
    for (const client::Partition& one : topic->partitions) {
      const bool is_here = std::ranges::count(one.replicas, id) > 0;
      if (is_here && one.leader == kNoBroker) lost.push_back(fmt::format("{}-{}", topic->name, one.index));
    }
  }
  if (lost.empty()) return {};
  return fail(ErrorCode::kInvalidRequest, fmt::format("{} without a leader: node {} may have the only up-to-date replica of {}\n"
                                                      "restart the node first, or run weir cluster elect to continue without it",
                                                      counted(lost.size(), "partition"), id, abbreviated_list(lost)));
}

Task<Result<void>> remove_vote(ClientContext& context, BrokerId id) {
  client::ClusterAdmin admin(context.cluster);
  for (int i = 0; i < kVoteRemovalsMax; ++i) {
    WEIR_CO_TRY(const client::QuorumState quorum, co_await admin.quorum(context.patience()));
    const client::QuorumReplica* const voter = quorum.voter(id);
    if (voter == nullptr) break;
    WEIR_CO_CHECK(co_await admin.remove_voter(*voter, context.patience()));
  }
  co_return Result<void>();
}

Task<Result<void>> unregister_former_voter(ClientContext& context, BrokerId id) {
  const client::Patience patience = context.patience();
  WEIR_CO_TRY(client::FeatureLevels levels, co_await client::finalized_features(context.cluster, patience));
  if (levels["metadata.version"] < metadata::kLevelUnregisterController) co_return Result<void>();
  for (int attempt = 0;; ++attempt) {
    Result<void> done = co_await client::unregister_controller(context.cluster, id, patience);
    // A removed leader rejects the request until it has resigned.
    if (done || done.error().code() != ErrorCode::kInvalidRequest) co_return done;
    WEIR_CO_CHECK(co_await context.cluster.back_off(attempt, done.error(), patience));
  }
}

// Waits for broker metadata to show the finished reassignments. A replica that remains after that belongs to a new topic.
Task<Result<void>> await_empty(ClientContext& context, BrokerId id) {
  const MonoTime until = context.env.executor.now() + kMetadataDelayMax;
  const auto is_on_node = [&](const client::Placement& one) { return std::ranges::count(one.replicas, id) > 0; };
  for (;;) {
    WEIR_CO_TRY(const ClusterState now, co_await fetch_cluster_state(context, context.patience()));
    if (std::ranges::none_of(now.placements(), is_on_node)) co_return Result<void>();
    if (context.env.executor.now() >= until)
      co_return fail(ErrorCode::kUnavailable,
                     fmt::format("new partitions were assigned to node {} during the removal; run the command again", id));
    WEIR_CO_CHECK(co_await sleep_until(context.env.executor, context.env.executor.now() + kMetadataPollInterval, context.stop));
  }
}

Task<Result<void>> execute_removal(ClientContext& context, Moves moves, BrokerId id, bool is_broker, bool is_voter,
                                   bool has_jobs) {
  client::ClusterAdmin admin(context.cluster);
  WEIR_CO_CHECK(co_await run_moves(context, std::move(moves)));
  WEIR_CO_CHECK(co_await await_empty(context, id));
  if (has_jobs) WEIR_CO_CHECK(co_await drain_jobs(&context, id));
  if (is_voter) WEIR_CO_CHECK(co_await remove_vote(context, id));
  if (is_broker) WEIR_CO_CHECK(co_await admin.unregister(id, context.patience()));
  if (!is_voter) co_return Result<void>();
  WEIR_CO_CHECK(co_await remove_vote(context, id));
  const Result<void> unregistered = co_await unregister_former_voter(context, id);
  if (!unregistered) {
    report_warning(fmt::format("controller {} stays registered: {}; run kafka-cluster.sh unregister-controller", id,
                               unregistered.error().describe()));
  }
  co_return Result<void>();
}

struct RemovalPlan {
  ClusterState state;
  balance::PlacementPlan placement;
  Moves moves;
};

Task<Result<RemovalPlan>> make_removal_plan(ClientContext& context, BrokerId id, uint64_t throttle) {
  WEIR_CO_TRY(Moves moves, co_await fetch_unfinished_moves(context, throttle));
  WEIR_CO_TRY(ClusterState state, co_await fetch_cluster_state(context, context.patience()));
  WEIR_CO_CHECK(check_member(state, id));
  WEIR_CO_CHECK(check_vote(state, id));
  const std::vector<balance::PlacementNode> others = co_await exclude_cordoned(context, state.unfenced_nodes(id));
  moves.current = state.placements();
  balance::PlacementPlan plan = balance::plan_removal(others, balance::target_placements(moves.current, moves.running), id);
  moves.planned = plan.reassignments;
  WEIR_CO_CHECK(check_replicas(state, plan, id));
  co_return RemovalPlan{std::move(state), std::move(plan), std::move(moves)};
}

// Automatic balancing would refill the node, and may have moved replicas since the plan was confirmed.
Task<Result<void>> execute_marked_removal(ClientContext& context, BrokerId id, uint64_t throttle, bool is_voter, bool has_jobs) {
  WEIR_CO_CHECK(co_await mark_as_removing(context, id, true));
  Result<RemovalPlan> plan = co_await make_removal_plan(context, id, throttle);
  Result<void> done;
  if (plan)
    done = co_await execute_removal(context, std::move(plan->moves), id, true, is_voter, has_jobs);
  else
    done = fail(plan.error());
  if (done) co_return done;  // the controller deletes the mark
  const Result<void> unmarked = co_await mark_as_removing(context, id, false);
  if (!unmarked)
    report_warning(fmt::format("node {} stays excluded from automatic balancing: {}", id, unmarked.error().describe()));
  co_return done;
}

Task<Result<void>> remove_node(ClientContext& context, ClusterRemoveArgs args) {
  const BrokerId id(args.id);
  WEIR_CO_TRY(const RemovalPlan removal, co_await make_removal_plan(context, id, args.throttle));
  const ClusterState& state = removal.state;
  const balance::PlacementPlan& plan = removal.placement;
  const bool is_voter = state.quorum.voter(id) != nullptr;
  JobRemoval jobs;
  if (state.broker(id) != nullptr && admin::has_shared_sql(state.topics))
    jobs = co_await plan_job_removal(&context, id, !state.broker(id)->is_fenced);
  if (!jobs.warning.empty()) report_warning("SQL: " + jobs.warning);
  if (!args.cluster.json) {
    fmt::print("move {} from node {} to other brokers\n", counted(plan.new_replicas, "partition"), id);
    if (const size_t shrunk = plan.reassignments.size() - plan.new_replicas; shrunk > 0)
      fmt::print("reduce the replication factor of {} of internal topics until another node joins\n",
                 counted(shrunk, "partition"));
    show_throttle_plan(removal.moves);
    print_job_removal(jobs, id);
    if (is_voter && state.quorum.voters.size() == kFaultTolerantVoters)
      fmt::print("only 2 voters will remain; the quorum cannot tolerate a failure until another node becomes a voter\n");
  }
  WEIR_CO_TRY(const bool is_wanted, command::confirm(fmt::format("Remove node {}?", id), args.yes));
  if (!is_wanted) co_return Result<void>();
  WEIR_CO_TRY(const AutoBalanceState balancing, co_await fetch_auto_balance(context));
  if (balancing.status && state.broker(id) != nullptr) {
    WEIR_CO_CHECK(co_await execute_marked_removal(context, id, args.throttle, is_voter, jobs.is_member));
  } else {
    WEIR_CO_CHECK(co_await execute_removal(context, removal.moves, id, state.broker(id) != nullptr, is_voter, jobs.is_member));
  }
  if (args.cluster.json) {
    codec::JsonWriter json;
    json.begin_object().field("removed", id).field("replicas_copied", plan.new_replicas);
    for (const auto* const list : {&jobs.moved, &jobs.lost}) {
      json.key(list == &jobs.moved ? "sql_jobs_moved" : "sql_jobs_lost").begin_array();
      for (const admin::SqlJob& job : *list)
        json.begin_object().field("job", job.job).key("objects").array(job.objects).end_object();
      json.end_array();
    }
    command::print_json_line(json.end_object());
  } else {
    fmt::print("node {} was removed from the cluster; stop it if it is still running\n", id);
  }
  co_return Result<void>();
}

void declare_cluster_remove(OptionList& options, ClusterRemoveArgs& args) {
  options.cluster(args.cluster);
  options.number("id", args.id, 0, INT32_MAX).required();
  declare_throttle(options, args.throttle);
  options.flag("--yes", args.yes);
}

}  // namespace

extern constinit const Command kClusterRemoveCommand{"cluster remove", kClusterRemovePage,
                                                     &with_cluster<declare_cluster_remove, remove_node, OnInterrupt::kStop>};

}  // namespace weir::cli
