#include "weir/admin/mirrors.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/admin/mirror_messages.h"
#include "weir/base/amounts.h"
#include "weir/base/properties.h"
#include "weir/base/text.h"
#include "weir/runtime/wait_queue.h"

namespace weir::admin {
namespace {

constexpr Duration kMirrorPollInterval = 200ms;

template <typename Request>
client::Task<Result<std::string>> call_mirror_coordinator(client::Cluster& cluster, Request request, client::Patience patience) {
  for (int attempt = 0;; ++attempt) {
    WEIR_CO_TRY(const auto response, co_await cluster.call_any(request, patience));
    Result<std::string> outcome = mirror_outcome(response);
    if (outcome) co_return outcome;
    const ErrorCode code = outcome.error().code();
    // The response to an unknown resource type.
    if (code == ErrorCode::kInvalidRequest)
      co_return fail(ErrorCode::kUnsupportedFeature,
                     "this cluster does not support mirrors; all its nodes must run a current Weir");
    if (code != ErrorCode::kNotController && code != ErrorCode::kRequestTimedOut && code != ErrorCode::kInvalidUpdateVersion)
      co_return outcome;
    WEIR_CO_CHECK(co_await cluster.back_off(attempt, outcome.error(), patience));
  }
}

client::Task<Result<void>> send_mirror_command(client::Cluster& cluster, std::string name, std::string_view action,
                                               MirrorArguments arguments, client::Patience patience, bool validate_only = false) {
  auto request = mirror_command_request(kMirrorResource, std::move(name), action, arguments.encode(), validate_only);
  WEIR_CO_CHECK(co_await call_mirror_coordinator(cluster, std::move(request), patience));
  co_return Result<void>();
}

client::Task<Result<MirrorStatus>> describe_one_mirror(client::Cluster& cluster, std::string name, client::Patience patience) {
  WEIR_CO_TRY(std::vector<MirrorStatus> all, co_await describe_mirrors(cluster, name, patience));
  if (name.empty() || all.empty())
    co_return fail(ErrorCode::kResourceNotFound, fmt::format("mirror \"{}\" does not exist", name));
  co_return std::move(all.front());
}

// Polls until `pending` returns no reason to wait.
client::Task<Result<MirrorStatus>> poll_mirror(client::Cluster& cluster, std::string name,
                                               std::string (*pending)(const MirrorStatus&), client::Patience patience) {
  runtime::Executor& executor = cluster.environment().executor;
  for (;;) {
    WEIR_CO_TRY(MirrorStatus status, co_await describe_one_mirror(cluster, name, patience));
    std::string reason = pending(status);
    if (reason.empty()) co_return status;
    if (const std::string error = status.last_error(); !error.empty()) reason += ": " + error;
    const MonoTime next = executor.now() + kMirrorPollInterval;
    if (next + kMirrorPollInterval >= patience.deadline.when) co_return fail(ErrorCode::kDeadlineExceeded, reason);
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, next, patience.stop));
  }
}

std::string pending_comparison(const MirrorStatus& status) {
  for (const MirrorTopicStatus& topic : status.topics) {
    for (const MirrorPartitionStatus& one : topic.partitions) {
      if (topic.phase == MirrorPhase::kAttached && !one.is_ready && !one.is_failed)
        return fmt::format("{}-{} has not been compared with the source", topic.name, one.partition);
    }
  }
  return {};
}

std::string pending_promotion(const MirrorStatus& status) {
  for (const MirrorTopicStatus& topic : status.topics) {
    if (topic.phase == MirrorPhase::kStopping || (status.definition.is_promoted && topic.phase != MirrorPhase::kPromoted))
      return fmt::format("topic \"{}\" is not writable yet, and its promotion continues in the background", topic.name);
  }
  return {};
}

std::optional<int64_t> total_mirror_lag(const auto& parts) {
  int64_t total = 0;
  for (const auto& part : parts) {
    const std::optional<int64_t> lag = part.lag();
    if (!lag) return std::nullopt;
    total += *lag;
  }
  return total;
}

Result<SourceConfig> mirror_options_of(std::string_view prefix, bool (*is_option)(std::string_view), const std::string& path,
                                       std::string_view text, std::vector<std::string>& ignored) {
  const Result<std::vector<Property>> properties = parse_property_lines(text);
  if (!properties) return fail(ErrorCode::kInvalidArgument, fmt::format("{}:{}", path, properties.error().message()));
  SourceConfig config;
  for (const Property& property : *properties) {
    const std::string_view value = trim(property.value);
    const std::string name = property.key.starts_with(prefix) ? property.key : std::string(prefix) + property.key;
    if (!is_option(name.substr(prefix.size()))) {
      ignored.push_back(property.key);
    } else if (!has_literal_secret(property.key, value)) {
      config[name] = value;
    } else if (path.find_first_of(":}") != std::string::npos || path.starts_with("/dev/fd/") || path.starts_with("/proc/") ||
               path == "/dev/stdin") {
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("the brokers cannot read {} from {}; use a regular file without ':' or '}}' in its path",
                              property.key, path));
    } else {
      config[name] = fmt::format("${{file:{}:{}}}", path, property.key);
    }
  }
  return config;
}

}  // namespace

std::optional<int64_t> MirrorPartitionStatus::lag() const {
  if (local_end == kNoOffset || source_end == kNoOffset) return std::nullopt;
  const bool has_diverged = is_failed && common_end != kNoOffset;
  return std::max<int64_t>(0, source_end - (has_diverged ? common_end : local_end));
}

std::optional<int64_t> MirrorTopicStatus::lag() const { return total_mirror_lag(partitions); }
std::optional<int64_t> MirrorStatus::lag() const { return total_mirror_lag(topics); }

std::string MirrorStatus::last_error() const {
  if (!error.empty()) return error;
  for (const MirrorTopicStatus& topic : topics) {
    for (const MirrorPartitionStatus& one : topic.partitions) {
      if (!one.error.empty()) return fmt::format("{}-{}: {}", topic.name, one.partition, one.error);
    }
  }
  const auto skip = std::ranges::find_if(skipped, &MirrorSkip::is_error);
  if (skip == skipped.end() || definition.is_promoted) return {};
  return fmt::format("{} {} is not copied: {}", skip->kind, skip->name, skip->reason);
}

std::string_view MirrorStatus::state() const {
  if (std::ranges::count(topics, MirrorPhase::kAttached, &MirrorTopicStatus::phase) > 0) return "comparing";
  if (!pending_promotion(*this).empty()) return "promoting";
  if (definition.is_promoted) return "promoted";
  if (definition.is_paused) return "paused";
  if (!last_error().empty()) return "error";
  return synced_at == kNoTimestamp ? "starting" : "mirroring";
}

client::Task<Result<std::vector<MirrorStatus>>> describe_mirrors(client::Cluster& cluster, std::string name,
                                                                 client::Patience patience) {
  const Result<std::string> text =
      co_await call_mirror_coordinator(cluster, mirror_status_request(kMirrorResource, name), patience);
  if (text) co_return MirrorStatusList::decode(*text).mirrors;
  if (name.empty() && text.error().code() == ErrorCode::kUnsupportedFeature) co_return std::vector<MirrorStatus>();
  co_return fail(text.error());
}

Result<SourceConfig> source_config_of(const std::string& path, std::string_view text, std::vector<std::string>& ignored) {
  return mirror_options_of("", &is_source_option, path, text, ignored);
}

Result<SourceConfig> registry_config_of(const std::string& path, std::string_view text, std::vector<std::string>& ignored) {
  return mirror_options_of(kRegistryOptionPrefix, &is_registry_option, path, text, ignored);
}

client::Task<Result<void>> create_mirror(client::Cluster& cluster, MirrorDefinition definition, CreateMirrorOptions options,
                                         client::Patience patience) {
  definition.id = cluster.environment().random.uuid();  // identifies a retry
  return send_mirror_command(cluster, definition.name, "create", {.definition = definition, .create = options}, patience);
}

client::Task<Result<MirrorStatus>> wait_for_comparison(client::Cluster& cluster, std::string name, client::Patience patience) {
  return poll_mirror(cluster, std::move(name), &pending_comparison, patience);
}

client::Task<Result<void>> truncate_mirror(client::Cluster& cluster, std::string name, client::Patience patience) {
  return send_mirror_command(cluster, std::move(name), "truncate", {}, patience);
}

client::Task<Result<void>> pause_mirror(client::Cluster& cluster, std::string name, client::Patience patience) {
  return send_mirror_command(cluster, std::move(name), "pause", {}, patience);
}

client::Task<Result<void>> resume_mirror(client::Cluster& cluster, std::string name, client::Patience patience) {
  return send_mirror_command(cluster, std::move(name), "resume", {}, patience);
}

client::Task<Result<void>> delete_mirror(client::Cluster& cluster, std::string name, client::Patience patience) {
  return send_mirror_command(cluster, std::move(name), "delete", {}, patience);
}

// The client does the waiting, so that an interrupted command leaves no request behind.
client::Task<Result<MirrorStatus>> promote_mirror(client::Cluster& cluster, std::string name, PromoteOptions options,
                                                  client::Patience patience) {
  runtime::Executor& executor = cluster.environment().executor;
  const MonoTime limit = executor.now() + options.timeout;
  const MirrorArguments arguments{.topics = options.topics, .is_forced = options.is_forced};
  MirrorStatus before;
  for (std::string reason;;) {
    Result<void> done = co_await send_mirror_command(cluster, name, "promote", arguments, patience, true);
    if (done) {
      WEIR_CO_TRY(before, co_await describe_one_mirror(cluster, name, patience));
      done = co_await send_mirror_command(cluster, name, "promote", arguments, patience);
    }
    if (done) break;
    if (done.error().code() != ErrorCode::kOperationNotAttempted) co_return fail(done.error());
    if (executor.now() >= limit)
      co_return fail(done.error().within(fmt::format("nothing was promoted within {}", duration_text(options.timeout))));
    const bool is_new = std::exchange(reason, done.error().message()) != done.error().message();
    if (is_new && options.on_wait) options.on_wait(reason);
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + 2 * kMirrorPollInterval, patience.stop));
  }
  WEIR_CO_TRY(MirrorStatus after, co_await poll_mirror(cluster, name, &pending_promotion, patience));
  std::erase_if(before.topics, [&](const MirrorTopicStatus& topic) {
    const auto now = std::ranges::lower_bound(after.topics, topic.name, {}, &MirrorTopicStatus::name);
    return topic.phase == MirrorPhase::kPromoted || now == after.topics.end() || now->phase != MirrorPhase::kPromoted;
  });
  after.topics = std::move(before.topics);
  for (MirrorTopicStatus& topic : after.topics) topic.phase = MirrorPhase::kPromoted;
  co_return after;
}

}  // namespace weir::admin
