#include "weir/connect/cdc/slot_plan.h"

#include <algorithm>

#include "weir/connect/source_connector.h"

namespace weir::connect::cdc {
namespace {

bool restores_only_topics(const Recovery& recovery) { return recovery.kind == RecoveryKind::kBackup && !recovery.has_sql_state; }

// The restore of a table's topic does not count: the source notices its new ID, and reads only that table again.
bool has_topics_of_source(const Recovery& recovery, const std::string& source) {
  const std::string checkpoints = std::string(streams::kCheckpointTopicPrefix) + source;
  const std::string table_prefix = topic_name_of(source + ".");
  return std::ranges::any_of(recovery.topics, [&](const TopicFork& topic) {
    return topic.name == checkpoints || (!restores_only_topics(recovery) && topic.name.starts_with(table_prefix));
  });
}

bool has_default_form(std::string_view slot, const std::string& source) {
  const std::string other = default_slot_name("", source);
  return slot.size() == other.size() && slot.starts_with(other.substr(0, other.rfind('_') + 1));
}

// Returns the newest recovery that concerns the source, or null.
const Recovery* review_recoveries(const Recoveries& recoveries, const std::string& source, const Position& stored,
                                  SlotPlan& plan) {
  const Recovery* latest = nullptr;
  for (const Recovery& one : recoveries) {
    const bool has_tables = has_topics_of_source(one, source);
    if (!has_tables && !one.has_sql_state && one.kind != RecoveryKind::kBucket) continue;
    latest = &one;
    plan.has_tables = has_tables;
    if (one.id == stored.recovery)
      plan.unclean.reset();
    else if (!one.is_clean() || !one.has_sql_state)
      plan.unclean = one.kind;
  }
  if (latest == nullptr) return nullptr;
  plan.recovery = latest->id;
  plan.is_open = latest->is_open;
  plan.is_final = !latest->is_open && !restores_only_topics(*latest);
  plan.is_first_run = stored.recovery != latest->id;
  return latest;
}

}  // namespace

SlotPlan plan_slot(Settings& settings, const Position& stored, const Recoveries& recoveries) {
  SlotPlan plan;
  const Recovery* const latest = review_recoveries(recoveries, settings.source, stored, plan);
  const std::string configured = settings.slot;
  // A snapshot and a restore from tiered storage have the cluster ID of their original.
  const std::string own = default_slot_name(plan.recovery.text(), settings.source);
  const bool is_ours = stored.cluster == settings.cluster_id;
  const bool is_default = !settings.is_slot_named && has_default_form(stored.slot, settings.source);
  if (plan.is_open && (!settings.is_slot_named || latest->is_drill || latest->kind == RecoveryKind::kSnapshot))
    settings.slot = own;
  else if (is_default && (is_ours || (plan.is_first_run && plan.is_final)))
    settings.slot = stored.slot;
  if (!settings.is_publication_named) settings.publication = settings.slot;
  if (plan.is_open) settings.owner = plan.recovery.text();
  settings.adopts_publication = plan.is_final;
  plan.may_continue = stored.lsn == 0 || is_default || stored.slot == configured || stored.original_slot == configured;

  const std::string& previous = stored.lsn == 0 ? configured : stored.slot;
  if (plan.is_open) plan.original_slot = plan.is_first_run ? previous : stored.original_slot;
  if (plan.original_slot == settings.slot) plan.original_slot.clear();
  // The source may have created its own slot without storing a position.
  if (plan.is_final && plan.is_first_run) plan.obsolete_slots = {own, previous};
  if (plan.is_final && !plan.is_first_run && is_ours) plan.obsolete_slots = {stored.original_slot, previous};
  std::erase_if(plan.obsolete_slots, [&](const std::string& slot) { return slot.empty() || slot == settings.slot; });
  return plan;
}

Settings with_slot(Settings settings, const std::string& slot) {
  settings.slot = slot;
  settings.publication = settings.publication == slot ? "" : slot;
  return settings;
}

}  // namespace weir::connect::cdc
