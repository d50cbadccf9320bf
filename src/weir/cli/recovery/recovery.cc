// weir recovery, weir recovery status and weir recovery finish.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/admin/recoveries.h"
#include "weir/cli/cluster_command.h"
#include "weir/client/recoveries.h"

namespace weir::cli {
namespace {

constexpr std::string_view kRecoveryPage = R"(weir recovery: see what a promotion or a restore has lost, and complete it

usage: weir recovery COMMAND [options]

  status                      list what may be lost or repeated
  finish                      declare that the original cluster is gone
  begin --data-dir DIR        declare that a data directory is a snapshot, before its first start

example
  weir recovery status
)";

constexpr std::string_view kRecoveryStatusPage = R"(weir recovery status: list what may be lost or repeated

usage: weir recovery status [options]

Shows each recovery of the cluster, oldest first. A SQL object appears once it has started after the recovery.

  {connection options}
  --json                      print one JSON object per recovery, with each partition

example
  weir recovery status
)";

constexpr std::string_view kRecoveryFinishPage = R"(weir recovery finish: declare that the original cluster is gone

usage: weir recovery finish [options]

After a restore or a snapshot, sinks do not take over a target that the original has written since. This command allows it.
A snapshot also starts its SQL objects and its uploads. Make sure first that the original cannot run again.

  --discard-tiered            for a snapshot with tiered topics: delete what the original has uploaded after the snapshot
  {connection options}
  --json                      print one JSON object

example
  weir recovery finish
)";

struct RecoveryArgs {
  ClusterArgs cluster;
  bool discards_tiered = false;
};

void print_recovery(const Recovery& recovery, bool is_json) {
  if (is_json) return fmt::print("{}\n", admin::recovery_json(recovery));
  for (const std::string& line : admin::recovery_lines(recovery)) fmt::print("{}\n", printable(line));
}

Task<Result<void>> show_recoveries(ClientContext& context, ClusterArgs args) {
  WEIR_CO_TRY(const Recoveries all, co_await client::read_recoveries(context.cluster, context.patience()));
  if (all.empty() && !args.json) fmt::print("this cluster has had no recovery\n");
  for (const Recovery& recovery : all) print_recovery(recovery, args.json);
  co_return Result<void>();
}

// The uploads of a finished snapshot replace the later records in the bucket, which can be their only copy.
Task<Result<void>> check_no_tiered_topic(ClientContext& context, const Recovery* snapshot) {
  for (const TopicFork& topic : snapshot->topics) {
    const auto options = co_await context.admin.describe_configs({client::ResourceType::kTopic, topic.name}, context.patience());
    if (!options && options.error().code() == ErrorCode::kUnknownTopicOrPartition) continue;
    WEIR_CO_CHECK(options);
    const auto tiering = std::ranges::find(*options, "remote.storage.enable", &client::ConfigEntry::name);
    if (tiering == options->end() || tiering->value != "true") continue;
    co_return fail(ErrorCode::kPolicyViolation,
                   fmt::format("topic \"{}\" is tiered, so the bucket may have records from after the snapshot\n"
                               "to keep them, use weir tier restore instead; to delete them, add --discard-tiered",
                               topic.name));
  }
  co_return Result<void>();
}

Task<Result<void>> finish_recovery(ClientContext& context, RecoveryArgs args) {
  WEIR_CO_TRY(Recoveries all, co_await client::read_recoveries(context.cluster, context.patience()));
  if (all.empty()) co_return fail(ErrorCode::kResourceNotFound, "this cluster has had no recovery, or has not recorded it yet");
  if (all.back().is_drill)
    co_return fail(ErrorCode::kPolicyViolation, "a drill cannot be finished; restore again without --read-only");
  if (all.back().is_open && all.back().kind == RecoveryKind::kSnapshot && !args.discards_tiered)
    WEIR_CO_CHECK(co_await check_no_tiered_topic(context, &all.back()));
  TextMap entries;
  for (Recovery& recovery : all) {
    if (std::exchange(recovery.is_open, false)) entries.merge(recovery_header_entry(recovery));
  }
  if (!entries.empty()) WEIR_CO_CHECK(co_await client::store_recovery_entries(context.cluster, entries, context.patience()));
  print_recovery(all.back(), args.cluster.json);
  co_return Result<void>();
}

void declare_recovery_finish(OptionList& options, RecoveryArgs& args) {
  options.cluster(args.cluster);
  options.flag("--discard-tiered", args.discards_tiered);
}

}  // namespace

extern constinit const Command kRecoveryCommand{"recovery", kRecoveryPage, nullptr};
extern constinit const Command kRecoveryStatusCommand{"recovery status", kRecoveryStatusPage,
                                                      &with_cluster<declare_connection, show_recoveries>};
extern constinit const Command kRecoveryFinishCommand{"recovery finish", kRecoveryFinishPage,
                                                      &with_cluster<declare_recovery_finish, finish_recovery>};

}  // namespace weir::cli
