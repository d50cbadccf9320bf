
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/engine/ddl/change_steps.h"
#include "weir/engine/view_warnings.h"
#include "weir/sql/binder/statement/derived_columns.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/optimizer/dataflow_times.h"
#include "weir/sql/planner/explain_growth.h"
#include "weir/sql/system_views.h"

namespace weir::engine {
namespace {

std::string described(const ObjectChange& change) { return fmt::format("{} \"{}\"", name_of(change.kind), change.name); }

bool is_dropped_by_name(const std::string& name, const std::vector<sql::Prepared>& prepared) {
  return std::ranges::any_of(prepared, [&](const sql::Prepared& one) {
    const auto* const drop = std::get_if<sql::DropObjects>(&one.what);
    return drop != nullptr && std::ranges::find(drop->names, name) != drop->names.end();
  });
}

// Empty unless the statement creates an alert that subscribes to views of other jobs.
std::string followed_views_notice(const sql::Prepared& statement, const ChangePlan& plan) {
  const auto* const alert = std::get_if<sql::CreateAlert>(&statement.what);
  const DataflowDefinition* const dataflow = alert == nullptr ? nullptr : plan.next.dataflow(alert->object->name);
  if (dataflow == nullptr || !plan.new_dataflows.contains(dataflow->name)) return "";
  const auto is_sampled = [&](const streams::ViewLayout& view) { return sql::is_system_view(plan.next.catalog, view.name); };
  if (std::ranges::all_of(dataflow->views, is_sampled)) return "";
  return fmt::format(
      "alert \"{}\" reads an existing view: it starts from the view's current rows and sees its successive states, not each "
      "record. To evaluate each record, create the alert and the view together, or read the source",
      dataflow->name);
}

// The view that `plan` reads and whose rows expire by its own ttl, or by that of a view below it. Empty if there is none. The
// table of a lookup does not count, because only its current rows matter.
std::string expiring_input_of(const streams::PlanNode& plan, const sql::Catalog& catalog) {
  struct Visit {
    const streams::PlanNode* step;
    std::string view;  // the input of `plan` that the step belongs to
  };
  std::set<const streams::PlanNode*> seen;
  for (std::vector<Visit> open{{&plan, ""}}; !open.empty();) {
    auto [step, view] = std::move(open.back());
    open.pop_back();
    if (!seen.insert(step).second) continue;
    for (size_t i = 0; i < (step->temporal ? 1 : step->inputs.size()); ++i) open.push_back({step->inputs[i].get(), view});
    const sql::ObjectPtr read = step->name.empty() ? nullptr : catalog.find(step->name);
    if (read == nullptr || read->physical_plan == nullptr) continue;
    if (view.empty()) view = read->name;
    if (read->state_options.ttl_us) return view;
    open.push_back({read->physical_plan.get(), view});
  }
  return "";
}

// A view publishes only the net changes of an epoch, so its readers never see a row that appears and expires within one.
std::string expiring_input_warning(const sql::Object& object, const Objects& objects) {
  if (object.physical_plan == nullptr || object.kind == sql::ObjectKind::kMaterializedView) return "";
  // A sink misses nothing of the views that it inlines.
  const DataflowDefinition* const sink = object.kind == sql::ObjectKind::kSink ? objects.dataflow(object.name) : nullptr;
  const std::string view = expiring_input_of(sink != nullptr ? *sink->plan() : *object.physical_plan, objects.catalog);
  if (view.empty()) return "";
  return fmt::format(
      "{} \"{}\" reads view \"{}\", whose rows expire by a ttl: it misses rows that expire before it reads them, as in a "
      "backfill "
      "or after downtime. To receive every row or window, give it its own query over the source",
      name_of(object.kind), object.name, view);
}

std::string derived_columns_warning(const sql::Prepared& statement) {
  const auto* const source = std::get_if<sql::CreateSource>(&statement.what);
  if (source == nullptr || statement.is_skipped) return "";
  const sql::ResolutionPtr& resolution = source->object->resolution;
  return resolution == nullptr || resolution->relations.empty() ? "" : sql::derivation_warnings(resolution->relations.front());
}

// An object that keeps its state was reported when it was created.
void report_new_dataflow(const sql::Prepared& statement, const ChangePlan& plan, StatementResult& result) {
  const sql::ObjectPtr created = sql::object_of(statement);
  if (created == nullptr || statement.is_skipped || !plan.new_dataflows.contains(created->name)) return;
  const sql::ObjectPtr object = plan.next.catalog.find(created->name);
  append_warning(result.warnings, warning_line(expiring_input_warning(*object, plan.next)));
  if (object->times != nullptr) {
    const auto add = [&](Warnings& lines, const std::string& text) {
      if (!text.empty())
        append_warning(lines, warning_line(fmt::format("{} \"{}\" {}", name_of(object->kind), object->name, text)));
    };
    add(result.warnings, object->times->warning);
    add(result.notices, object->times->notice);
  }
  const sql::GrowthMessage message = sql::growth_message_of(*object, plan.next.catalog);
  append_warning(result.warnings, warning_line(message.warning));
  append_warning(result.notices, warning_line(message.notice));
}

}  // namespace

void report_change(const ChangePlan& plan, const std::vector<sql::Prepared>& prepared, const ExecuteOptions& options,
                   std::vector<StatementResult>& results) {
  for (size_t i = 0; i < prepared.size(); ++i) {
    append_warning(results[i].warnings, followed_views_notice(prepared[i], plan));
    append_warning(results[i].warnings, derived_columns_warning(prepared[i]));
    report_new_dataflow(prepared[i], plan, results[i]);
  }
  if (results.empty()) results.push_back({.tag = "", .text = ""});
  StatementResult& last = results.back();
  last.changes = plan.changes;
  last.unit = options.unit;
  describe_changes(plan, options.dry_run, last);
  std::vector<std::string> dropped;
  for (const ObjectChange& change : plan.changes) {
    if (change.action == ObjectChange::Action::kDropped && !is_dropped_by_name(change.name, prepared))
      dropped.push_back(described(change));
  }
  if (!dropped.empty() && !options.unit.empty())
    append_warning(last.warnings,
                   fmt::format("dropping {}: no longer defined in \"{}\"", fmt::join(dropped, ", "), options.unit));
}

void report_forced_drops(const std::vector<sql::Prepared>& statements, const std::vector<sql::Prepared>& visible,
                         std::vector<StatementResult>& results) {
  for (size_t i = 0; i < statements.size(); ++i) {
    const auto* const drop = std::get_if<sql::DropObjects>(&statements[i].what);
    if (drop == nullptr || drop->stopped.empty()) continue;
    const std::vector<std::string>& known = std::get<sql::DropObjects>(visible[i].what).stopped;
    std::string names;
    for (const std::string& name : known) names += (names.empty() ? "\"" : ", \"") + name + '"';
    if (known.size() < drop->stopped.size()) names.append(names.empty() ? "" : " and ").append("objects of other users");
    append_warning(results[i].warnings,
                   warning_line("stopping dependent objects, which keep their definitions and state: " + names));
  }
}

std::string_view force_hint(const std::vector<sql::Prepared>& statements) {
  const auto is_drop = [](const sql::Prepared& one) { return std::holds_alternative<sql::DropObjects>(one.what); };
  return std::ranges::any_of(statements, is_drop) ? "; use DROP ... FORCE to stop them" : "";
}

}  // namespace weir::engine
