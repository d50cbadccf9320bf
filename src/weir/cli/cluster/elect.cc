// weir cluster elect.
//
// An unclean election takes the first available replica, in Apache Kafka too. The command therefore moves the chosen replica to
// the front of the assignment for the duration of the election.
#include <algorithm>
#include <map>

#include <fmt/ranges.h>

#include "weir/admin/elections.h"
#include "weir/base/amounts.h"
#include "weir/cli/cluster/state.h"
#include "weir/cli/cluster_command.h"
#include "weir/codec/json_writer.h"
#include "weir/command/confirm.h"

namespace weir::cli {

using admin::LeaderlessPartition;
using admin::ReplicaLog;
using admin::ReplicaState;

namespace {

constexpr std::string_view kClusterElectPage = R"(weir cluster elect: elect leaders for partitions that have none

usage: weir cluster elect [options]

A partition has no leader while none of its running replicas is known to have every acknowledged record. Starting the
missing nodes loses nothing. To continue without them, this command elects the replica with the highest leader epoch
and log end offset (an unclean election). Records that only other replicas have are lost permanently. The command
shows each replica's log and what may be lost, and asks for confirmation.

  --topic NAME                only this topic; repeatable (default: all topics, including internal ones)
  --yes                       do not ask for confirmation
  --dry-run                   print the plan and change nothing
  {connection options}
  --json                      print one JSON object

exit codes: 0 done, 1 a partition still has no leader or the cluster is unreachable, 2 usage error

examples
  weir cluster elect --dry-run
  weir cluster elect --topic orders --yes
)";

constexpr Duration kElectionPollInterval = 200ms;
// For a broker to receive the metadata that another one has.
constexpr Duration kLogEndWaitMax = 3s;
constexpr Duration kNewLeaderWaitMax = 10s;

struct ClusterElectArgs {
  ClusterArgs cluster;
  std::vector<std::string> topics;
  bool yes = false;
  bool dry_run = false;
};

using ElectionPlan = std::vector<LeaderlessPartition>;
using ElectedLeaders = std::map<client::PartitionKey, BrokerId>;

std::string partition_name(const client::PartitionKey& key) { return fmt::format("{}-{}", key.topic, key.index); }

std::vector<BrokerId> brokers_in_state(const LeaderlessPartition& partition, ReplicaState state) {
  std::vector<BrokerId> ids;
  for (const ReplicaLog& replica : partition.replicas) {
    if (replica.state == state) ids.push_back(replica.broker);
  }
  return ids;
}

client::Placement placement_of(const client::PartitionKey& key, const std::vector<ReplicaLog>& replicas) {
  client::Placement placement{key.topic, key.index, {}};
  for (const ReplicaLog& replica : replicas) placement.replicas.push_back(replica.broker);
  return placement;
}

Task<Result<ElectionPlan>> plan_elections(ClientContext& context, std::vector<std::string> names) {
  runtime::Executor& executor = context.env.executor;
  const MonoTime until = executor.now() + kLogEndWaitMax;
  const auto is_unknown = [](const LeaderlessPartition& one) { return !brokers_in_state(one, ReplicaState::kUnknown).empty(); };
  const auto is_skipped = [&](const client::TopicPtr& one) {
    return !names.empty() && std::ranges::count(names, one->name) == 0;
  };
  for (;;) {
    WEIR_CO_TRY(std::vector<client::TopicPtr> topics, co_await admin::read_topics(&context.cluster));
    for (const std::string& name : names) {
      if (admin::find_topic(topics, name) == nullptr)
        co_return fail(ErrorCode::kUnknownTopicOrPartition, fmt::format("topic {} does not exist", name));
    }
    std::erase_if(topics, is_skipped);
    WEIR_CO_TRY(ElectionPlan plan, co_await admin::read_leaderless_partitions(&context.cluster, std::move(topics)));
    if (std::ranges::none_of(plan, is_unknown) || executor.now() >= until) co_return plan;
    WEIR_CO_CHECK(co_await sleep_until(executor, executor.now() + kElectionPollInterval, context.stop));
  }
}

std::string outcome_of(const ReplicaLog& replica, const ReplicaLog* best) {
  if (replica.state == ReplicaState::kUnknown) return "running, but has not reported its log; wait for it or stop it";
  if (best == nullptr) return replica.state == ReplicaState::kAvailable ? "waits" : "unavailable";
  if (&replica == best) return "becomes the leader";
  if (replica.state == ReplicaState::kUnavailable)
    return fmt::format("unavailable; any records from offset {} are lost", best->end);
  const bool may_diverge = replica.last_epoch != best->last_epoch && replica.end > Offset(0);
  return may_diverge ? "follows; records that the leader lacks are lost" : "follows";
}

void show_elections(const ElectionPlan& plan) {
  fmt::print("{} without a leader\n", counted(plan.size(), "partition"));
  command::Table table({"PARTITION", ">BROKER", ">LAST EPOCH", ">END OFFSET", "OUTCOME"});
  for (const LeaderlessPartition& partition : plan) {
    const ReplicaLog* const best = admin::best_replica(partition);
    for (const ReplicaLog& replica : partition.replicas) {
      table.add({partition_name(partition.key), fmt::to_string(replica.broker),
                 replica.last_epoch == kNoLeaderEpoch ? "-" : fmt::to_string(replica.last_epoch),
                 replica.end == kNoOffset ? "-" : fmt::to_string(replica.end), outcome_of(replica, best)});
    }
  }
  table.print();
  fmt::print("acknowledged records that a new leader lacks are lost permanently; if you can, start the missing nodes instead\n");
}

void print_elections_json(const ElectionPlan& plan, const ElectedLeaders& elected) {
  codec::JsonWriter json;
  json.begin_object().field("done", !elected.empty()).key("partitions").begin_array();
  for (const LeaderlessPartition& partition : plan) {
    const ReplicaLog* const best = admin::best_replica(partition);
    const auto leader = elected.find(partition.key);
    json.begin_object().field("topic", partition.key.topic).field("partition", partition.key.index);
    json.field("candidate", best == nullptr ? std::nullopt : std::optional(best->broker));
    json.field("may_lose_from_offset", best == nullptr ? std::nullopt : std::optional(best->end));
    json.field("leader", leader == elected.end() ? std::nullopt : std::optional(leader->second));
    json.key("unavailable").array(brokers_in_state(partition, ReplicaState::kUnavailable));
    json.key("not_responding").array(brokers_in_state(partition, ReplicaState::kUnknown)).key("logs").begin_array();
    for (const ReplicaLog& replica : partition.replicas) {
      if (replica.state != ReplicaState::kAvailable) continue;
      json.begin_object().field("broker", replica.broker);
      json.field("last_epoch", replica.last_epoch == kNoLeaderEpoch ? std::nullopt : std::optional(replica.last_epoch));
      json.field("end_offset", replica.end).end_object();
    }
    json.end_array().end_object();
  }
  command::print_json_line(json.end_array().end_object());
}

// Restores the assignments, and the targets of running reassignments, also after an error or Ctrl-C.
Task<Result<void>> elect_best_replicas(ClientContext& context, ElectionPlan plan) {
  client::ClusterAdmin admin(context.cluster);
  WEIR_CO_TRY(const std::vector<client::Reassignment> running, co_await admin.reassignments(context.patience()));
  std::vector<client::Placement> partitions;
  std::vector<client::Placement> reordered;
  std::vector<client::Placement> original;
  for (const LeaderlessPartition& partition : plan) {
    partitions.push_back(placement_of(partition.key, admin::rank_replicas(partition)));
    if (partitions.back().replicas.front() == brokers_in_state(partition, ReplicaState::kAvailable).front()) continue;
    reordered.push_back(partitions.back());
    const auto moving = std::ranges::find_if(running, [&](const client::Reassignment& one) {
      return one.target.topic == partition.key.topic && one.target.partition == partition.key.index;
    });
    original.push_back(moving == running.end() ? placement_of(partition.key, partition.replicas) : moving->target);
  }
  Result<void> done = co_await admin.reassign(std::move(reordered), context.patience());
  if (done) done = co_await admin.elect_unclean_leaders(std::move(partitions), context.patience());
  const Result<void> restored = co_await admin.reassign(std::move(original), {context.patience().deadline, {}});
  if (done && !restored) co_return fail(restored.error().within("cannot restore the order of the replicas after the election"));
  co_return done;
}

Task<Result<ElectedLeaders>> await_leaders(ClientContext& context, ElectionPlan plan) {
  runtime::Executor& executor = context.env.executor;
  const MonoTime until = executor.now() + kNewLeaderWaitMax;
  ElectedLeaders leaders;
  for (;;) {
    WEIR_CO_TRY(const std::vector<client::TopicPtr> topics, co_await admin::read_topics(&context.cluster));
    for (const LeaderlessPartition& one : plan) {
      const client::Partition* const now = admin::find_partition(topics, one.key);
      if (now != nullptr && now->leader != kNoBroker) leaders.try_emplace(one.key, now->leader);
    }
    if (leaders.size() == plan.size() || executor.now() >= until) co_return leaders;
    WEIR_CO_CHECK(co_await sleep_until(executor, executor.now() + kElectionPollInterval, context.stop));
  }
}

Task<Result<ElectedLeaders>> execute_elections(ClientContext& context, ElectionPlan confirmed, std::vector<std::string> topics) {
  // A node may have returned or failed while the command waited for the confirmation.
  WEIR_CO_TRY(ElectionPlan current, co_await plan_elections(context, std::move(topics)));
  std::map<client::PartitionKey, const LeaderlessPartition*> shown;
  for (const LeaderlessPartition& one : confirmed) shown[one.key] = &one;
  std::erase_if(current, [&](const LeaderlessPartition& one) { return !shown.contains(one.key); });
  for (const LeaderlessPartition& one : current) {
    if (one == *shown.at(one.key)) continue;
    co_return fail(ErrorCode::kUnavailable,
                   fmt::format("the replicas of {} have changed; run the command again", partition_name(one.key)));
  }
  WEIR_CO_CHECK(co_await elect_best_replicas(context, std::move(current)));
  co_return co_await await_leaders(context, std::move(confirmed));
}

Task<Result<void>> elect_in_cluster(ClientContext& context, ClusterElectArgs args) {
  WEIR_CO_CHECK(co_await fetch_quorum(context, context.patience()));
  WEIR_CO_TRY(const ElectionPlan plan, co_await plan_elections(context, args.topics));
  if (!args.cluster.json && plan.empty()) fmt::print("nothing to do: no partition needs an election\n");
  if (!args.cluster.json && !plan.empty()) show_elections(plan);
  ElectionPlan electable = plan;
  std::erase_if(electable, [](const LeaderlessPartition& one) { return admin::best_replica(one) == nullptr; });
  ElectedLeaders elected;
  if (!electable.empty() && !args.dry_run) {
    const std::string question = fmt::format("Elect leaders for {} and accept the loss?", counted(electable.size(), "partition"));
    WEIR_CO_TRY(const bool is_wanted, command::confirm(question, args.yes));
    if (!is_wanted) co_return Result<void>();
    WEIR_CO_TRY(elected, co_await execute_elections(context, std::move(electable), args.topics));
    if (!args.cluster.json) fmt::print("elected leaders for {}\n", counted(elected.size(), "partition"));
  }
  if (args.cluster.json) print_elections_json(plan, elected);
  std::vector<std::string> left;
  for (const LeaderlessPartition& one : plan) {
    if (!elected.contains(one.key)) left.push_back(partition_name(one.key));
  }
  if (args.dry_run || left.empty()) co_return Result<void>();
  co_return fail(
      ErrorCode::kEligibleLeadersNotAvailable,
      fmt::format("{} still without a leader: {}\nstart the nodes that have their replicas, then run the command again",
                  counted(left.size(), "partition"), abbreviated_list(left)));
}

void declare_cluster_elect(OptionList& options, ClusterElectArgs& args) {
  options.cluster(args.cluster);
  options.texts("--topic", args.topics);
  options.flag("--yes", args.yes);
  options.flag("--dry-run", args.dry_run);
}

}  // namespace

extern constinit const Command kClusterElectCommand{"cluster elect", kClusterElectPage,
                                                    &with_cluster<declare_cluster_elect, elect_in_cluster, OnInterrupt::kStop>};

}  // namespace weir::cli
