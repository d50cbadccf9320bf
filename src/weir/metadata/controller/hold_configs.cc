#include "weir/metadata/controller/config_checks.h"

#include <fmt/core.h>

#include "weir/base/retention_readers.h"
#include "weir/metadata/controller/features.h"

namespace weir::metadata {
namespace {

constexpr size_t kRetentionReadersMax = 100;

}  // namespace

Result<void> check_hold_configs(const ConfigContext& context, const ConfigResource& resource, const ConfigMap& values) {
  const std::string* const list = values.find(kRetentionReadersOption);
  if (resource.type != ConfigResourceType::kTopic || list == nullptr) return {};
  const RetentionReaders readers(*list);
  if (readers.entries().empty()) return {};
  const auto invalid = [](const std::string& reason) {
    return fail(ErrorCode::kInvalidConfig, fmt::format("{} {}", kRetentionReadersOption, reason));
  };
  if (readers.entries().size() > kRetentionReadersMax)
    return invalid(fmt::format("has more than {} entries; use a prefix, such as billing-*", kRetentionReadersMax));
  for (const std::string& entry : readers.entries()) {
    if (entry.find('*') < entry.size() - 1) return invalid(fmt::format("allows * only at the end of an entry: \"{}\"", entry));
  }
  if (effective_topic_number(context, values, kHoldTimeOption) < 0 &&
      effective_topic_number(context, values, kHoldBytesOption) < 0)
    return invalid(fmt::format("requires a limit; also set {} or {}", kHoldTimeOption, kHoldBytesOption));
  const std::string* const before = context.image.config(resource).find(kRetentionReadersOption);
  if (before != nullptr && *before == *list) return {};
  for (const auto& [id, broker] : context.image.brokers) {
    if (!broker->features.contains(kRetentionHoldsFeature))
      return invalid(fmt::format("is not supported by broker {}, which would delete the records; upgrade or remove it", id));
  }
  return {};
}

}  // namespace weir::metadata
