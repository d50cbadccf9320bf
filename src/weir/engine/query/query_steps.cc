// The statements of QueryService that inspect running objects: EXPLAIN ANALYZE, SHOW STATISTICS and SHOW CONNECTORS.
#include <chrono>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/engine/connector/connector_report.h"
#include "weir/engine/query/query_service.h"
#include "weir/engine/status/step_report.h"
#include "weir/sql/planner/explain_access.h"
#include "weir/sql/planner/explain_format.h"

namespace weir::engine {

Task<Result<StatementResult>> QueryService::analyze(const sql::AnalyzeQuery* statement, const PreparedQueries* queries,
                                                    QueryControl* control) {
  const MonoTime began = context_.env.executor.now();
  QueryRun query(context_.env, statement->query, *control, {.prefers_log_order = false, .is_analyzed = true});
  WEIR_CO_CHECK(co_await run(&query, &statement->query, queries, control));
  const std::chrono::duration<double, std::milli> elapsed = context_.env.executor.now() - began;
  const QueryComputation& done = query.computation();
  std::vector<std::string> notes = sql::query_notes(
      statement->query, sql::access_notes(done.access(), done.paths(),
                                          queries->visible_catalog ? *queries->visible_catalog : store_.objects().catalog));
  notes.push_back(fmt::format("result rows: {}", done.discarded_rows()));
  notes.push_back(fmt::format("execution time: {:.3f} ms", elapsed.count()));
  co_return StatementResult{.tag = "EXPLAIN",
                            .text = sql::format_plan(*done.plan(), statement->style, done.statistics(), notes),
                            .warnings = query.warnings()};
}

Task<Result<StatementResult>> QueryService::show_steps(const sql::ShowSteps* statement, const auth::Caller* caller) {
  const std::string& name = statement->name;
  std::optional<VisibleObjects> visible;
  if (privileges_.is_restricted(*caller)) visible = co_await privileges_.visible_objects(caller);
  const sql::Catalog& catalog = store_.objects().catalog;
  const sql::ObjectPtr object = catalog.find(name);
  if (object == nullptr) co_return fail(SqlState::kUndefinedTable, fmt::format("relation \"{}\" no longer exists", name));
  // The steps reveal the definitions of the object and of the plain views that it reads.
  if (visible && (!visible->can_see_definition(*object) || !visible->can_see_dependencies(*object, catalog))) {
    co_return fail(ErrorCode::kTopicAuthorizationFailed,
                   fmt::format("permission denied for the definition of {} \"{}\"", sql::name_of(object->kind), name));
  }
  const std::optional<ObjectReport> report = deployment_->report(name);
  const DataflowDefinition* const dataflow = store_.objects().serving_dataflow(name);
  if (dataflow == nullptr || (report && !report->is_open)) {
    co_return fail(SqlState::kObjectNotInPrerequisiteState,
                   fmt::format("{} \"{}\" is not running; run SHOW CREATE for the reason", sql::name_of(object->kind), name));
  }
  if (!report) co_return fail(ErrorCode::kUnavailable, fmt::format("{} \"{}\" is starting", sql::name_of(object->kind), name));
  StatementResult result{.tag = statement->style ? "EXPLAIN" : "SHOW", .text = ""};
  if (statement->style) {
    result.text =
        explain_dataflow(*dataflow, report->statistics, *statement->style, visible ? visible->filter(catalog) : catalog);
  } else {
    result.rows = ViewRows{
        .schema = statistics_columns(), .key = {}, .rows = statistics_rows(*dataflow, report->statistics), .frontier = {}};
  }
  std::vector<WarningSubject> subjects{warnings_.subject(name)};
  Warnings warnings = co_await warnings_.all(std::move(subjects), caller);
  (result.rows ? result.rows->warnings : result.warnings) = std::move(warnings);
  co_return result;
}

Task<Result<StatementResult>> QueryService::show_connectors(const auth::Caller* caller) {
  std::optional<VisibleObjects> visible;
  if (privileges_.is_restricted(*caller)) visible = co_await privileges_.visible_objects(caller);
  const sql::Catalog& catalog = store_.objects().catalog;
  ViewRows rows{.schema = connector_columns(), .key = {}, .rows = {}, .frontier = {}};
  std::vector<WarningSubject> subjects;
  for (const auto& [name, object] : catalog.all()) {
    std::optional<connect::Status> status = connector_status(*deployment_, name);
    if (!status || (visible && !visible->describable.contains(name))) continue;
    if (visible && !visible->can_see_dependencies(*object, catalog)) status->last_error.clear();
    rows.rows.push_back(connector_row(name, std::string(sql::name_of(object->kind)), *status));
    const bool omits_rows = object->kind == sql::ObjectKind::kSink && !deployment_->status(name).issues.empty();
    if (omits_rows || !status->warnings.empty()) subjects.push_back(warnings_.subject(name));
  }
  rows.warnings = co_await warnings_.all(std::move(subjects), caller);
  co_return StatementResult{.tag = "SHOW", .text = "", .rows = std::move(rows)};
}

Task<Result<StatementResult>> QueryService::show_status(sql::ShowStatus what, const auth::Caller* caller) {
  if (what == sql::ShowStatus::kConnectors) return show_connectors(caller);
  return what == sql::ShowStatus::kWatermarks ? show_watermarks(caller) : show_waiting_firings(caller);
}

}  // namespace weir::engine
