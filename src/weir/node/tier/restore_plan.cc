#include "weir/node/tier/restore_plan.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/retention_readers.h"
#include "weir/base/weir_topics.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/mirror_partition.h"
#include "weir/metadata/mirrors.h"
#include "weir/metadata/recoveries.h"
#include "weir/metadata/recovery.h"
#include "weir/raft/quorum_state.h"
#include "weir/registry/failover.h"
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
    if (!one.is_readable) warn("unavailable until you run weir tier repair");
    const int64_t retention_ms = metadata::effective_topic_number({plan.image, no_options, plan.identity.node_id},
                                                                  plan.image.topic_config(one.topic), "retention.ms");
    const bool is_held = plan.image.topic_config(one.topic).contains(kRetentionReadersOption);
    if (one.segments > 0 && retention_ms >= 0 && one.largest_timestamp < now - retention_ms)
      warn(fmt::format(
          "all records are older than retention.ms, so they expire when the node starts{}; to keep them, restore with "
          "--keep-expired",
          is_held ? ", unless a reader holds them" : ""));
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
        fmt::format("alert \"{}\" lacks the arguments of its webhooks, which can be secret; load it again before RESUME", alert));
}

// The original may have given IDs to schemas that it has not saved, and clients may have cached them.
void reserve_restored_schema_ids(TierRestorePlan& plan) {
  plan.schemas = plan.saved.schemas.content;
  const metadata::Topic* const topic = plan.image.topic(kSchemasTopic);
  if (topic == nullptr || !metadata::check_not_mirrored(plan.image, topic->id)) return;  // a promotion reserves them
  registry::Subjects subjects;
  for (const tier::SavedRecord& one : plan.schemas) (void)subjects.apply({one.key, one.value});  // as the registry skips it
  registry::SchemasRecord reserved =
      registry::reserved_ids_record(registry::last_reserved_id(subjects, tier::generation_of(plan.saved.metadata_offset)));
  plan.schemas.push_back({std::move(reserved.key), std::move(reserved.value)});
}

using RestoredPartitionKey = std::pair<Uuid, PartitionIndex>;
struct RestoredEnd {
  Offset offset{0};
  bool is_known = true;
  Offset original = kNoOffset;  // the highest committed offset beyond it
};
using RestoredEnds = std::map<RestoredPartitionKey, RestoredEnd>;

tier::SavedGroups lower_restored_offsets(TierRestorePlan& plan, const tier::SavedGroups& groups, RestoredEnds& ends) {
  tier::SavedGroups restored;
  for (const auto& [group, offsets] : groups) {
    std::vector<std::string> lowered;
    for (tier::SavedOffset one : offsets) {
      const metadata::Topic* const saved = plan.saved_image.topic(one.topic_id);
      const metadata::Topic* const topic = saved != nullptr ? plan.image.topic(saved->name) : nullptr;
      if (topic == nullptr) continue;
      one.topic_id = topic->id;
      if (RestoredEnd& end = ends[{topic->id, one.partition}]; end.is_known && one.offset > end.offset) {
        lowered.push_back(fmt::format("{}-{} from {} to {}", topic->name, one.partition, one.offset, end.offset));
        end.original = std::max(end.original, one.offset);
        one.offset = end.offset;
        one.metadata.clear();
      }
      restored[group].push_back(std::move(one));
    }
    if (!lowered.empty())
      plan.warnings.push_back(
          fmt::format("group \"{}\" had read lost records, and is reset: {}", group, fmt::join(lowered, ", ")));
  }
  return restored;
}

// A partition whose end is not known forks at 0, so that its readers repeat records instead of skipping new ones.
void add_restored_forks(TierRestorePlan& plan, RestoredEnds& ends) {
  for (const auto& [name, topic] : plan.image.topics_by_name) {
    const Uuid original_id = plan.saved_image.topic(name)->id;
    const bool is_emptied = original_id != topic->id;
    const bool is_copied_again = !is_emptied && !tier::has_tiering_enabled(plan.image, name);
    if (!topic_rules(name).can_be_tiered || is_copied_again) continue;
    TopicFork fork{.name = name, .id = topic->id, .original_id = original_id, .is_emptied = is_emptied};
    for (const auto& [index, partition] : topic->partitions) {
      const RestoredEnd& end = ends[{topic->id, index}];
      fork.partitions.push_back({.offset = end.offset, .original_end = end.original});
    }
    plan.recovery.topics.push_back(std::move(fork));
  }
}

void store_restored_recoveries(TierRestorePlan& plan) {
  const metadata::ConfigResource cluster{metadata::ConfigResourceType::kBroker, ""};
  const TextMap saved = metadata::find_recovery_entries(plan.image);
  Recoveries all = parse_recoveries(saved);
  for (Recovery& earlier : all) earlier = inherited(std::move(earlier));
  plan.recovery.number = next_recovery_number(all);
  all.push_back(plan.recovery);
  metadata::ConfigMap entries = plan.image.config(cluster);
  for (const auto& [key, value] : saved) entries.erase(key);
  for (const Recovery& one : all) {
    for (const auto& [key, value] : recovery_entries(one)) entries.set(key, value);
  }
  plan.image.configs.set(cluster, entries);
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
  reserve_restored_schema_ids(plan);
  plan.recovery = {.id = env.random.uuid(),
                   .kind = RecoveryKind::kBucket,
                   .began_at = env.clock.wall_ms(),
                   .is_open = plan.is_read_only,
                   .is_drill = plan.is_read_only};
  return {};
}

void plan_restored_offsets(TierRestorePlan& plan, TimestampMs now) {
  warn_of_stored_partitions(plan, now);
  warn_of_omitted_state(plan);
  RestoredEnds ends;
  for (const tier::StoredPartition& one : plan.partitions) ends[{one.topic_id, one.index}] = {one.end, one.is_readable};
  if (plan.image.topic(kOffsetsTopic) != nullptr) {
    plan.groups.committed = lower_restored_offsets(plan, plan.saved.groups.content.committed, ends);
    if (plan.image.topic(kShareStateTopic) != nullptr)
      plan.groups.share = lower_restored_offsets(plan, plan.saved.groups.content.share, ends);
  }
  add_restored_forks(plan, ends);
  store_restored_recoveries(plan);
}

}  // namespace weir::node
