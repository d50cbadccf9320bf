#include "weir/metadata/controller/config_checks.h"

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/base/weir_topics.h"

namespace weir::metadata {
namespace {

constexpr int64_t kSameAsTotalRetention = -2;

bool enables_tiering(const ConfigContext& context, const ConfigMap& overrides) {
  return overrides.contains("remote.storage.enable") && effective_topic_number(context, overrides, "remote.storage.enable") != 0;
}

Result<void> check_local_retention(const ConfigContext& context, const ConfigMap& overrides, std::string_view name,
                                   int64_t total) {
  const int64_t local = effective_topic_number(context, overrides, name);
  if (local == kSameAsTotalRetention || local == total || (local < 0 && total < 0)) return {};
  const std::string_view total_name = name.substr(name.find('.') + 1);
  if (total >= 0 && (local < 0 || local > total))
    return fail(ErrorCode::kInvalidConfig, fmt::format("{} ({}) must not exceed {} ({})", name,
                                                       local < 0 ? "unlimited" : std::to_string(local), total_name, total));
  if (effective_topic_number(context, overrides, "remote.log.copy.disable") == 0) return {};
  return fail(ErrorCode::kInvalidConfig, fmt::format("with remote.log.copy.disable=true, {} ({}) must be -2 or equal to {} ({})",
                                                     name, local, total_name, total));
}

// `unit` is "ms" or "bytes".
Result<void> check_copy_lag(const ConfigContext& context, const ConfigMap& overrides, std::string_view unit, int64_t total) {
  const int64_t lag = effective_topic_number(context, overrides, fmt::format("remote.copy.lag.{}", unit));
  int64_t local = effective_topic_number(context, overrides, fmt::format("local.retention.{}", unit));
  if (local == kSameAsTotalRetention) local = total;
  if (local < 0 || lag <= local) return {};
  return fail(ErrorCode::kInvalidConfig,
              fmt::format("remote.copy.lag.{0} ({1}) must not exceed local.retention.{0} ({2})", unit, lag, local));
}

Result<void> check_tiered_topic(const ConfigContext& context, std::string_view topic, const ConfigMap& overrides) {
  const auto url = context.fixed.find("weir.tier.url");
  if (url == context.fixed.end() || trim(url->second).empty())
    return fail(ErrorCode::kInvalidConfig,
                "remote.storage.enable=true requires tiered storage; set weir.tier.url on all brokers and controllers");
  if (!topic_rules(topic).can_be_tiered)
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("remote.storage.enable=true is not supported for the internal topic {}", topic));
  const TopicConfig config = effective_topic_config(context, overrides);
  if (config.cleanup_compact)
    return fail(ErrorCode::kInvalidConfig,
                "remote.storage.enable=true is not supported for compacted topics; use cleanup.policy=delete");
  WEIR_CHECK(check_copy_lag(context, overrides, "bytes", config.retention_bytes));
  WEIR_CHECK(check_copy_lag(context, overrides, "ms", config.retention_ms));
  WEIR_CHECK(check_local_retention(context, overrides, "local.retention.bytes", config.retention_bytes));
  return check_local_retention(context, overrides, "local.retention.ms", config.retention_ms);
}

Result<void> check_default_cleanup_policy(const ConfigContext& context, const ConfigMap& before, const ConfigMap& after) {
  const auto compacts = [](const ConfigMap& values) {
    const std::string* const policy = values.find("log.cleanup.policy");
    return policy != nullptr && policy->contains("compact");
  };
  if (compacts(before) || !compacts(after)) return {};
  for (const auto& [name, topic] : context.image.topics_by_name) {
    const ConfigMap& overrides = context.image.topic_config(name);
    if (enables_tiering(context, overrides) && !overrides.contains("cleanup.policy"))
      return fail(
          ErrorCode::kInvalidConfig,
          fmt::format("log.cleanup.policy would compact the tiered topic {}; set its cleanup.policy to delete first", name));
  }
  return {};
}

}  // namespace

Result<void> check_tier_configs(const ConfigContext& context, const ConfigResource& resource, const ConfigMap& values) {
  const ConfigMap& before = context.image.config(resource);
  if (resource.type == ConfigResourceType::kBroker) return check_default_cleanup_policy(context, before, values);
  if (resource.type != ConfigResourceType::kTopic) return {};
  if (enables_tiering(context, values)) return check_tiered_topic(context, resource.name, values);
  if (!enables_tiering(context, before) || effective_topic_number(context, values, "remote.log.delete.on.disable") != 0)
    return {};
  return fail(ErrorCode::kInvalidConfig,
              "disabling remote.storage.enable deletes the tiered records; set remote.log.delete.on.disable=true to confirm, or "
              "remote.log.copy.disable=true to keep them and stop uploads");
}

}  // namespace weir::metadata
