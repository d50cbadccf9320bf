// weir cluster recover.
#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/amounts.h"
#include "weir/base/internal_topics.h"
#include "weir/base/parse_prefix.h"
#include "weir/base/text.h"
#include "weir/cli/any_command.h"
#include "weir/cli/load_config.h"
#include "weir/codec/json_writer.h"
#include "weir/command/confirm.h"
#include "weir/node/recover.h"
#include "weir/runtime/real/process.h"

namespace weir::cli {

using node::RecoveryPlan;

namespace {

constexpr std::string_view kClusterRecoverPage = R"(weir cluster recover: rebuild a cluster from one surviving node

usage: weir cluster recover [server.properties] [options]

Use this command only when the majority of the controller quorum is lost permanently. Stop the surviving node, then run
the command on its machine. It lists what may be lost, makes the node the only voter, and removes the lost nodes and
their replicas. This cannot be undone.

  --lost ID,...               the nodes that are lost (default: all other voters)
  --dry-run                   only print what may be lost
  --yes                       do not ask for confirmation
  --data-dir DIR              the node's data directory
  --override KEY=VALUE        set one property, as for weir serve; repeatable
  --json                      print one JSON object

exit codes: 0 recovered or nothing to do, 1 failed and nothing was changed, 2 usage error

example
  weir cluster recover --data-dir /var/lib/weir --dry-run
)";

constexpr size_t kRecoverLineWidth = 110;

struct ClusterRecoverArgs {
  ConfigArgs config;
  std::set<BrokerId> lost;
  bool is_dry_run = false;
  bool yes = false;
  bool is_json = false;
};

Result<void> parse_lost_nodes(std::string_view text, std::set<BrokerId>& into) {
  for (size_t at = 0; at <= text.size();) {
    const size_t end = std::min(text.find(',', at), text.size());
    const auto id = parse_integer<int32_t>(text.substr(at, end - at), {.min = 0});
    if (!id) {
      return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is not a list of node IDs; write it like 2,3", text));
    }
    into.insert(BrokerId(*id));
    at = end + 1;
  }
  return {};
}

// Prints every name: after the recovery, nothing else records which partitions were affected.
void print_affected_partitions(const std::vector<std::string>& names, std::string_view consequence) {
  if (names.empty()) return;
  fmt::print("  {} {}:\n", counted(names.size(), "partition"), consequence);
  std::string line;
  for (const std::string& name : names) {
    if (!line.empty() && line.size() + name.size() > kRecoverLineWidth) fmt::print("   {}\n", std::exchange(line, {}));
    line += " " + name;
  }
  fmt::print("   {}\n", line);
}

bool affects_topic(const RecoveryPlan& plan, std::string_view topic) {
  const auto is_of_topic = [&](std::string_view name) { return name.substr(0, name.rfind('-')) == topic; };
  return std::ranges::any_of(plan.metadata.out_of_sync, is_of_topic) || std::ranges::any_of(plan.metadata.empty, is_of_topic);
}

void print_recovery_plan(const RecoveryPlan& plan, TimestampMs now) {
  fmt::print("cluster {}: node {} becomes the only voter\n", plan.cluster_id, plan.survivor.id);
  if (!plan.lost.empty()) fmt::print("lost nodes, removed with their replicas: {}\n", fmt::join(plan.lost, ", "));
  if (!plan.kept.empty()) fmt::print("nodes that keep their replicas: {}\n", fmt::join(plan.kept, ", "));
  const auto age = std::chrono::milliseconds(std::max<int64_t>(0, now - plan.metadata_timestamp));
  fmt::print(
      "\nwhat may be lost\n  metadata changes (topics, configurations, users, ACLs) after the last one on this node, {} ago\n",
      duration_text(age));
  if (plan.metadata.in_sync > 0) {
    fmt::print("  {} with an in-sync replica: records written with acks=0 or 1, or after this node lost contact\n",
               counted(plan.metadata.in_sync, "partition"));
  }
  print_affected_partitions(plan.metadata.out_of_sync, "with only an out-of-sync replica: the latest records");
  print_affected_partitions(plan.metadata.empty, "without a replica: all records; offsets restart at 0");
  if (!plan.kept.empty())
    fmt::print(
        "  records on a kept node that the replica chosen as leader lacks; copy the data directories of those nodes first\n");
  if (affects_topic(plan, kOffsetsTopic)) fmt::print("  committed offsets of consumer groups\n");
  if (affects_topic(plan, kTransactionsTopic))
    fmt::print("  the state of transactions; check with weir txn diagnose afterward\n");
  fmt::print("  views, sinks and alerts whose state has no replica here; check with SHOW JOBS afterward\n\n");
}

void print_recovery_json(const RecoveryPlan& plan, bool is_recovered) {
  codec::JsonWriter json;
  json.begin_object().field("cluster", plan.cluster_id).field("node", plan.survivor.id);
  json.field("needed", plan.is_needed).field("recovered", is_recovered);
  json.key("lost").array(plan.lost).key("kept").array(plan.kept);
  json.field("metadata_offset", plan.metadata_end).field("metadata_timestamp_ms", plan.metadata_timestamp);
  json.field("in_sync", plan.metadata.in_sync).key("out_of_sync").array(plan.metadata.out_of_sync);
  command::print_json_line(json.key("empty").array(plan.metadata.empty).end_object());
}

void print_recovery_steps(const RecoveryPlan& plan) {
  fmt::print("recovered; next steps\n  start node {} as usual\n", plan.survivor.id);
  if (!plan.kept.empty()) {
    fmt::print("  on each of the nodes {}: stop it, delete {} in its first log directory, and start it with --join\n",
               fmt::join(plan.kept, ", "), kMetadataLogName);
  }
  fmt::print("  join new nodes, then run weir cluster balance to restore the replication factor\n");
}

// An explicit replication factor is not reduced to the number of brokers.
void warn_of_replication_factors(const RecoveryPlan& plan, const metadata::StaticConfig& config) {
  for (const auto& [name, value] : config) {
    const auto factor = parse_prefix<size_t>(value);
    if (!name.ends_with(".replication.factor") || factor <= plan.metadata.image.brokers.size()) continue;
    report_warning(
        fmt::format("{} is {}, so topics that use it cannot be created yet; join more nodes or lower it", name, factor));
  }
}

Task<Result<void>> recover_cluster(runtime::Environment& env, const ClusterRecoverArgs* args, const node::NodeOptions* options) {
  WEIR_CO_TRY(const RecoveryPlan plan, co_await node::plan_recovery(env, options->logs.dirs, args->lost));
  bool is_wanted = false;
  if (plan.is_needed) {
    if (!options->quorum.wants_vote) {
      co_return fail(ErrorCode::kInvalidArgument,
                     "a node with process.roles=broker cannot become the voter; set process.roles=broker,controller first");
    }
    if (!args->is_json) print_recovery_plan(plan, env.clock.wall_ms());
    warn_of_replication_factors(plan, options->static_config);
    if (!args->is_dry_run) {
      WEIR_CO_TRY(is_wanted, command::confirm("Recover the cluster from this node? This cannot be undone.", args->yes));
    }
    if (is_wanted) WEIR_CO_CHECK(co_await node::apply_recovery(env, &plan));
  }
  if (args->is_json) {
    print_recovery_json(plan, is_wanted);
  } else if (is_wanted) {
    print_recovery_steps(plan);
  } else if (plan.is_needed) {
    fmt::print("nothing was changed\n");
  } else {
    fmt::print("node {} is already the only voter and needs no recovery; start it as usual\n", plan.survivor.id);
  }
  co_return Result<void>();
}

Task<int> run_cluster_recover(runtime::Environment& env, const ClusterRecoverArgs* args, const node::NodeOptions* options) {
  const Result<void> done = co_await recover_cluster(env, args, options);
  if (done) co_return kDone;
  command::report(done.error());
  co_return done.error().code() == ErrorCode::kInvalidArgument ? kUsage : kFailed;
}

void declare_cluster_recover(OptionList& options, ClusterRecoverArgs& args) {
  declare_config(options, args.config);
  options.parsed("--lost", [&args](const std::string& text) { return parse_lost_nodes(text, args.lost); });
  options.flag("--dry-run", args.is_dry_run);
  options.flag("--yes", args.yes);
  options.flag("--json", args.is_json);
}

int start_cluster_recover(const ClusterRecoverArgs& args) {
  const std::optional<node::Configuration> configuration = load_config(args.config);
  if (!configuration) return kUsage;
  runtime::RealProcess process({.log_level = LogLevel::kError});
  return process.run(&run_cluster_recover, &args, &configuration->options);
}

}  // namespace

extern constinit const Command kClusterRecoverCommand{"cluster recover", kClusterRecoverPage,
                                                      &command::action<declare_cluster_recover, start_cluster_recover>};

}  // namespace weir::cli
