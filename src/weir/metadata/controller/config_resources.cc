#include "weir/metadata/controller/config_resources.h"

#include <fmt/format.h>

#include "weir/base/name_pattern.h"
#include "weir/base/text.h"
#include "weir/metadata/client_metrics.h"
#include "weir/metadata/controller/topic_names.h"
#include "weir/metadata/dead_letter_config.h"
#include "weir/metadata/dynamic_options.h"
#include "weir/metadata/metadata_version.h"

namespace weir::metadata {
namespace {

constexpr int64_t kMetricsIntervalMinMs = 100;
constexpr int64_t kMetricsIntervalMaxMs = 3'600'000;

std::optional<ConfigScope> scope_of(ConfigResourceType type) {
  switch (type) {
    case ConfigResourceType::kTopic: return ConfigScope::kTopic;
    case ConfigResourceType::kBroker: return ConfigScope::kBroker;
    case ConfigResourceType::kGroup: return ConfigScope::kGroup;
    case ConfigResourceType::kClientMetrics: return ConfigScope::kClientMetrics;
    case ConfigResourceType::kBrokerLogger: return std::nullopt;
  }
  return std::nullopt;
}

std::string_view word_for(ConfigResourceType type) {
  switch (type) {
    case ConfigResourceType::kTopic: return "topic";
    case ConfigResourceType::kBroker: return "broker";
    case ConfigResourceType::kGroup: return "group";
    default: return "client metrics";
  }
}

std::unexpected<Error> invalid_request(std::string message) { return fail(ErrorCode::kInvalidRequest, std::move(message)); }

Result<void> check_topic_resource(const ControllerContext& context, const std::string& name) {
  if (name.empty()) return invalid_request("default configurations are not supported for topics; specify a topic name");
  WEIR_CHECK(check_topic_name(name));
  if (context.image.topic(std::string_view(name)) == nullptr) {
    return fail(ErrorCode::kUnknownTopicOrPartition, fmt::format("topic \"{}\" does not exist", name));
  }
  return {};
}

Result<void> check_broker_resource(const ControllerContext& context, const std::string& name) {
  if (name.empty()) return {};  // the default of all brokers
  const std::optional<int32_t> id = parse_integer<int32_t>(name, {.min = 0});
  if (!id) return invalid_request(fmt::format("invalid broker ID \"{}\"", name));
  if (context.image.broker(BrokerId(*id)) == nullptr && !context.image.controllers.contains(BrokerId(*id))) {
    return invalid_request(fmt::format("node {} is not registered", *id));
  }
  return {};
}

// Kafka's error codes differ by resource type.
ErrorCode code_of_unknown_key(const ConfigResource& resource) {
  return resource.type == ConfigResourceType::kClientMetrics ? ErrorCode::kInvalidRequest : ErrorCode::kInvalidConfig;
}
ErrorCode code_of_bad_value(const ConfigResource& resource) {
  return resource.type == ConfigResourceType::kBroker ? ErrorCode::kInvalidRequest : ErrorCode::kInvalidConfig;
}

// "consumer.session.timeout.ms" of a group lies between the broker's "group.consumer.min.session.timeout.ms" and "...max...".
Result<void> check_group_bounds(const ControllerContext& context, const std::string& key, const ConfigValue& value) {
  const size_t dot = key.find('.');
  if (dot == std::string::npos || !std::holds_alternative<int64_t>(value)) return {};
  for (const std::string_view bound : {"min", "max"}) {
    const std::string name = fmt::format("group.{}.{}.{}", key.substr(0, dot), bound, key.substr(dot + 1));
    if (find_option(ConfigScope::kBroker, name) == nullptr) continue;
    const int64_t limit = effective_broker_number(context.configs(), name);
    const int64_t number = std::get<int64_t>(value);
    if (bound == "min" ? number < limit : number > limit) {
      return fail(ErrorCode::kInvalidConfig,
                  fmt::format("{} = {} is {} {} = {}", key, number, bound == "min" ? "below" : "above", name, limit));
    }
  }
  return {};
}

}  // namespace

Result<ConfigResource> find_config_resource(const ControllerContext& context, int8_t type, const std::string& name) {
  const auto resource_type = static_cast<ConfigResourceType>(type);
  if (!scope_of(resource_type)) {
    return invalid_request(fmt::format("unsupported configuration resource type {}", type));
  }
  if (resource_type == ConfigResourceType::kTopic) WEIR_CHECK(check_topic_resource(context, name));
  if (resource_type == ConfigResourceType::kBroker) WEIR_CHECK(check_broker_resource(context, name));
  if (name.empty() && resource_type != ConfigResourceType::kBroker) {
    return invalid_request(fmt::format("the {} name must not be empty", word_for(resource_type)));
  }
  return ConfigResource{resource_type, name};
}

const ConfigOption* option_for(const ConfigResource& resource, const std::string& key) {
  const auto scope = scope_of(resource.type);
  return scope ? find_option(*scope, key) : nullptr;
}

Result<void> check_key_may_change(const ControllerContext& context, const ConfigResource& resource, const std::string& key) {
  if (resource.type != ConfigResourceType::kBroker) return {};
  WEIR_CHECK(check_dynamic_key(key, resource.name.empty()));
  if (key == kCordonedLogDirs && context.image.feature_level("metadata.version") < kLevelCordoned) {
    return fail(ErrorCode::kInvalidConfig, fmt::format("{} requires metadata.version 4.3-IV0; run weir cluster upgrade", key));
  }
  return {};
}

Result<void> check_new_value(const ControllerContext& context, const ConfigResource& resource, const std::string& key,
                             const std::string& value) {
  const ConfigOption* option = option_for(resource, key);
  if (option == nullptr) {
    if (resource.type == ConfigResourceType::kBroker) return {};  // judged by check_key_may_change()
    const std::string_view nearest = nearest_option(*scope_of(resource.type), key);
    return fail(code_of_unknown_key(resource),
                fmt::format("unknown {} option \"{}\"{}", word_for(resource.type), key,
                            nearest.empty() ? std::string() : fmt::format("; did you mean {}?", nearest)));
  }
  if (key == kDeadLetterTopicOption) return check_dead_letter_option(context.configs(), value);
  const Result<ConfigValue> parsed = parse_value(*option, value);
  if (!parsed) return fail(code_of_bad_value(resource), parsed.error().message());
  if (key == "unclean.leader.election.enable" && resource.type == ConfigResourceType::kBroker && !resource.name.empty() &&
      context.image.brokers.size() > 1) {
    return invalid_request(fmt::format("{} would apply only while node {} is the active controller; set it cluster-wide or on topics",
                                       key, resource.name));
  }
  if (key.starts_with("weir.balance.") && !resource.name.empty()) {
    return invalid_request(
        fmt::format("{} would apply only while node {} is the active controller; set it cluster-wide", key, resource.name));
  }
  if (key == "log.cleaner.threads" && std::get<int64_t>(*parsed) == 0)
    return invalid_request("invalid value 0 for log.cleaner.threads: a running cleaner cannot be stopped; use 1 or more");
  if (resource.type == ConfigResourceType::kGroup) return check_group_bounds(context, key, *parsed);
  if (resource.type == ConfigResourceType::kClientMetrics && key == "match") {
    if (is_name_pattern_too_large(value)) return fail(ErrorCode::kInvalidConfig, kNamePatternTooLarge);
    WEIR_CHECK(MetricsMatch::parse(value));
    return {};
  }
  if (resource.type == ConfigResourceType::kClientMetrics && key == "interval.ms") {
    const int64_t interval = std::get<int64_t>(*parsed);
    if (interval < kMetricsIntervalMinMs || interval > kMetricsIntervalMaxMs) {
      return invalid_request(
          fmt::format("invalid value {} for interval.ms: expected {} .. {}", interval, kMetricsIntervalMinMs, kMetricsIntervalMaxMs));
    }
  }
  return {};
}

Result<void> check_together(const ControllerContext& context, const ConfigResource& resource, const ConfigMap& values) {
  if (resource.type != ConfigResourceType::kTopic) return {};
  const TopicConfig config = effective_topic_config(context.configs(), values);
  if (config.min_compaction_lag_ms > config.max_compaction_lag_ms) {
    return fail(ErrorCode::kInvalidConfig, fmt::format("min.compaction.lag.ms ({}) must not exceed max.compaction.lag.ms ({})",
                                                       config.min_compaction_lag_ms, config.max_compaction_lag_ms));
  }
  return {};
}

}  // namespace weir::metadata
