#include "weir/metadata/controller/config_checks.h"

#include <algorithm>

#include "weir/metadata/controller/broker_partitions.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/controller/partition_change.h"
#include "weir/metadata/metadata_version.h"

namespace weir::metadata {
namespace {

constexpr std::string_view kMinInsync = "min.insync.replicas";
constexpr size_t kBrokersForTwo = 3;  // the fewest that leave two after a failure

protocol::ConfigRecord min_insync_record(ConfigResourceType type, const std::string& resource, std::optional<std::string> value) {
  return {static_cast<int8_t>(type), resource, std::string(kMinInsync), std::move(value)};
}

bool is_set_everywhere(const MetadataImage& image) {
  return image.config({ConfigResourceType::kBroker, ""}).contains(kMinInsync);
}

// All controllers, all brokers and the joining broker must support the feature.
bool all_support_elr(const MetadataImage& image, const protocol::BrokerRegistrationRequest& joining) {
  const auto knows = [](const auto& member) {
    const FeatureRange* range = member.value->features.find(kElrFeature);
    return range != nullptr && range->max >= 1;
  };
  const auto own = std::ranges::find(joining.features, kElrFeature, &protocol::BrokerRegistrationRequest::Feature::name);
  return own != joining.features.end() && own->max_supported_version >= 1 && std::ranges::all_of(image.brokers, knows) &&
         std::ranges::all_of(image.controllers, knows);
}

void keep_two_replica_topics_writable(Draft& draft) {
  const auto topics = draft.image().topics_by_name;
  for (const auto& [name, topic] : topics) {
    const bool has_two =
        std::ranges::any_of(topic->partitions, [](const auto& entry) { return entry.value->replicas.size() == 2; });
    if (!has_two || draft.image().topic_config(name).contains(kMinInsync)) continue;
    draft.add(min_insync_record(ConfigResourceType::kTopic, name, "1"));
  }
}

}  // namespace

void enable_elr(Draft& draft, int64_t cluster_default) {
  if (!is_set_everywhere(draft.image())) {
    draft.add(min_insync_record(ConfigResourceType::kBroker, "", std::to_string(cluster_default)));
  }
  const auto configs = draft.image().configs;
  for (const auto& [resource, values] : configs) {
    const bool is_single_broker = resource.type == ConfigResourceType::kBroker && !resource.name.empty();
    if (is_single_broker && values.contains(kMinInsync)) {
      draft.add(min_insync_record(ConfigResourceType::kBroker, resource.name, std::nullopt));
    }
  }
  if (!is_elr_enabled(draft.image())) draft.add(protocol::FeatureLevelRecord{std::string(kElrFeature), 1});
}

void prepare_for_third_broker(Draft& draft, const protocol::BrokerRegistrationRequest& joining) {
  const MetadataImage& image = draft.image();
  if (image.brokers.size() != kBrokersForTwo - 1 || image.broker(joining.broker_id) != nullptr) return;
  const std::optional<int64_t> wanted = broker_number_set(draft.context().configs(), kMinInsync);
  if (!wanted) keep_two_replica_topics_writable(draft);
  if (image.feature_level("metadata.version") >= kLevelElr && all_support_elr(image, joining)) {
    enable_elr(draft, wanted.value_or(2));
  } else if (!wanted) {
    draft.add(min_insync_record(ConfigResourceType::kBroker, "", "2"));
  }
}

std::vector<MetadataRecord> elr_changes_for(const ControllerContext& context, const std::vector<MetadataRecord>& changes) {
  const bool concerns = std::ranges::any_of(changes, [](const MetadataRecord& record) {
    const auto* config = record.as<protocol::ConfigRecord>();
    return config != nullptr && config->name == kMinInsync;
  });
  if (!concerns || !is_elr_enabled(context.image)) return {};
  Draft draft(context);
  for (const MetadataRecord& record : changes) draft.add(record);
  recompute_elr(draft);
  std::vector<MetadataRecord> all = std::move(draft).take();
  all.erase(all.begin(), all.begin() + static_cast<ptrdiff_t>(changes.size()));
  return all;
}

Result<void> check_min_insync(const MetadataImage& image, const protocol::ConfigRecord& change) {
  const bool of_brokers = change.resource_type == static_cast<int8_t>(ConfigResourceType::kBroker);
  if (change.name != kMinInsync || !of_brokers || !is_elr_enabled(image)) return {};
  if (!change.resource_name.empty()) {
    return fail(
        ErrorCode::kInvalidConfig,
        "min.insync.replicas cannot be set per broker while eligible.leader.replicas.version is 1; set it for the cluster or "
        "for a topic");
  }
  if (change.value) return {};
  return fail(ErrorCode::kInvalidConfig,
              "the cluster-wide min.insync.replicas cannot be deleted while eligible.leader.replicas.version is 1; "
              "set a new value instead");
}

}  // namespace weir::metadata
