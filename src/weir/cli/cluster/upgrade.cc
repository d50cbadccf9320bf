// weir cluster upgrade.
#include <fmt/format.h>

#include "weir/cli/cluster_command.h"
#include "weir/client/admin_brokers.h"
#include "weir/client/admin_cluster.h"
#include "weir/codec/json_writer.h"
#include "weir/command/confirm.h"
#include "weir/metadata/releases.h"

namespace weir::cli {
namespace {

constexpr std::string_view kClusterUpgradePage = R"(weir cluster upgrade: raise the feature versions to those of a Kafka release

usage: weir cluster upgrade [options]

Run it after the last node is upgraded. It changes nothing if a node does not support the release, and never lowers a
feature. It cannot be undone: software that does not support the release can no longer join or open the cluster.

  --release-version VERSION   4.3 or 4.4 (default)
  --dry-run                   show and check the changes without making them
  --yes                       do not ask for confirmation
  {connection options}
  --json                      print one JSON object

example
  weir cluster upgrade --release-version 4.4
)";

constexpr Duration kFeaturePollInterval = 50ms;
constexpr Duration kFeatureDelayMax = 10s;

struct ClusterUpgradeArgs {
  ClusterArgs cluster;
  std::string release{metadata::kLatestRelease};
  metadata::ReleaseFeatures features = {};
  bool yes = false;
  bool dry_run = false;
};

Task<Result<void>> request_upgrade(ClientContext& context, client::FeatureLevels raised, bool validate_only) {
  Result<void> done = co_await client::upgrade_features(context.cluster, std::move(raised), validate_only, context.patience());
  if (done || done.error().code() != ErrorCode::kInvalidUpdateVersion) co_return done;
  co_return fail(done.error().code(),
                 done.error().message() + "\nupgrade and start every node first; remove a lost one with weir cluster remove");
}

// Lets the next command rely on the new level at every reachable broker.
Task<void> await_feature(ClientContext& context, std::string name, int16_t level) {
  runtime::Executor& executor = context.env.executor;
  const client::Patience patience{Deadline::at(executor.now() + kFeatureDelayMax), context.stop};
  const std::vector<client::Broker> brokers = context.cluster.brokers();
  for (const client::Broker& broker : brokers) {
    const auto connection = co_await context.cluster.broker(broker.id, rpc::Lane::kQuick, patience);
    while (connection && executor.now() < patience.deadline.when) {
      const Result<int16_t> known = co_await client::finalized_level(*connection, name, patience);
      if (!known || *known >= level) break;
      (void)co_await sleep_until(executor, executor.now() + kFeaturePollInterval, context.stop);
    }
  }
}

Task<Result<void>> upgrade_cluster(ClientContext& context, ClusterUpgradeArgs args) {
  WEIR_CO_TRY(client::FeatureLevels current, co_await client::finalized_features(context.cluster, context.patience()));
  client::FeatureLevels raised;
  for (const auto& [name, level] : args.features) {
    if (current[std::string(name)] < level) raised.emplace(name, level);
  }
  if (!raised.empty()) WEIR_CO_CHECK(co_await request_upgrade(context, raised, true));
  if (!args.cluster.json) {
    if (raised.empty()) fmt::print("nothing to do: the cluster has the features of Kafka {}\n", args.release);
    for (const auto& [name, level] : raised) fmt::print("raise {} from {} to {}\n", name, current[name], level);
  }
  const bool changes = !raised.empty() && !args.dry_run;
  if (changes) {
    WEIR_CO_TRY(const bool is_wanted, command::confirm(fmt::format("Upgrade to {} permanently?", args.release), args.yes));
    if (!is_wanted) co_return Result<void>();
    WEIR_CO_CHECK(co_await request_upgrade(context, raised, false));
    co_await await_feature(context, raised.begin()->first, raised.begin()->second);
    if (!args.cluster.json) fmt::print("the cluster has the features of Kafka {}\n", args.release);
  }
  if (!args.cluster.json) co_return Result<void>();
  codec::JsonWriter json;
  json.begin_object().field("release_version", args.release).field("done", changes).key("features").begin_array();
  for (const auto& [name, level] : raised)
    json.begin_object().field("feature", name).field("from", current[name]).field("to", level).end_object();
  command::print_json_line(json.end_array().end_object());
  co_return Result<void>();
}

void declare_cluster_upgrade(OptionList& options, ClusterUpgradeArgs& args) {
  options.cluster(args.cluster);
  options.text("--release-version", args.release);
  options.flag("--yes", args.yes);
  options.flag("--dry-run", args.dry_run);
}

int start_cluster_upgrade(ClusterUpgradeArgs& args) {
  const auto features = metadata::features_of_release(args.release);
  if (!features) {
    command::report(features.error());
    return kUsage;
  }
  args.features = *features;
  return run_client(args, args.cluster, &upgrade_cluster);
}

}  // namespace

extern constinit const Command kClusterUpgradeCommand{"cluster upgrade", kClusterUpgradePage,
                                                      &command::action<declare_cluster_upgrade, start_cluster_upgrade>};

}  // namespace weir::cli
