#include "weir/metadata/mirrors.h"

#include <fmt/core.h>

#include "weir/base/weir_topics.h"

namespace weir::metadata {
namespace {

const ConfigMap& mirror_entries(const MetadataImage& image) { return image.config({ConfigResourceType::kBroker, ""}); }

// Calls `visit` with the rest of each key and its value.
void for_each_mirror_entry(const MetadataImage& image, std::string_view prefix, const auto& visit) {
  const ConfigMap& entries = mirror_entries(image);
  for (auto at = entries.lower_bound(prefix); at != entries.end() && at->key.starts_with(prefix); ++at)
    visit(std::string_view(at->key).substr(prefix.size()), at->value);
}

}  // namespace

bool has_mirrors(const MetadataImage& image) {
  const ConfigMap& entries = mirror_entries(image);
  const auto first = entries.lower_bound(kMirrorDefinitionPrefix);
  return first != entries.end() && first->key.starts_with(kMirrorDefinitionPrefix);
}

std::vector<MirrorDefinition> all_mirrors(const MetadataImage& image) {
  std::vector<MirrorDefinition> mirrors;
  for_each_mirror_entry(image, kMirrorDefinitionPrefix,
                        [&](std::string_view, const std::string& value) { mirrors.push_back(MirrorDefinition::decode(value)); });
  return mirrors;
}

std::optional<MirrorDefinition> find_mirror(const MetadataImage& image, std::string_view name) {
  const std::string* const value = mirror_entries(image).find(std::string(kMirrorDefinitionPrefix).append(name));
  return value == nullptr ? std::nullopt : std::optional(MirrorDefinition::decode(*value));
}

std::optional<MirrorTopic> find_mirror_topic(const MetadataImage& image, Uuid topic_id) {
  const std::string* const value = mirror_entries(image).find(std::string(kMirrorTopicPrefix) + topic_id.text());
  return value == nullptr ? std::nullopt : std::optional(MirrorTopic::decode(*value));
}

std::map<Uuid, MirrorTopic> topics_of_mirror(const MetadataImage& image, Uuid mirror_id) {
  std::map<Uuid, MirrorTopic> topics;
  for_each_mirror_entry(image, kMirrorTopicPrefix, [&](std::string_view id, const std::string& value) {
    MirrorTopic topic = MirrorTopic::decode(value);
    if (topic.mirror_id == mirror_id) topics.emplace(Uuid::parse(id).value_or(kZeroUuid), std::move(topic));
  });
  return topics;
}

std::map<Uuid, Acl> acls_of_mirror(const MetadataImage& image, Uuid mirror_id) {
  std::map<Uuid, Acl> acls;
  for_each_mirror_entry(image, kMirrorAclPrefix, [&](std::string_view key, const std::string& value) {
    const Uuid id = Uuid::parse(key).value_or(kZeroUuid);
    if (const Acl* const acl = image.acls.find(id); acl != nullptr && value == mirror_id.text()) acls.emplace(id, *acl);
  });
  return acls;
}

std::optional<MirrorDefinition> find_schema_importer(const MetadataImage& image, std::string_view topic) {
  if (topic != kSchemasTopic) return std::nullopt;
  for (MirrorDefinition& mirror : all_mirrors(image)) {
    if (!mirror.is_promoted && !mirror.registry.empty()) return std::move(mirror);
  }
  return std::nullopt;
}

std::set<std::string> mirrored_topic_names(const MetadataImage& image) {
  std::set<std::string> names;
  if (!has_mirrors(image)) return names;
  for_each_mirror_entry(image, kMirrorTopicPrefix, [&](std::string_view, const std::string& value) {
    if (MirrorTopic topic = MirrorTopic::decode(value); topic.is_read_only()) names.insert(std::move(topic.name));
  });
  if (find_schema_importer(image, kSchemasTopic)) names.emplace(kSchemasTopic);
  return names;
}

std::string find_mirror_findings(const MetadataImage& image, Uuid mirror_id, std::string_view part) {
  const std::string* const value =
      mirror_entries(image).find(fmt::format("{}{}.{}", kMirrorFindingsPrefix, mirror_id.text(), part));
  return value == nullptr ? std::string() : *value;
}

bool may_differ_in_mirrors(const MetadataImage& before, const MetadataImage& after) {
  return !mirror_entries(before).same_tree(mirror_entries(after));
}

Error read_only_error(const MirrorTopic& topic) {
  return {ErrorCode::kPolicyViolation,
          fmt::format("topic \"{0}\" is read-only because it belongs to mirror \"{1}\"; use the source cluster, or run "
                      "weir mirror promote {1}",
                      topic.name, topic.mirror)};
}

Result<void> check_not_mirrored(const MetadataImage& image, Uuid topic_id) {
  const std::optional<MirrorTopic> topic = find_mirror_topic(image, topic_id);
  if (topic && topic->is_read_only()) return fail(read_only_error(*topic));
  return {};
}

bool is_mirrored_option(std::string_view name) {
  if (name.starts_with("weir.retention.")) return true;  // a promotion must not delete the records that the source held
  for (const std::string_view prefix : {"remote.", "local.", "weir.", "leader.", "follower.", "unclean.", "min.insync."}) {
    if (name.starts_with(prefix)) return false;
  }
  return true;
}

bool is_mirrored_sql_topic(std::string_view name) { return is_sql_log_topic(name) || name.starts_with(kCheckpointTopicPrefix); }

BrokerId mirror_coordinator(const MetadataImage& image) {
  if (image.is_alive(image.controller_id)) return image.controller_id;
  for (const auto& [id, broker] : image.brokers) {
    if (!broker->fenced) return id;
  }
  return kNoBroker;
}

Result<void> check_mirror_support(const MetadataImage& image, const std::vector<BrokerId>& voters) {
  const auto unsupported = [](BrokerId id) {
    return fail(ErrorCode::kUnsupportedFeature,
                fmt::format("node {} runs Apache Kafka or a version of Weir without mirroring; upgrade or remove it first", id));
  };
  for (const auto& [id, broker] : image.brokers) {
    if (!broker->features.contains(kMirrorFeature)) return unsupported(id);
  }
  // The registration of a removed controller remains, so only the voters count.
  for (const BrokerId id : voters) {
    const auto* const controller = image.controllers.find(id);
    if (controller != nullptr && !(*controller)->features.contains(kMirrorFeature)) return unsupported(id);
  }
  return {};
}

}  // namespace weir::metadata
