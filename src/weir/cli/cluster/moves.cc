#include "weir/cli/cluster/moves.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "weir/admin/partitions.h"
#include "weir/balance/throttle.h"
#include "weir/base/amounts.h"
#include "weir/cli/any_command.h"
#include "weir/cli/cluster/state.h"
#include "weir/client/reaction.h"
#include "weir/command/units.h"
#include "weir/runtime/wait_queue.h"

namespace weir::cli {

using command::ClientContext;

namespace {

constexpr uint64_t kThrottleRateMin = 1024;  // a smaller number is most likely meant in another unit
constexpr Duration kThrottleRetryMax = 30s;
constexpr Duration kMovesVisibleMax = 30s;
constexpr Duration kMovesPollInterval = 50ms;

// The wanted throttle of a broker or topic. The defaults remove it.
struct ThrottleSetting {
  client::Resource resource;
  uint64_t rate = 0;
  balance::ThrottledReplicas replicas = {};

  bool is_broker() const { return resource.type == client::ResourceType::kBroker; }
  std::string text() const { return fmt::format("{} {}", is_broker() ? "broker" : "topic", resource.name); }
};

client::Resource broker_config_resource(BrokerId id) { return {client::ResourceType::kBroker, fmt::to_string(id)}; }

// Returns true if the resource already has the setting; otherwise requests the changes.
Task<Result<bool>> request_setting(ClientContext& context, ThrottleSetting setting) {
  WEIR_CO_TRY(const auto config, co_await context.admin.describe_configs(setting.resource, context.patience()));
  std::vector<client::ConfigChange> changes = setting.is_broker() ? balance::broker_throttle_changes(config, setting.rate)
                                                                  : balance::topic_throttle_changes(config, setting.replicas);
  if (changes.empty()) co_return true;
  WEIR_CO_CHECK(co_await context.admin.alter_configs(setting.resource, std::move(changes), context.patience()));
  co_return false;
}

Error throttle_error(const ThrottleSetting& setting, const Error& cause) {
  if (cause.code() == ErrorCode::kCancelled) return cause;
  const bool is_denied =
      cause.code() == ErrorCode::kClusterAuthorizationFailed || cause.code() == ErrorCode::kTopicAuthorizationFailed;
  const std::string why =
      is_denied ? "access is denied; allow describe-configs and alter-configs on the cluster and its topics" : cause.describe();
  // With an authorization code, run_client would report the permission that the command needs without a throttle.
  return Error(is_denied ? ErrorCode::kInvalidRequest : cause.code(),
               fmt::format("cannot change the replication throttle of {}: {}", setting.text(), why));
}

// Returns when DescribeConfigs shows every setting, because brokers learn of a change after the controller has confirmed it.
// Skips deleted topics and unreachable brokers.
Task<Result<void>> apply_settings(ClientContext& context, std::vector<ThrottleSetting> settings) {
  runtime::Executor& executor = context.env.executor;
  MonoTime latest = kFarFuture;
  for (;;) {
    const bool is_last = executor.now() >= latest;
    std::vector<ThrottleSetting> pending;
    for (ThrottleSetting& setting : settings) {
      const Result<bool> is_set = co_await request_setting(context, setting);
      const Error cause = is_set ? Error(ErrorCode::kDeadlineExceeded, "the change is not visible") : is_set.error();
      if (is_set.value_or(false) || cause.code() == ErrorCode::kUnknownTopicOrPartition) continue;
      const bool is_unreachable = client::is_transport_failure(cause.code()) || cause.code() == ErrorCode::kUnreachable ||
                                  cause.code() == ErrorCode::kBrokerNotAvailable;
      if (!is_set && setting.is_broker() && is_unreachable) {
        report_warning(fmt::format("{} is not reachable, so its replication throttle is unchanged", setting.text()));
        continue;
      }
      if (is_last || client::reaction_to(cause.code()) == client::Reaction::kFail) co_return fail(throttle_error(setting, cause));
      pending.push_back(std::move(setting));
    }
    if (pending.empty()) co_return Result<void>();
    settings = std::move(pending);
    if (latest == kFarFuture) latest = executor.now() + kThrottleRetryMax;
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kMovesPollInterval, context.stop));
  }
}

// Gives the brokers and topics of `scope` the `rate`, or removes their throttle if it is 0.
Task<Result<void>> apply_throttle(ClientContext& context, balance::ThrottleScope scope, uint64_t rate) {
  std::vector<ThrottleSetting> brokers;
  brokers.reserve(scope.brokers.size());
  for (const BrokerId id : scope.brokers) brokers.push_back({.resource = broker_config_resource(id), .rate = rate});
  std::vector<ThrottleSetting> topics;
  topics.reserve(scope.topics.size());
  for (auto& [name, replicas] : scope.topics) {
    topics.push_back({.resource = {client::ResourceType::kTopic, name}});
    if (rate > 0) topics.back().replicas = std::move(replicas);
  }
  WEIR_CO_CHECK(co_await apply_settings(context, rate > 0 ? brokers : topics));
  co_return co_await apply_settings(context, rate > 0 ? topics : brokers);
}

// Removing a throttle reads these configurations too, so none may be set without that permission.
Task<Result<void>> check_topics_readable(ClientContext& context, balance::ThrottleScope scope) {
  for (const auto& [name, replicas] : scope.topics) {
    const ThrottleSetting topic{.resource = {client::ResourceType::kTopic, name}};
    const auto config = co_await context.admin.describe_configs(topic.resource, context.patience());
    if (!config && client::reaction_to(config.error().code()) == client::Reaction::kFail)
      co_return fail(throttle_error(topic, config.error()));
  }
  co_return Result<void>();
}

// Whether `topics`, sorted by name, have all replicas of `target`, or lack its partition.
bool has_target_replicas(const std::vector<client::TopicPtr>& topics, const client::Placement& target) {
  const client::Partition* const partition = admin::find_partition(topics, {target.topic, target.partition});
  return partition == nullptr ||
         std::ranges::all_of(target.replicas, [&](BrokerId id) { return std::ranges::count(partition->replicas, id) > 0; });
}

// A broker lists reassignments from its own metadata, so until that has the new ones, they would seem to be complete. The wait is
// limited because someone can cancel them.
Task<Result<void>> wait_until_started(ClientContext& context, std::vector<client::Placement> planned) {
  runtime::Executor& executor = context.env.executor;
  const MonoTime latest = executor.now() + kMovesVisibleMax;
  for (;;) {
    WEIR_CO_TRY(const std::vector<client::TopicPtr> topics, co_await context.cluster.all_topics(context.patience()));
    std::erase_if(planned, [&](const client::Placement& target) { return has_target_replicas(topics, target); });
    if (planned.empty() || executor.now() >= latest) co_return Result<void>();
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kMovesPollInterval, context.stop));
  }
}

Task<Result<void>> reassign_and_wait(ClientContext& context, std::vector<client::Placement> planned) {
  client::ClusterAdmin admin(context.cluster);
  WEIR_CO_CHECK(co_await admin.reassign(planned, context.patience()));
  WEIR_CO_CHECK(co_await wait_until_started(context, std::move(planned)));
  co_return co_await wait_for_reassignments(context);
}

}  // namespace

void declare_throttle(OptionList& options, uint64_t& rate) {
  options.parsed("--throttle", [&rate](const std::string& text) -> Result<void> {
    WEIR_TRY(rate, command::parse_byte_count(text));
    if (rate >= kThrottleRateMin) return {};
    return fail(
        ErrorCode::kInvalidArgument,
        fmt::format("--throttle {} is below the minimum of {} bytes per second; use a rate like 50m", text, kThrottleRateMin));
  });
}

Task<Result<Moves>> fetch_unfinished_moves(ClientContext& context, uint64_t rate) {
  Moves moves;
  moves.rate = rate;
  WEIR_CO_CHECK(co_await context.cluster.refresh({}, context.patience()));
  const std::vector<client::Broker> brokers = context.cluster.brokers();
  for (const client::Broker& broker : brokers) {
    const auto config = co_await context.admin.describe_configs(broker_config_resource(broker.id),
                                                                context.cluster.one_attempt(context.patience()));
    if (config && balance::has_saved_rate(*config)) moves.has_earlier_throttle = true;
  }
  client::ClusterAdmin admin(context.cluster);
  WEIR_CO_TRY(moves.running, co_await admin.reassignments(context.patience()));
  co_return moves;
}

void show_throttle_plan(const Moves& moves) {
  if (moves.takes_over_running()) fmt::print("wait for {} in progress\n", counted(moves.running.size(), "reassignment"));
  if (moves.rate > 0 && !balance::throttle_scope(moves.current, moves.running, moves.planned).topics.empty())
    fmt::print("throttle replication to {}/s per broker\n", bytes_text(static_cast<double>(moves.rate)));
  else if (moves.has_earlier_throttle)
    fmt::print("remove the replication throttle of an earlier run\n");
}

Task<Result<void>> remove_earlier_throttle(ClientContext& context) {
  balance::ThrottleScope everything;
  WEIR_CO_TRY(const std::vector<client::TopicPtr> topics, co_await context.cluster.all_topics(context.patience()));
  for (const client::TopicPtr& topic : topics) everything.topics.try_emplace(topic->name);
  for (const client::Broker& broker : context.cluster.brokers()) everything.brokers.insert(broker.id);
  co_return co_await apply_throttle(context, std::move(everything), 0);
}

Task<Result<void>> run_moves(ClientContext& context, Moves moves) {
  command::flush_output();
  if (moves.rate == 0) {
    if (moves.has_earlier_throttle) WEIR_CO_CHECK(co_await remove_earlier_throttle(context));
    co_return co_await reassign_and_wait(context, std::move(moves.planned));
  }
  balance::ThrottleScope scope = balance::throttle_scope(moves.current, moves.running, moves.planned);
  std::erase_if(scope.brokers, [&](BrokerId id) {  // fenced brokers cannot describe their configuration
    return std::ranges::count(context.cluster.brokers(), id, &client::Broker::id) == 0;
  });
  WEIR_CO_CHECK(co_await check_topics_readable(context, scope));
  // Ctrl-C must not abandon a configuration change, which could then take effect after the removal.
  ClientContext uninterrupted = context;
  uninterrupted.stop = {};
  Result<void> moved = co_await apply_throttle(uninterrupted, scope, moves.rate);
  if (moved && context.stop.stop_requested()) moved = fail(ErrorCode::kCancelled);
  const bool has_started = moved.has_value();
  if (has_started) moved = co_await reassign_and_wait(context, std::move(moves.planned));

  Result<void> removed;
  if (moves.has_earlier_throttle)
    removed = co_await remove_earlier_throttle(uninterrupted);
  else
    removed = co_await apply_throttle(uninterrupted, std::move(scope), 0);
  if (!removed) {
    const Error error = removed.error().with_message(removed.error().message() +
                                                     "\nthe throttle may still be set; the next run of this command removes it");
    if (moved) co_return fail(error);
    command::report(error);
  } else if (!moved && has_started) {
    report_warning("the throttle was removed and the started reassignments continue; run the command again to limit them");
  }
  co_return moved;
}

}  // namespace weir::cli
