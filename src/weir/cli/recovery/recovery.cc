// weir recovery, weir recovery status and weir recovery finish.
#include <fmt/format.h>

#include "weir/admin/recoveries.h"
#include "weir/client/recoveries.h"
#include "weir/command/client_command.h"
#include "weir/command/command.h"
#include "weir/command/text_width.h"

namespace weir::cli {
namespace {

using command::ClientContext;
using command::ClusterArgs;
using runtime::Task;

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

  {connection options}
  --json                      print one JSON object

example
  weir recovery finish
)";

struct RecoveryArgs {
  ClusterArgs cluster;
};

void print_recovery(const Recovery& recovery, bool is_json) {
  if (is_json) return fmt::print("{}\n", admin::recovery_json(recovery));
  for (const std::string& line : admin::recovery_lines(recovery)) fmt::print("{}\n", command::printable(line));
}

Task<Result<void>> show_recoveries(ClientContext& context, RecoveryArgs args) {
  WEIR_CO_TRY(const Recoveries all, co_await client::read_recoveries(context.cluster, context.patience()));
  if (all.empty() && !args.cluster.json) fmt::print("this cluster has had no recovery\n");
  for (const Recovery& recovery : all) print_recovery(recovery, args.cluster.json);
  co_return Result<void>();
}

Task<Result<void>> finish_recovery(ClientContext& context, RecoveryArgs args) {
  WEIR_CO_TRY(Recoveries all, co_await client::read_recoveries(context.cluster, context.patience()));
  if (all.empty()) co_return fail(ErrorCode::kResourceNotFound, "this cluster has had no recovery, or has not recorded it yet");
  if (all.back().is_drill)
    co_return fail(ErrorCode::kPolicyViolation, "a drill cannot be finished; restore again without --read-only");
  TextMap entries;
  for (Recovery& recovery : all) {
    if (std::exchange(recovery.is_open, false)) entries.merge(recovery_header_entry(recovery));
  }
  if (!entries.empty()) WEIR_CO_CHECK(co_await client::store_recovery_entries(context.cluster, entries, context.patience()));
  print_recovery(all.back(), args.cluster.json);
  co_return Result<void>();
}

template <auto kRun>
std::function<int()> declare_recovery_command(command::OptionList& options) {
  const auto args = std::make_shared<RecoveryArgs>();
  options.cluster(args->cluster);
  return [args] { return command::run_client(*args, args->cluster, kRun); };
}

}  // namespace

extern constinit const command::Command kRecoveryCommand{"recovery", kRecoveryPage, nullptr};
extern constinit const command::Command kRecoveryStatusCommand{"recovery status", kRecoveryStatusPage,
                                                               &declare_recovery_command<&show_recoveries>};
extern constinit const command::Command kRecoveryFinishCommand{"recovery finish", kRecoveryFinishPage,
                                                               &declare_recovery_command<&finish_recovery>};

}  // namespace weir::cli
