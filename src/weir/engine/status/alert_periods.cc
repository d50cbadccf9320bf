#include "weir/engine/status/alert_periods.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/alert/alert_dataflow.h"
#include "weir/engine/catalog/privileges.h"
#include "weir/engine/job/running_job.h"
#include "weir/sql/dashboard.h"
#include "weir/sql/panel_kinds.h"

namespace weir::engine {
namespace {

constexpr Duration kPeriodsLoadTimeMax = 2s;

// The relations that a query reads, without plain views. A source or a table is represented by its topic.
Names stored_inputs_of(const sql::Catalog& catalog, std::vector<std::string> open, bool includes_upstream) {
  Names inputs;
  for (Names seen; !open.empty();) {
    const std::string name = std::move(open.back());
    open.pop_back();
    if (!seen.insert(name).second) continue;
    const sql::ObjectPtr object = catalog.find(name);
    const bool is_inlined =
        object != nullptr && (object->kind == sql::ObjectKind::kView || object->kind == sql::ObjectKind::kFunction);
    if (!is_inlined)
      inputs.insert(object == nullptr || object->topic.empty() ? name : std::string(sql::kTopicsSchema) + object->topic);
    if (object != nullptr && (is_inlined || includes_upstream))
      open.insert(open.end(), object->reads.begin(), object->reads.end());
  }
  return inputs;
}

struct QueryAncestry {
  QueryAncestry(const sql::Catalog& catalog, const std::vector<std::string>& reads)
      : direct(stored_inputs_of(catalog, reads, false)), all(stored_inputs_of(catalog, reads, true)) {}

  bool depends_on_input_of(const QueryAncestry& other) const {
    return std::ranges::any_of(other.direct, [&](const std::string& name) { return all.contains(name); });
  }

  Names direct;
  Names all;
};

// Removes the alerts that relate to no panel. An alert of the kind `notification` relates only to the panels that name it.
void set_related_panels(const sql::Catalog& catalog, const sql::Dashboard& dashboard, std::vector<AlertPeriods>& alerts) {
  std::vector<QueryAncestry> of_alerts;
  for (const AlertPeriods& one : alerts) {
    const sql::ObjectPtr object = catalog.find(one.alert);
    const bool is_incident = object != nullptr && object->alert_kind == sql::AlertKind::kIncident;
    of_alerts.emplace_back(catalog, is_incident ? object->reads : std::vector<std::string>());
  }
  for (size_t index = 0; index < dashboard.panels.size(); ++index) {
    const sql::Dashboard::Panel& panel = dashboard.panels[index];
    if (!panel.query || !std::ranges::contains(sql::find_panel_kind(panel.kind)->options, std::string_view("alert"))) continue;
    const auto named = std::ranges::find(panel.options, "alert", &sql::Dashboard::Options::value_type::first);
    const QueryAncestry of_panel(catalog, dashboard.queries[*panel.query].reads);
    for (size_t i = 0; i < alerts.size(); ++i) {
      const bool shares_input = of_panel.depends_on_input_of(of_alerts[i]) || of_alerts[i].depends_on_input_of(of_panel);
      if (named == panel.options.end() ? shares_input : named->second == alerts[i].alert) alerts[i].panels.push_back(index);
    }
  }
  std::erase_if(alerts, [](const AlertPeriods& one) { return one.panels.empty(); });
}

void set_period_list(const DeploymentReads& deployment, const PeriodQuery& query, AlertPeriods& result) {
  const RunningJob* const job = deployment.serving(result.alert);
  const alert::AlertDataflow* const dataflow = job == nullptr || !job->is_open() ? nullptr : job->alert(result.alert);
  if (const Result<void> loaded = deployment.check_loaded(result.alert); !loaded) {
    result.error = loaded.error().message();
  } else if (dataflow == nullptr) {
    result.error = "its state is not loaded";
  } else {
    result.list = dataflow->periods().list(query.limit, query.dashboard.empty() ? std::nullopt : std::optional(query.range));
  }
}

}  // namespace

Task<Result<std::vector<AlertPeriods>>> read_alert_periods(CurrentReads deployment, Privileges* privileges, PeriodQuery query,
                                                           auth::Caller caller) {
  std::vector<std::string> names;
  std::vector<AlertPeriods> found;
  for (const ObjectEntry& entry : deployment->objects().file.objects) {
    const bool is_wanted = entry.kind == sql::ObjectKind::kAlert && (query.alert.empty() || entry.name == query.alert);
    if (is_wanted) found.push_back({entry.name});
    if (is_wanted || entry.name == query.dashboard) names.push_back(entry.name);
  }
  const Names readable = co_await privileges->allowed(&caller, auth::Permission::kRead, names);
  std::erase_if(found, [&](const AlertPeriods& one) { return !readable.contains(one.alert); });
  if (!query.dashboard.empty()) {
    const sql::ObjectPtr object = deployment->objects().catalog.find(query.dashboard);
    if (object == nullptr || object->dashboard == nullptr || !readable.contains(query.dashboard))
      co_return fail(ErrorCode::kNotFound, fmt::format("dashboard \"{}\" does not exist", query.dashboard));
    set_related_panels(deployment->objects().catalog, *object->dashboard, found);
  }
  names.clear();
  for (const AlertPeriods& one : found) names.push_back(one.alert);
  co_await deployment->load(std::move(names), kPeriodsLoadTimeMax, {});
  for (AlertPeriods& one : found) set_period_list(*deployment, query, one);
  co_return found;
}

}  // namespace weir::engine
