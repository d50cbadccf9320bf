#include "weir/engine/status/show_statements.h"

#include <optional>
#include <utility>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/engine/connector/connector_report.h"
#include "weir/engine/status/reports.h"

namespace weir::engine {
namespace {

constexpr size_t kShownWaitingFiringsMax = 10'000;  // of each alert

}  // namespace

Task<Result<StatementResult>> ShowStatements::show_steps(const sql::ShowSteps* statement, const auth::Caller* caller) {
  const std::string& name = statement->name;
  co_await deployment_->wait_for_start();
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

Task<Result<StatementResult>> ShowStatements::show_connectors(const auth::Caller* caller) {
  std::optional<VisibleObjects> visible;
  if (privileges_.is_restricted(*caller)) visible = co_await privileges_.visible_objects(caller);
  const sql::Catalog& catalog = store_.objects().catalog;
  ViewRows rows{.schema = connector_columns(), .key = {}, .rows = {}, .frontier = {}};
  std::vector<WarningSubject> subjects;
  for (const auto& [name, object] : catalog.all()) {
    std::optional<connect::Status> status = connector_status(*deployment_, name);
    if (!status || (visible && !visible->describable.contains(name))) continue;
    if (visible && !visible->can_see_dependencies(*object, catalog)) status->last_error.clear();
    add_listed_row(connector_row(name, std::string(sql::name_of(object->kind)), *status), rows);
    const bool omits_rows = object->kind == sql::ObjectKind::kSink && !deployment_->status(name).issues.empty();
    if (omits_rows || !status->warnings.empty()) subjects.push_back(warnings_.subject(name));
  }
  rows.warnings = co_await warnings_.all(std::move(subjects), caller);
  co_return StatementResult{.tag = "SHOW", .text = "", .rows = std::move(rows)};
}

Task<Result<StatementResult>> ShowStatements::show_status(sql::ShowStatus what, const auth::Caller* caller) {
  if (what == sql::ShowStatus::kConnectors) return show_connectors(caller);
  if (what == sql::ShowStatus::kWarnings) return show_warnings(caller);
  return what == sql::ShowStatus::kWatermarks ? show_watermarks(caller) : show_waiting_firings(caller);
}

Task<Result<StatementResult>> ShowStatements::show_warnings(const auth::Caller* caller) {
  co_await deployment_->wait_for_start();
  std::vector<Warning> warnings = co_await warnings_.visible_to(caller);
  co_return StatementResult{.tag = "SHOW", .text = "", .rows = warning_rows(std::move(warnings))};
}

Task<Result<StatementResult>> ShowStatements::show_watermarks(const auth::Caller* caller) {
  co_await deployment_->wait_for_start();
  std::optional<VisibleObjects> visible;
  if (privileges_.is_restricted(*caller)) visible = co_await privileges_.visible_objects(caller);
  const sql::Catalog& catalog = store_.objects().catalog;
  ViewRows rows{.schema = watermark_columns(), .key = {}, .rows = {}, .frontier = {}};
  std::vector<WarningSubject> subjects;
  for (const auto& [name, object] : catalog.all()) {
    if (object->physical_plan == nullptr) continue;
    if (visible && (!visible->describable.contains(name) || !visible->can_see_dependencies(*object, catalog))) continue;
    streams::JobStatus& status = subjects.emplace_back(warnings_.subject(name)).status;
    if (visible)
      std::erase_if(status.sources, [&](const streams::SourceTime& time) { return !visible->can_see_source(time.source); });
    add_watermark_rows(name, status, rows);
  }
  rows.warnings = co_await warnings_.all(std::move(subjects), caller);
  co_return StatementResult{.tag = "SHOW", .text = "", .rows = std::move(rows)};
}

Task<Result<StatementResult>> ShowStatements::show_waiting_firings(const auth::Caller* caller) {
  std::vector<std::string> alerts;
  for (const ObjectEntry& entry : store_.objects().file.objects) {
    if (entry.kind == sql::ObjectKind::kAlert) alerts.push_back(entry.name);
  }
  const Names readable = co_await privileges_.allowed(caller, auth::Permission::kRead, std::move(alerts));
  co_await deployment_->load(std::vector(readable.begin(), readable.end()), kShortLoadTimeMax, {});
  const Names with_sources = co_await privileges_.with_visible_inputs(caller, readable);
  using enum alert::Firing::Kind;
  const alert::FiringFilter filter{.states = 1U << std::to_underlying(alert::Firing::State::kWaiting),
                                   .kinds = 1U << std::to_underlying(kFiring) | 1U << std::to_underlying(kInput)};
  ViewRows rows{.schema = waiting_firing_columns(), .key = {}, .rows = {}, .frontier = {}};
  std::vector<WarningSubject> subjects;
  for (const std::string& name : readable) {
    const Result<void> loaded = deployment_->check_loaded(name);
    if (!loaded && loaded.error().code() == ErrorCode::kUnavailable) co_return fail(loaded.error());
    std::vector<alert::Firing> firings =
        listed_firings(*deployment_, name, kShownWaitingFiringsMax + 1, filter, with_sources.contains(name));
    if (firings.size() > kShownWaitingFiringsMax) {
      firings.resize(kShownWaitingFiringsMax);
      append_warning(rows.warnings,
                     warning_line(fmt::format("alert \"{}\" has more waiting firings than these {}", name, firings.size())));
    }
    for (const alert::Firing& firing : firings) add_waiting_firing_row(firing, rows);
    subjects.push_back(warnings_.subject(name));
  }
  const Warnings warnings = co_await warnings_.all(std::move(subjects), caller);
  rows.warnings.append_range(warnings);
  co_return StatementResult{.tag = "SHOW", .text = "", .rows = std::move(rows)};
}

Task<Result<StatementResult>> ShowStatements::show_jobs(const auth::Caller* caller) {
  const JobSummaries jobs = co_await visible_jobs(&context_, deployment_, &privileges_, caller);
  co_return StatementResult{.tag = "SHOW", .text = "", .rows = job_rows(jobs)};
}

}  // namespace weir::engine
