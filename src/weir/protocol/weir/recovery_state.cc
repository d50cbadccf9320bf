#include "weir/protocol/weir/recovery_state.h"

#include <algorithm>
#include <ranges>
#include <tuple>

#include <fmt/core.h>

namespace weir {

// NOLINTBEGIN(misc-use-internal-linkage): FieldWriter and FieldReader find these by argument-dependent lookup
void visit_fields(auto& field, PartitionFork& fork) {
  field("at", fork.offset);
  field("from", fork.renumbered_from);
  field("end", fork.original_end);
}

void visit_fields(auto& field, TopicFork& topic) {
  field("name", topic.name);
  field("id", topic.id);
  field("original", topic.original_id);
  field("emptied", topic.is_emptied);
  field("p", topic.partitions);
}

void visit_fields(auto& field, RecoveryEffect& effect) {
  field("kind", effect.kind);
  field("topic", effect.topic);
  field("partition", effect.partition);
  field("first", effect.first);
  field("end", effect.end);
}

void visit_fields(auto& field, ObjectEffects& object) {
  field("object", object.object);
  field("kind", object.object_kind);
  field("connector", object.is_of_connector);
  field("effect", object.effects);
}

void visit_fields(auto& field, Recovery& recovery) {
  field("id", recovery.id);
  field("kind", recovery.kind);
  field("number", recovery.number);
  field("began", recovery.began_at);
  field("open", recovery.is_open);
  field("drill", recovery.is_drill);
  field("sql", recovery.has_sql_state);
  field("acls", recovery.has_acls);
  field("mirror", recovery.mirror);
  field("topic", recovery.topics);
}
// NOLINTEND(misc-use-internal-linkage)

namespace {

constexpr size_t kRecoveryValueBytesMax = 32'000;  // a string of a ConfigRecord has at most 32,767 bytes
constexpr std::string_view kRecoveryForksPart = ".forks.";
constexpr std::string_view kRecoveryEffectsPart = ".effects.";

std::string recovery_key(Uuid id) { return std::string(kRecoveryStatePrefix) + id.text(); }

auto recovery_values(const TextMap& entries, std::string prefix) {
  const auto first = entries.lower_bound(prefix);
  const auto has_prefix = [prefix = std::move(prefix)](const auto& entry) { return entry.first.starts_with(prefix); };
  return std::ranges::subrange(first, entries.end()) | std::views::take_while(has_prefix) | std::views::values;
}

uint64_t recovered_object_hash(std::string_view name) {
  uint64_t hash = 14695981039346656037U;  // FNV-1a
  for (const char byte : name) hash = (hash ^ static_cast<uint8_t>(byte)) * 1099511628211U;
  return hash;
}

}  // namespace

std::string_view name_of(RecoveryKind kind) {
  switch (kind) {
    case RecoveryKind::kPromotion: return "promotion";
    case RecoveryKind::kForcedPromotion: return "forced promotion";
    case RecoveryKind::kBackup: return "restore from a backup";
    case RecoveryKind::kBucket: return "restore from tiered storage";
    case RecoveryKind::kSnapshot: return "snapshot";
  }
  return "recovery by a later release";
}

const TopicFork* Recovery::find_topic(Uuid topic) const {
  const auto found = std::ranges::find(topics, topic, &TopicFork::id);
  return found == topics.end() ? nullptr : &*found;
}

const TopicFork* Recovery::find_original_topic(Uuid original_id) const {
  const auto found = std::ranges::find(topics, original_id, &TopicFork::original_id);
  return found == topics.end() ? nullptr : &*found;
}

int64_t next_recovery_number(const Recoveries& known) { return known.empty() ? 1 : known.back().number + 1; }

const Recovery* open_recovery(const Recoveries& known) {
  return !known.empty() && known.back().is_open ? &known.back() : nullptr;
}

const Recovery* last_recovery_with_state(const Recoveries& known) {
  const auto found = std::ranges::find_if(known.rbegin(), known.rend(), &Recovery::has_sql_state);
  return found == known.rend() ? nullptr : &*found;
}

const Recovery* first_promotion_of(const Recoveries& known, Uuid topic) {
  const auto found =
      std::ranges::find_if(known, [&](const Recovery& one) { return !one.mirror.empty() && one.find_topic(topic) != nullptr; });
  return found == known.end() ? nullptr : &*found;
}

Recovery inherited(Recovery recovery) {
  recovery.is_open = recovery.is_drill = false;
  recovery.objects.clear();
  return recovery;
}

TextMap recovery_header_entry(const Recovery& recovery) {
  Recovery header = recovery;
  header.topics.clear();
  return {{recovery_key(recovery.id), to_field_text(std::move(header))}};
}

TextMap recovery_entries(const Recovery& recovery) {
  TextMap entries = recovery_header_entry(recovery);
  std::string forks;
  for (const TopicFork& topic : recovery.topics) forks += to_field_text(topic) + '\n';
  for (size_t part = 0; part * kRecoveryValueBytesMax < forks.size(); ++part) {
    entries[fmt::format("{}{}{:06}", recovery_key(recovery.id), kRecoveryForksPart, part)] =
        forks.substr(part * kRecoveryValueBytesMax, kRecoveryValueBytesMax);
  }
  return entries;
}

TextMap recovery_effects_entry(Uuid recovery, ObjectEffects effects) {
  std::string text = to_field_text(effects);
  if (text.size() > kRecoveryValueBytesMax) {
    std::vector<RecoveryEffect> merged;
    for (const RecoveryEffect& one : effects.effects) {
      RecoveryEffect whole{.kind = one.kind, .topic = one.topic};
      if (std::ranges::count(merged, whole) == 0) merged.push_back(std::move(whole));
    }
    effects.effects = std::move(merged);
    text = to_field_text(effects);
  }
  return {{fmt::format("{}{}{:016x}.{:d}", recovery_key(recovery), kRecoveryEffectsPart, recovered_object_hash(effects.object),
                       effects.is_of_connector),
           std::move(text)}};
}

bool is_recovery_effects_key(std::string_view key) { return key.contains(kRecoveryEffectsPart); }

Recoveries parse_recoveries(const TextMap& entries) {
  Recoveries all;
  for (const auto& [key, value] : entries) {
    if (!key.starts_with(kRecoveryStatePrefix) || key.find('.', kRecoveryStatePrefix.size()) != std::string::npos) continue;
    Recovery& recovery = all.emplace_back(from_field_text<Recovery>(value));
    std::string forks;
    for (const std::string& part : recovery_values(entries, key + std::string(kRecoveryForksPart))) forks += part;
    for (const auto topic : std::views::split(forks, std::string_view("\n\n"))) {
      if (!topic.empty()) recovery.topics.push_back(from_field_text<TopicFork>(std::string_view(topic)));
    }
    for (const std::string& object : recovery_values(entries, key + std::string(kRecoveryEffectsPart)))
      recovery.objects.push_back(from_field_text<ObjectEffects>(object));
  }
  std::ranges::sort(all, {}, [](const Recovery& one) { return std::tuple(one.number, one.began_at, one.id); });
  return all;
}

}  // namespace weir
