#include "weir/engine/ddl/change_steps.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/alert/delivery/messages.h"
#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/query_error.h"

namespace weir::engine {

uint64_t new_message_tag(const std::vector<sql::Prepared>& prepared, runtime::Environment& env) {
  constexpr uint64_t kTagMin = uint64_t{1} << 39;
  const auto is_alert = [](const sql::Prepared& one) { return std::holds_alternative<sql::CreateAlert>(one.what); };
  return std::ranges::any_of(prepared, is_alert) ? kTagMin + env.random.word() % kTagMin : 0;
}

Result<void> check_new_alerts(const ChangePlan& plan, const Objects& before, std::string_view console_url) {
  for (const ObjectChange& change : plan.changes) {
    const DataflowDefinition* const dataflow = plan.next.dataflow(change.name);
    const ObjectEntry* const old = before.entry(change.name);
    if (dataflow == nullptr || !dataflow->is_alert() || (old != nullptr && old->sql == plan.next.entry(change.name)->sql))
      continue;
    WEIR_CHECK(alert::check_console_url(std::get<alert::Definition>(dataflow->definition), console_url));
    WEIR_CHECK(alert::check_notifications(std::get<alert::Definition>(dataflow->definition)));
  }
  return {};
}

Result<void> check_alert_losses(const ChangePlan& plan) {
  for (const ObjectChange& change : plan.changes) {
    if (!plan.unaccepted_alerts.contains(change.name)) continue;
    return fail(query_error(SqlState::kObjectNotInPrerequisiteState,
                            fmt::format("the new query of alert \"{}\" would lose rows, and their waiting firings{}", change.name,
                                        change.loss.empty() ? "" : ": " + change.loss),
                            fmt::format("To accept the loss, use weir sql load --yes, or send {} in the same query string.",
                                        alter_statement(*plan.next.entry(change.name), "ACCEPT"))));
  }
  return {};
}

std::vector<DataflowDefinition> new_notifying_alerts(const ChangePlan& plan) {
  std::vector<DataflowDefinition> alerts;
  for (const ObjectChange& change : plan.changes) {
    const DataflowDefinition* const dataflow = plan.next.dataflow(change.name);
    if (change.action != ObjectChange::Action::kCreated || dataflow == nullptr || !dataflow->is_alert()) continue;
    if (!std::get<alert::Definition>(dataflow->definition).notifications.empty()) alerts.push_back(*dataflow);
  }
  return alerts;
}

}  // namespace weir::engine
