#include "weir/connect/cdc/postgres/slot_plan.h"

#include "weir/connect/source_connector.h"

namespace weir::connect::cdc {
namespace {

bool has_default_form(std::string_view slot, const std::string& source) {
  const std::string other = default_slot_name("", source);
  return slot.size() == other.size() && slot.starts_with(other.substr(0, other.rfind('_') + 1));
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
