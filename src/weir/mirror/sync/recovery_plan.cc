#include "weir/mirror/sync/recovery_plan.h"

#include <algorithm>
#include <set>

#include "weir/metadata/mirrors.h"

namespace weir::mirror {
namespace {

std::vector<PartitionFork> partition_forks(const admin::MirrorTopicStatus& topic, const SourceEnds& ends, bool is_clean) {
  std::vector<PartitionFork> forks;
  forks.reserve(topic.partitions.size());
  for (const admin::MirrorPartitionStatus& one : topic.partitions)
    forks.push_back({.offset = one.local_end, .original_end = is_clean ? one.local_end : one.source_end});
  for (auto end = ends.lower_bound({topic.name, PartitionIndex(0)}); end != ends.end() && end->first.topic == topic.name; ++end) {
    const auto index = static_cast<size_t>(end->first.index.value());
    forks.resize(std::max(forks.size(), index + 1));
    forks[index].original_end = std::max(forks[index].original_end, end->second.offset);
  }
  for (PartitionFork& fork : forks) {
    // The copy can have passed the last known end.
    if (fork.original_end != kNoOffset) fork.original_end = std::max(fork.original_end, fork.offset);
  }
  return forks;
}

}  // namespace

Recovery plan_promotion(const metadata::MetadataImage& image, const MirrorDefinition& mirror, const Recoveries& known,
                        const std::vector<admin::MirrorTopicStatus>& topics, const std::map<std::string, MirrorPhase>& due,
                        const SourceEnds& ends) {
  std::set<Uuid> recorded;
  for (const Recovery& earlier : known) {
    if (earlier.id != promotion_id(mirror, earlier.id)) continue;
    for (const TopicFork& topic : earlier.topics) recorded.insert(topic.id);
  }
  Recovery recovery{.number = next_recovery_number(known),
                    .has_sql_state = mirror.copies_sql,
                    .has_acls = mirror.copies_acls,
                    .mirror = mirror.name};
  for (const admin::MirrorTopicStatus& topic : topics) {
    if (topic.phase != MirrorPhase::kStopping || !due.contains(topic.name)) continue;
    const Uuid id = image.topic(topic.name)->id;
    const std::optional<MirrorTopic> state = metadata::find_mirror_topic(image, id);
    if (!state || !state->is_read_only() || recorded.contains(id)) continue;
    if (!state->is_clean) recovery.kind = RecoveryKind::kForcedPromotion;
    recovery.topics.push_back({.name = topic.name,
                               .id = id,
                               .original_id = state->source_id.is_zero() ? id : state->source_id,
                               .partitions = partition_forks(topic, ends, state->is_clean)});
  }
  return recovery;
}

Recovery copied_recovery(const Recovery& original, const MirrorDefinition& mirror) {
  Recovery copy = inherited(original);
  if (mirror.copies_sql) copy.objects = original.objects;
  // A sink that is still stopped reports that again.
  for (ObjectEffects& object : copy.objects)
    std::erase_if(object.effects, [](const RecoveryEffect& effect) { return effect.kind == RecoveryEffect::Kind::kStopped; });
  return copy;
}

TextMap entries_to_add(const Recoveries& known, const Recoveries& added) {
  TextMap entries;
  int64_t highest = 0;
  for (const Recovery& one : added) {
    if (std::ranges::count(known, one.id, &Recovery::id) > 0) continue;
    entries.merge(recovery_entries(one));
    for (const ObjectEffects& object : one.objects) entries.merge(recovery_effects_entry(one.id, object));
    highest = std::max(highest, one.number);
  }
  if (const Recovery* const open = open_recovery(known); open != nullptr && open->number <= highest) {
    Recovery newest = *open;
    newest.number = highest + 1;
    entries.merge(recovery_header_entry(newest));
  }
  return entries;
}

}  // namespace weir::mirror
