#include "weir/metadata/recoveries.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/metadata/mirrors.h"

namespace weir::metadata {

TextMap find_recovery_entries(const MetadataImage& image) {
  const ConfigMap& entries = image.config({ConfigResourceType::kBroker, ""});
  TextMap found;
  for (auto at = entries.lower_bound(kRecoveryStatePrefix); at != entries.end() && at->key.starts_with(kRecoveryStatePrefix);
       ++at)
    found.emplace(at->key, at->value);
  return found;
}

std::string find_sql_mirror(const MetadataImage& image) {
  const auto is_read_only = [](const auto& topic) { return topic.second.is_read_only(); };
  for (const MirrorDefinition& mirror : all_mirrors(image)) {
    if (mirror.copies_sql && (!mirror.is_promoted || std::ranges::any_of(topics_of_mirror(image, mirror.id), is_read_only)))
      return mirror.name;
  }
  return "";
}

Result<void> check_recovery_support(const MetadataImage& image, const std::vector<BrokerId>& voters) {
  const auto check = [](BrokerId id, const auto& node) -> Result<void> {
    const FeatureRange* const range = node.features.find(std::string(kMirrorFeature));
    if (range != nullptr && range->max >= kRecoveryLevel) return {};
    return fail(ErrorCode::kUnsupportedFeature,
                fmt::format("node {} runs Apache Kafka or a version of Weir before 0.5.0; upgrade or remove it first", id));
  };
  for (const auto& [id, broker] : image.brokers) WEIR_CHECK(check(id, *broker));
  for (const BrokerId id : voters) {
    if (const auto* const controller = image.controllers.find(id)) WEIR_CHECK(check(id, **controller));
  }
  return {};
}

}  // namespace weir::metadata
