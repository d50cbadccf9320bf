// weir cluster wait.
#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/cli/cluster/state.h"
#include "weir/cli/cluster_command.h"
#include "weir/codec/json_writer.h"
#include "weir/command/progress.h"

namespace weir::cli {
namespace {

constexpr std::string_view kClusterWaitPage = R"(weir cluster wait: wait until all replicas are in sync

usage: weir cluster wait [options]

Also waits until every voter in the controller quorum has caught up. Run it between the steps of a rolling restart.

  --timeout DURATION          maximum wait, such as 30s, 5m or 2h (default 10m)
  {connection options}
  --json                      print one JSON object

exit codes: 0 in sync, 1 timed out or the cluster is unreachable, 2 usage error

example
  systemctl restart weir && weir cluster wait
)";

constexpr Duration kSyncPollInterval = 500ms;
constexpr Duration kSyncCheckTimeout = 5s;

struct ClusterWaitArgs {
  ClusterArgs cluster;
  int64_t timeout_ms = 600'000;
};

// Returns the sync problems, or the reason why the state could not be fetched. Errors: kClusterAuthorizationFailed.
Task<Result<std::string>> check_sync(ClientContext& context, MonoTime until) {
  const MonoTime soon = std::min(until, context.env.executor.now() + kSyncCheckTimeout);
  const auto state = co_await fetch_cluster_state(context, {Deadline::at(soon), context.stop});
  if (!state && state.error().code() == ErrorCode::kClusterAuthorizationFailed) co_return fail(state.error());
  if (!state) co_return state.error().message().empty() ? state.error().describe() : state.error().message();
  co_return sync_problems(*state);
}

Task<Result<void>> wait_for_cluster(ClientContext& context, ClusterWaitArgs args) {
  runtime::Executor& executor = context.env.executor;
  const MonoTime began = executor.now();
  const MonoTime until = began + std::chrono::milliseconds(args.timeout_ms);
  command::Progress progress;
  WEIR_CO_TRY(std::string missing, co_await check_sync(context, until));
  while (!missing.empty() && executor.now() < until) {
    progress.show_text("waiting: " + missing, executor.now());
    WEIR_CO_CHECK(co_await sleep_until(executor, std::min(until, executor.now() + kSyncPollInterval), context.stop));
    WEIR_CO_TRY(std::string now_missing, co_await check_sync(context, until));
    // Ignore a check that the timeout interrupted.
    if (now_missing.empty() || executor.now() < until) missing = std::move(now_missing);
  }
  progress.finish();
  const Duration took = executor.now() - began;
  if (args.cluster.json) {
    command::print_json_line(codec::JsonWriter()
                                 .begin_object()
                                 .field("in_sync", missing.empty())
                                 .field("waited_ms", took.count() / 1'000'000)
                                 .field("missing", missing)
                                 .end_object());
  }
  if (!missing.empty())
    co_return fail(ErrorCode::kDeadlineExceeded, fmt::format("still not in sync after {}: {}", duration_text(took), missing));
  if (!args.cluster.json) fmt::print("all replicas are in sync\n");
  co_return Result<void>();
}

void declare_cluster_wait(OptionList& options, ClusterWaitArgs& args) {
  options.cluster(args.cluster);
  options.duration("--timeout", args.timeout_ms);
}

}  // namespace

extern constinit const Command kClusterWaitCommand{"cluster wait", kClusterWaitPage,
                                                   &with_cluster<declare_cluster_wait, wait_for_cluster>};

}  // namespace weir::cli
