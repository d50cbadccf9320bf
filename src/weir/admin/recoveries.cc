#include "weir/admin/recoveries.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/core.h>

#include "weir/base/internal_topics.h"
#include "weir/base/weir_topics.h"
#include "weir/codec/json_writer.h"

namespace weir::admin {
namespace {

constexpr size_t kRecoveryForksShownMax = 20;
constexpr size_t kRecoveryIdShown = 8;

std::string_view recovery_kind_key(RecoveryKind kind) {
  switch (kind) {
    case RecoveryKind::kPromotion: return "promotion";
    case RecoveryKind::kForcedPromotion: return "forced_promotion";
    case RecoveryKind::kBackup: return "backup";
    case RecoveryKind::kBucket: return "tiered_storage";
    case RecoveryKind::kSnapshot: return "snapshot";
  }
  return "unknown";
}

std::string_view effect_name(RecoveryEffect::Kind kind) {
  using enum RecoveryEffect::Kind;
  switch (kind) {
    case kIncludesLost: return "includes_lost";
    case kMayRepeat: return "may_repeat";
    case kLacksOutput: return "lacks_output";
    case kLacksInput: return "lacks_input";
    case kMayDiffer: return "may_differ";
    case kStopped: return "stopped";
    case kKeepsRows: return "keeps_rows";
    case kReadsAgain: return "reads_again";
    case kMaySkip: return "may_skip";
  }
  return "unknown";
}

std::string effect_text(const RecoveryEffect& effect) {
  using enum RecoveryEffect::Kind;
  const std::string records =
      effect.partition < PartitionIndex(0)
          ? fmt::format("some records of {}", effect.topic)
          : fmt::format("offsets {} to {} of {}-{}", effect.first, effect.end.value() - 1, effect.topic, effect.partition);
  switch (effect.kind) {
    case kIncludesLost: return fmt::format("includes {}, which are lost", records);
    case kMayRepeat:
      if (effect.topic.empty()) return "may repeat its last messages; the original may also have sent some for lost records";
      return fmt::format("may repeat its output for {}", records);
    case kLacksOutput: return fmt::format("has lost its output at {}", records);
    case kLacksInput: return fmt::format("lacks the records that {} had", effect.topic);
    case kMayDiffer: return fmt::format("may repeat or retract the last changes of {}", effect.topic);
    case kStopped: return "stopped, because its target may have other rows; SHOW CONNECTORS has the remedy";
    case kKeepsRows: return "continues, and its target keeps the rows that the original has written";
    case kReadsAgain: return "reads its tables again";
    case kMaySkip: return "may skip or repeat the last lines that the original has read";
  }
  return "is affected";
}

std::string fork_text(const PartitionFork& fork) {
  if (fork.renumbered_from != kNoOffset)
    return fmt::format("forks at offset {}, which was {}", fork.offset, fork.renumbered_from);
  if (fork.original_end <= fork.offset) return fmt::format("forks at offset {}", fork.offset);
  return fmt::format("forks at offset {}; the original had reached {}", fork.offset, fork.original_end);
}

using RecoveryRows = std::vector<std::pair<std::string, std::string>>;

// The partitions that are known to have lost records come first.
RecoveryRows fork_rows(const Recovery& recovery) {
  RecoveryRows rows;
  RecoveryRows others;
  for (const TopicFork& topic : recovery.topics) {
    if (!recovery.is_clean() && topic.name == kSqlCatalogTopic) {
      const PartitionFork fork = topic.at(PartitionIndex(0));
      if (fork.original_end > fork.offset && fork.renumbered_from == kNoOffset)
        rows.emplace(rows.begin(), "SQL definitions",
                     "may lack the last CREATE, ALTER and DROP statements; load your files again");
    }
    if (recovery.is_clean() || is_internal_topic(topic.name) || topic.name.starts_with(kWeirTopicPrefix)) continue;
    if (topic.is_emptied) rows.emplace_back(topic.name, "has lost all records");
    for (size_t index = 0; index < topic.partitions.size() && !topic.is_emptied; ++index) {
      const PartitionFork& fork = topic.partitions[index];
      (fork.original_end > fork.offset ? rows : others).emplace_back(fmt::format("{}-{}", topic.name, index), fork_text(fork));
    }
  }
  rows.insert(rows.end(), others.begin(), others.end());
  if (const size_t count = rows.size(); count > kRecoveryForksShownMax) {
    rows.resize(kRecoveryForksShownMax);
    rows.emplace_back(fmt::format("{} more", count - kRecoveryForksShownMax), "see --json");
  }
  return rows;
}

std::vector<ObjectEffects> objects_by_name(const Recovery& recovery) {
  std::vector<ObjectEffects> objects = recovery.objects;
  std::ranges::sort(objects, {}, [](const ObjectEffects& one) { return std::tie(one.object, one.is_of_connector); });
  return objects;
}

void write_recovery_offset(codec::JsonWriter& json, std::string_view key, Offset offset) {
  if (offset != kNoOffset) json.field(key, offset.value());
}

}  // namespace

std::vector<std::string> recovery_lines(const Recovery& recovery) {
  std::vector<std::string> lines{fmt::format("recovery {}: {}{}, {}", recovery.id.text().substr(0, kRecoveryIdShown),
                                             name_of(recovery.kind),
                                             recovery.mirror.empty() ? "" : " of mirror " + recovery.mirror,
                                             recovery.is_drill  ? "a drill"
                                             : recovery.is_open ? "open"
                                                                : "finished")};
  RecoveryRows rows = fork_rows(recovery);
  for (const ObjectEffects& object : objects_by_name(recovery)) {
    for (const RecoveryEffect& effect : object.effects)
      rows.emplace_back(fmt::format("{} {}", object.object_kind, object.object), effect_text(effect));
  }
  size_t width = 0;
  for (const auto& [subject, text] : rows) width = std::max(width, subject.size());
  for (const auto& [subject, text] : rows) lines.push_back(fmt::format("  {:{}}  {}", subject, width, text));
  if (recovery.has_sql_state && !recovery.is_clean() && !rows.empty())
    lines.emplace_back("  SQL objects that have not started since are not listed; see SHOW JOBS and SHOW CONNECTORS");
  if (rows.empty()) lines.emplace_back("  nothing is lost or repeated");
  return lines;
}

std::string recovery_json(const Recovery& recovery) {
  codec::JsonWriter json;
  json.begin_object()
      .field("id", recovery.id.text())
      .field("kind", recovery_kind_key(recovery.kind))
      .field("began_ms", recovery.began_at);
  json.field("open", recovery.is_open).field("drill", recovery.is_drill).field("sql_state", recovery.has_sql_state);
  if (!recovery.mirror.empty()) json.field("mirror", recovery.mirror);
  json.key("forks").begin_array();
  for (const TopicFork& topic : recovery.topics) {
    for (size_t index = 0; index < topic.partitions.size(); ++index) {
      const PartitionFork& fork = topic.partitions[index];
      json.begin_object().field("topic", topic.name).field("partition", index).field("offset", fork.offset.value());
      write_recovery_offset(json, "renumbered_from", fork.renumbered_from);
      write_recovery_offset(json, "original_end", fork.original_end);
      json.field("emptied", topic.is_emptied).end_object();
    }
  }
  json.end_array().key("effects").begin_array();
  for (const ObjectEffects& object : objects_by_name(recovery)) {
    for (const RecoveryEffect& effect : object.effects) {
      json.begin_object().field("object", object.object).field("object_kind", object.object_kind);
      json.field("effect", effect_name(effect.kind));
      if (!effect.topic.empty()) json.field(effect.kind == RecoveryEffect::Kind::kMayDiffer ? "view" : "topic", effect.topic);
      if (effect.partition >= PartitionIndex(0)) json.field("partition", effect.partition.value());
      write_recovery_offset(json, "first_offset", effect.first);
      write_recovery_offset(json, "end_offset", effect.end);
      json.end_object();
    }
  }
  return json.end_array().end_object().take();
}

}  // namespace weir::admin
