#include "weir/node/tier/restore_plan.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/weir_topics.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/mirror_partition.h"
#include "weir/metadata/mirrors.h"
#include "weir/metadata/recovery.h"
#include "weir/raft/quorum_state.h"
#include "weir/tier/cluster/generation.h"

namespace weir::node {
namespace {

constexpr int32_t kRestoreEpochGap = 2 * raft::kEpochJumpMax;

// Manifests can be newer than the image, and can belong to partitions that were added since.
void include_stored_partition(metadata::Topic& topic, const tier::StoredPartition& stored) {
  if (stored.index.value() > topic.partition_count()) return;
  const metadata::Partition* const known = topic.partition(stored.index);
  metadata::Partition partition = known != nullptr ? *known : metadata::Partition();
  partition.leader_epoch = std::max(partition.leader_epoch, stored.leader_epoch);
  topic.partitions.set(stored.index, std::make_shared<const metadata::Partition>(std::move(partition)));
}

void warn_of_stored_partitions(TierRestorePlan& plan, TimestampMs now) {
  const metadata::StaticConfig no_options;
  for (const tier::StoredPartition& one : plan.partitions) {
    const auto warn = [&](const std::string& text) { plan.warnings.push_back(one.name() + ": " + text); };
    if (plan.image.partition(one.topic_id, one.index) == nullptr) {
      if (one.segments > 0 || !one.is_readable)
        warn(fmt::format(
            "not restored, because the cluster object has no such tiered partition; the objects of topic ID {} are kept",
            one.topic_id.text()));
      continue;
    }
    for (const auto& [key, problem] : one.damage) warn(fmt::format("{} ({})", problem, key));
    if (!one.is_readable) warn("unavailable until you restore its manifest or delete its objects");
    const int64_t retention_ms = metadata::effective_topic_number({plan.image, no_options, plan.identity.node_id},
                                                                  plan.image.topic_config(one.topic), "retention.ms");
    if (one.segments > 0 && retention_ms >= 0 && one.largest_timestamp < now - retention_ms)
      warn(
          "all records are older than retention.ms, so they expire when the node starts; to keep them, restore with "
          "--keep-expired");
  }
}

// A running mirror would remove the restored records that its source has deleted.
void pause_restored_mirrors(metadata::MetadataImage& image, std::vector<std::string>& warnings) {
  const metadata::ConfigResource cluster{metadata::ConfigResourceType::kBroker, ""};
  for (MirrorDefinition& mirror : metadata::all_mirrors(image)) {
    if (mirror.is_promoted) continue;
    mirror.is_paused = true;
    metadata::ConfigMap entries = image.config(cluster);
    entries.set(std::string(metadata::kMirrorDefinitionPrefix) + mirror.name, mirror.encode());
    for (const auto& [id, state] : metadata::topics_of_mirror(image, mirror.id)) {
      if (image.topic(id) == nullptr || tier::has_tiering_enabled(image, state.name)) continue;
      for (const auto& [index, partition] : image.topic(id)->partitions) entries.erase(metadata::mirror_partition_key(id, index));
    }
    image.configs.set(cluster, entries);
    warnings.push_back(fmt::format("mirror {0} is paused; run weir mirror resume {0}, or promote it with --force", mirror.name));
  }
}

void warn_of_omitted_state(TierRestorePlan& plan) {
  const tier::ClusterObject& saved = plan.saved;
  std::vector<std::string>& warnings = plan.warnings;
  for (const std::string& warning : saved.outdated_parts()) warnings.push_back(warning);
  if (!saved.omitted_options.empty())
    warnings.push_back(
        fmt::format("secret and per-broker options must be set again: {}", fmt::join(saved.omitted_options, ", ")));
  for (const std::string& alert : plan.sql.webhook_alerts)
    warnings.push_back(
        fmt::format("alert \"{}\" lacks the arguments of its webhooks, which can be secret; create it again", alert));
}

}  // namespace

Result<void> plan_restored_node(TierRestorePlan& plan, runtime::Environment& env) {
  WEIR_CHECK(metadata::check_features(plan.saved_image));
  if (plan.saved.metadata_epoch.value() > INT32_MAX - 2 * kRestoreEpochGap)
    return fail(ErrorCode::kInvalidRequest, "the epochs of the metadata quorum are exhausted");
  metadata::MetadataImage image = plan.saved_image;
  pause_restored_mirrors(image, plan.warnings);
  std::map<Uuid, metadata::Topic> topics;
  for (const auto& [name, saved] : plan.saved_image.topics_by_name) {
    if (is_sql_state_topic(name) || name == kSqlObjectsTopic) {
      image.configs.erase(metadata::ConfigResource{metadata::ConfigResourceType::kTopic, name});
      continue;
    }
    metadata::Topic topic = *saved;
    if (!tier::has_tiering_enabled(image, name)) {
      // A mirror copies the same records again.
      if (metadata::check_not_mirrored(image, topic.id)) topic.id = env.random.uuid();
      if (!has_managed_replicas(name)) plan.empty_topics.push_back(name);
    } else if (plan.keeps_expired) {
      metadata::ConfigMap config = image.topic_config(name);
      config.set("retention.ms", "-1");
      image.configs.set({metadata::ConfigResourceType::kTopic, name}, config);
    }
    topics.emplace(topic.id, topic);
  }
  for (const tier::StoredPartition& stored : plan.partitions) {
    if (const auto topic = topics.find(stored.topic_id); topic != topics.end()) include_stored_partition(topic->second, stored);
  }
  image.topics_by_name = {};
  image.topics_by_id = {};
  for (const auto& [id, topic] : topics) {
    const auto shared = std::make_shared<const metadata::Topic>(topic);
    image.topics_by_name.set(topic.name, shared);
    image.topics_by_id.set(id, shared);
  }
  metadata::Broker broker;
  broker.id = plan.identity.node_id;
  broker.epoch = BrokerEpoch(0);
  broker.log_dirs = {plan.identity.directory_id};
  image.brokers.set(broker.id, std::make_shared<const metadata::Broker>(broker));
  WEIR_TRY(metadata::RecoveredMetadata recovered, metadata::recover_metadata(image, {broker.id, {}, {}}));
  plan.image = std::move(recovered.image);
  plan.image.offset = tier::start_of_generation(tier::generation_of(plan.saved.metadata_offset) + 1, plan.is_read_only);
  plan.image.epoch = LeaderEpoch(plan.saved.metadata_epoch.value() + kRestoreEpochGap);
  WEIR_TRY(plan.sql, sql_to_restore(plan.saved.sql.content));
  return {};
}

void plan_restored_offsets(TierRestorePlan& plan, TimestampMs now) {
  warn_of_stored_partitions(plan, now);
  warn_of_omitted_state(plan);
  std::map<std::pair<Uuid, PartitionIndex>, Offset> ends;
  for (const tier::StoredPartition& one : plan.partitions)
    ends[{one.topic_id, one.index}] = one.is_readable ? one.end : Offset(INT64_MAX);
  if (plan.image.topic(kOffsetsTopic) == nullptr) return;
  for (const auto& [group, offsets] : plan.saved.groups.content) {
    std::vector<std::string> lowered;
    for (tier::SavedOffset one : offsets) {
      const metadata::Topic* const saved = plan.saved_image.topic(one.topic_id);
      const metadata::Topic* const topic = saved != nullptr ? plan.image.topic(saved->name) : nullptr;
      if (topic == nullptr) continue;
      one.topic_id = topic->id;
      const auto found = ends.find({topic->id, one.partition});
      const Offset end = found != ends.end() ? found->second : Offset(0);
      if (one.offset > end) {
        lowered.push_back(fmt::format("{}-{} from {} to {}", topic->name, one.partition, one.offset, end));
        one.offset = end;
        one.metadata.clear();
      }
      plan.groups[group].push_back(std::move(one));
    }
    if (!lowered.empty())
      plan.warnings.push_back(
          fmt::format("group \"{}\" had read lost records, and is reset: {}", group, fmt::join(lowered, ", ")));
  }
}

}  // namespace weir::node
