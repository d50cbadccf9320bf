#include "weir/cli/tier/tier.h"

#include <algorithm>

#include "weir/base/amounts.h"
#include "weir/cli/any_command.h"
#include "weir/node/tier_store.h"
#include "weir/runtime/real/process.h"

namespace weir::cli {
namespace {

constexpr std::string_view kTierPage = R"(weir tier: check and repair tiered storage, or rebuild a cluster from it

usage: weir tier COMMAND [options]

  check URL                   find missing, corrupt and unused objects
  repair URL                  rebuild lost manifests from the segment objects
  restore URL                 format a node with the topics, groups, users, schemas and SQL objects of a lost cluster

URL is the value of weir.tier.url. The commands use only the object store, and need no running node.

examples
  weir tier check s3://history/weir --verify
  weir tier restore s3://history/weir --data-dir /var/lib/weir --dry-run
)";

Task<Result<int>> act_on_tier(runtime::Environment& env, const TierArgs& args, const node::NodeOptions& options,
                              const TierAction& action) {
  WEIR_CO_TRY(const std::unique_ptr<s3::ObjectStore> objects, co_await node::open_tier_store(env, options.static_config, {}));
  if (objects == nullptr) co_return fail(ErrorCode::kInvalidArgument, std::string("the URL is empty; ") + s3::kExpectedLocation);
  WEIR_CO_TRY(std::string cluster_id, co_await tier::find_cluster_id(*objects, args.cluster_id));
  tier::ClusterStore store(env, *objects, std::move(cluster_id));
  co_return co_await action(store, options);
}

Task<int> tier_exit_code(runtime::Environment& env, const TierArgs* args, const node::NodeOptions* options,
                         const TierAction* action) {
  const Result<int> code = co_await act_on_tier(env, *args, *options, *action);
  if (code) co_return *code;
  command::report(code.error());
  const ErrorCode cause = code.error().code();
  co_return cause == ErrorCode::kInvalidArgument || cause == ErrorCode::kInvalidConfig ? kUsage : kFailed;
}

}  // namespace

void declare_tier(OptionList& options, TierArgs& into) {
  options.text("url", into.url).required();
  options.text("--cluster-id", into.cluster_id);
  options.text("--endpoint", into.endpoint);
  options.text("--region", into.region);
  options.text("--config", into.config.file);
  options.texts("--override", into.config.overrides);
  options.flag("--json", into.is_json);
}

int run_tier_command(TierArgs args, const TierAction& action) {
  std::vector<std::string>& overrides = args.config.overrides;
  overrides.push_back("weir.tier.url=" + args.url);
  if (!args.endpoint.empty()) overrides.push_back("weir.tier.endpoint=" + args.endpoint);
  if (!args.region.empty()) overrides.push_back("weir.tier.region=" + args.region);
  const std::optional<node::Configuration> configuration = load_config(args.config);
  if (!configuration) return kUsage;
  runtime::RealProcess process({.log_level = LogLevel::kError});
  return process.run(&tier_exit_code, &std::as_const(args), &configuration->options, &action);
}

std::string tier_age_text(TimestampMs then, TimestampMs now) {
  if (then < 0) return "at an unknown time";
  if (then == now) return "just now";
  return duration_text(std::chrono::milliseconds(std::min<int64_t>(std::abs(now - then), Duration::max() / 1ms))) +
         (then < now ? " ago" : " in the future");
}

extern constinit const Command kTierCommand{"tier", kTierPage, nullptr};

}  // namespace weir::cli
