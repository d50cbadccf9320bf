#include "weir/engine/engine.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/alert/firing/redaction.h"
#include "weir/base/sql_state.h"
#include "weir/engine/backtest/query_backtest.h"
#include "weir/engine/backtest/start_forecast.h"
#include "weir/engine/connector/connector_report.h"
#include "weir/engine/dashboard/dashboard_reader.h"
#include "weir/engine/ddl/copy_guard.h"
#include "weir/engine/ddl/ddl_executor.h"
#include "weir/engine/ddl/table_rebuild.h"
#include "weir/engine/ddl/table_rewrite.h"
#include "weir/engine/endpoint/endpoint_service.h"
#include "weir/engine/failover/directory_export.h"
#include "weir/engine/failover/directory_import.h"
#include "weir/engine/failover/shared_deployment.h"
#include "weir/engine/object_status.h"
#include "weir/engine/query/alert_tester.h"
#include "weir/engine/query/query_service.h"
#include "weir/engine/query/replacement_wait.h"
#include "weir/engine/query/view_reads.h"
#include "weir/engine/status/alert_periods.h"
#include "weir/engine/status/mirror_watch.h"
#include "weir/engine/status/object_warnings.h"
#include "weir/engine/status/reports.h"
#include "weir/engine/status/served_firings.h"
#include "weir/engine/system/firing_sampler.h"
#include "weir/engine/system/system_views.h"

namespace weir::engine {
namespace {

// The interval of maintenance, which among other things checks whether replacement views have caught up.
constexpr Duration kReplacementCheck = 200ms;

void redact(alert::Firing& firing, const VisibleObjects& visible) {
  if (firing.kind == alert::Firing::Kind::kTest) return;  // only its sender sees it
  if (!visible.own.contains(firing.alert) && !visible.alterable.contains(firing.alert)) alert::redact_secrets(firing);
}

bool was_target_altered(const PreparedQueries& queries, const sql::Catalog& catalog) {
  const auto* const rows = std::get_if<sql::InsertRows>(&queries.statements.front().what);
  if (rows == nullptr || queries.statements.size() > 1 || rows->kind == sql::InsertRows::Kind::kCopy) return false;
  const sql::ObjectPtr now = catalog.find(rows->table->name);
  // The topic is empty if the caller may not see it. A rewrite moves the table to a generated one.
  return now != nullptr && now->table != nullptr && !rows->table->topic.empty() &&
         (now->topic == rows->table->topic ? *now->plan->schema != *rows->table->plan->schema
                                           : !generated_topic_prefix(now->topic).empty());
}

}  // namespace

struct Engine::State {
  State(Engine& engine, runtime::Environment& env, client::Cluster& cluster, EngineOptions options)
      : context{env, cluster, std::move(options)}, endpoints{engine, context, store, privileges, deployment, queries} {}

  // Returns the alerts that the caller may read, once their firings are here. If `alert` is not empty, only that one.
  Task<Result<Names>> load_alerts(std::string alert, const auth::Caller* caller);
  Task<Result<std::vector<StatementResult>>> execute_ddl(std::string sql, ExecuteOptions options, const auth::Caller* caller);

  EngineContext context;
  ObjectStore store{context};
  Privileges privileges{context, store};
  SystemViews system_views{context, store};
  JobManager jobs{context, store, system_views};
  MirrorWatch mirrors{context, jobs.readers()};
  LocalDeployment local{context, store, privileges, jobs};
  Failover failover{context, store, privileges, jobs};
  SharedDeployment shared{context, store, privileges, jobs, failover};
  DirectoryImport directory_import{context, store, local, shared, failover};
  DirectoryExport directory_export{context, store, jobs, failover};
  const CurrentDeployment deployment = directory_import.current();
  ObjectWarnings warnings{context, store, privileges, deployment};
  Backtests backtests{context, store, privileges};
  QueryService queries{context, store, privileges, deployment, backtests};
  ViewReads view_reads{context, store, privileges, deployment};
  ServedFirings firings{deployment};
  DashboardReader dashboards{context, store, privileges, deployment, queries};
  EndpointService endpoints;
  AlertTester alert_tester{context, store, privileges, deployment};
  DdlExecutor ddl{context, store, privileges, directory_import};
};

Task<Result<Names>> Engine::State::load_alerts(std::string alert, const auth::Caller* caller) {
  if (!alert.empty() && store.objects().entry(alert) == nullptr) co_await deployment->refresh();
  std::vector<std::string> wanted;
  for (const ObjectEntry& entry : store.objects().file.objects) {
    if (entry.kind == sql::ObjectKind::kAlert && (alert.empty() || entry.name == alert)) wanted.push_back(entry.name);
  }
  Names readable = co_await privileges.allowed(caller, auth::Permission::kRead, std::move(wanted));
  co_await deployment->load(std::vector(readable.begin(), readable.end()), kShortLoadTimeMax, {});
  for (const std::string& name : readable) {
    const Result<void> loaded = deployment->check_loaded(name);
    // An alert that cannot run does not hide the firings of the others. It has a warning of its own.
    if (!loaded && (!alert.empty() || loaded.error().code() == ErrorCode::kUnavailable)) co_return fail(loaded.error());
  }
  co_return readable;
}

Task<Result<std::vector<StatementResult>>> Engine::State::execute_ddl(std::string sql, ExecuteOptions options,
                                                                      const auth::Caller* caller) {
  const StartForecast forecast{context, deployment, queries, backtests, options.request, options.dry_run};
  std::vector<DataflowDefinition> alerts;
  if (!options.skips_known_version) options.new_alerts = &alerts;
  const RequestPtr waiting = options.dry_run || options.skips_known_version ? nullptr : options.request;
  Replacements earlier = shared_replacements(store.objects(), *caller);
  const DdlServices parts{context, store, privileges, deployment, queries, ddl};
  auto results = co_await execute_after_drain(parts, std::move(sql), std::move(options), caller);
  if (results && waiting != nullptr)
    WEIR_CO_CHECK(
        co_await wait_for_replacements(&context, &store, deployment, std::move(earlier), caller, waiting->stop.token()));
  if (results && !results->empty()) co_await forecast_starts(forecast, &alerts, &results->back());
  co_return results;
}

Engine::Engine(runtime::Environment& env, client::Cluster& cluster, EngineOptions options)
    : state_(std::make_unique<State>(*this, env, cluster, std::move(options))) {}

Engine::~Engine() = default;

Task<Result<void>> Engine::open() {
  if (const std::optional<ClusterMembership>& membership = state_->context.options.membership)
    state_->context.connectors.set_recoveries(parse_recoveries(membership->recovery_entries));
  state_->mirrors.check();
  WEIR_CO_CHECK(co_await state_->store.ddl_lock().acquire(state_->context.env.executor));
  const Result<void> opened = co_await state_->directory_import.open();
  if (!state_->local.has_deferred_jobs()) state_->store.ddl_lock().release();  // otherwise run() does
  co_return opened;
}

Task<Result<void>> Engine::run(runtime::StopToken stop) {
  State& state = *state_;
  runtime::Executor& executor = state.context.env.executor;
  if (state.local.has_deferred_jobs()) {
    co_await state.local.load_deferred_jobs();
    state.store.ddl_lock().release();
  }
  state.system_views.start(*this, &state.firings);
  state.failover.limit_statements_after(stop);
  while (co_await runtime::sleep_until(executor, executor.now() + kReplacementCheck, stop)) {
    state.directory_export.check();
    co_await state.ddl.maintain(stop);
  }
  co_await state.directory_export.close();
  co_await state.failover.hand_over();
  co_await state.ddl.close();
  state.context.stop.request_stop();
  state.context.schemas.request_stop();
  co_await state.mirrors.close();
  co_await state.queries.close();
  co_await state.failover.close();
  co_await state.local.stop(/*saves_spill_caches=*/true);
  co_await state.jobs.close();
  co_await state.system_views.close();
  co_return Result<void>();
}

Task<Result<std::vector<StatementResult>>> Engine::execute(std::string sql, ExecuteOptions options, auth::Caller caller) {
  if (options.request != nullptr && options.request->planned_write != nullptr) {
    WEIR_CO_TRY(std::optional<StatementResult> written, co_await state_->queries.execute_planned_write(sql, options.request));
    std::vector<StatementResult> results;
    if (written) results.push_back(std::move(*written));
    if (!results.empty()) co_return results;
  }
  WEIR_CO_TRY(const PreparedQueries queries, co_await state_->queries.prepare_queries(sql, &caller, std::move(options.request)));
  if (queries.request->stop.stop_requested()) co_return fail(ErrorCode::kCancelled, "canceling statement due to user request");
  if (queries.request->is_read_only) WEIR_CO_CHECK(co_await state_->queries.check_read_only(sql, &queries));
  if (const auto& load = queries.request->session.load)
    WEIR_CO_CHECK(check_load_statements(state_->store.objects(), queries.statements, *load));
  if (!queries.statements.empty() && !options.if_version.empty())
    co_return fail(SqlState::kInvalidParameterValue, "if_version requires a text that ends with CREATE OR REPLACE");
  if (!queries.statements.empty() && options.dry_run)
    co_return fail(SqlState::kFeatureNotSupported, "a dry run applies only to statements that create, alter or drop objects");
  for (const sql::Prepared& one : queries.statements) {
    const auto* const test = std::get_if<sql::TestAlert>(&one.what);
    if (test == nullptr && !is_job_statement(one)) continue;
    if (queries.statements.size() > 1) co_return fail(SqlState::kFeatureNotSupported, one.tag + " must be sent alone");
    Request* const request = queries.request.get();
    Task<Result<StatementResult>> running =
        test != nullptr ? state_->alert_tester.run(test, request) : state_->deployment->execute_job_statement(&one, request);
    WEIR_CO_TRY(const StatementResult result, co_await std::move(running));
    co_return std::vector(1, result);
  }
  const DdlServices parts{state_->context, state_->store, state_->privileges, state_->deployment,
                          state_->queries, state_->ddl,   options.accepts};
  if (std::ranges::any_of(queries.statements, rebuilds_table)) co_return co_await rebuild_table(parts, queries);
  options.request = queries.request;
  options.uses_session_names = true;
  std::optional<std::string> table;
  if (queries.statements.empty() && options.unit.empty()) {
    const sql::Catalog known = co_await state_->privileges.catalog_for(&caller);
    const auto find_table = [&] { table = table_to_rewrite(sql, known, queries.request->session); };
    WEIR_CO_CHECK(
        co_await state_->context.query_pool.parse(caller.principal.text(), sql, find_table, queries.request->stop.token()));
  }
  if (table) co_return co_await rewrite_table(parts, *table, std::move(sql), std::move(options));
  if (queries.statements.empty()) co_return co_await state_->execute_ddl(std::move(sql), std::move(options), &caller);
  auto results = co_await state_->queries.execute_all(&queries, queries.request->stop.token());
  // The table was altered while the statement waited, and no row was written.
  const bool is_outdated = !results && results.error().sql_state() == SqlState::kUndefinedTable &&
                           was_target_altered(queries, state_->store.objects().catalog);
  if (!is_outdated) co_return results;
  co_return co_await execute(std::move(sql), std::move(options), std::move(caller));
}

Task<Result<FetchedRows>> Engine::open_cursor(std::string sql, bool prefers_log_order, Duration max_wait, auth::Caller caller,
                                              RequestPtr request) {
  return state_->queries.open_cursor(std::move(sql), prefers_log_order, max_wait, std::move(caller), std::move(request));
}
Task<Result<FetchedRows>> Engine::fetch(uint64_t cursor, Duration max_wait) { return state_->queries.fetch(cursor, max_wait); }
Task<Result<void>> Engine::authorize(RequestPtr request) { return state_->queries.authorize(std::move(request)); }
Task<void> Engine::close_cursor(uint64_t cursor) { return state_->queries.close_cursor(cursor); }

Task<Result<StatementDescription>> Engine::describe(std::string sql, std::vector<columnar::Type> parameters, auth::Caller caller,
                                                    RequestPtr request) {
  return state_->queries.describe(std::move(sql), std::move(parameters), std::move(caller), std::move(request));
}

Task<GenericPlanPtr> Engine::plan(std::string sql, size_t parameters, RequestPtr request) {
  if (request->is_write) return state_->queries.plan_write(std::move(sql), parameters, std::move(request));
  return state_->queries.plan_read(std::move(sql), std::vector<columnar::Type>(parameters), std::move(request));
}

bool Engine::is_current(const GenericPlan& plan) const {
  return state_->privileges.version(plan.request->caller) == plan.version;
}

EndpointAccess& Engine::endpoints() { return state_->endpoints; }

JobSummaries Engine::jobs() const { return state_->deployment->job_summaries(); }

Task<JobSummaries> Engine::jobs_for(auth::Caller caller) {
  co_await state_->deployment->refresh();
  co_return co_await visible_jobs(&state_->context, state_->deployment, &state_->privileges, &caller);
}

streams::MemoryUsage Engine::memory_usage() const { return state_->context.budget.usage(); }

namespace {

// The target of a sink lacks the rows that the sink omits, so its connector has the sink's warnings, which include its own.
void copy_warnings_to_connector(ObjectStatus& status) {
  if (status.kind == sql::ObjectKind::kSink && status.connector && !status.job.issues.empty())
    status.connector->warnings = status.warnings;
}

// The last report of a job that runs nowhere says that it is running.
void set_object_placement(const DeploymentStatus& deployment, const ObjectEntry& entry, ObjectStatus& status) {
  const bool is_source = has_source_connector(&entry);
  if (!is_source && entry.job == 0) return;
  const JobHealth health = is_source ? deployment.source_health(entry.name) : deployment.job_health(entry.serving_job());
  status.job_name = is_source ? source_workload(entry.name) : job_workload(entry.serving_job());
  status.job_owner = health.owner;
  status.is_remote = health.owner != deployment.member();
  if (health.state == JobHealth::State::kRunning) return;
  status.job.records_lag = -1;
  if (status.connector && status.connector->state < connect::State::kRetrying) {
    status.connector->state = connect::State::kStarting;
    status.connector->lag_ms = status.connector->lag_bytes = status.connector->lag_records = -1;
  }
  if (health.state == JobHealth::State::kUnassigned && !status.job.failure)
    status.job.failure = Error(ErrorCode::kUnavailable, health.problem);
}

}  // namespace

std::vector<ObjectStatus> Engine::objects() const {
  std::vector<ObjectStatus> found;
  for (const ObjectEntry& entry : state_->store.objects().file.objects) {
    if (entry.kind == sql::ObjectKind::kSchema) continue;
    ObjectStatus& status = found.emplace_back(
        ObjectStatus{.kind = entry.kind, .name = entry.name, .unit = entry.unit, .sql = entry.sql, .owner = entry.owner});
    WarningSubject subject = state_->warnings.subject(entry.name);
    status.warning_objects = warning_objects(subject, true);
    status.warnings = open_warning_lines(status.warning_objects);
    set_flow_names(status.flow, *state_->store.objects().catalog.find(entry.name));
    status.flow.is_paused = subject.is_paused;
    status.job = std::move(subject.status);
    status.alert_kind = state_->store.objects().catalog.find(entry.name)->alert_kind;
    status.connector = connector_status(*state_->deployment, entry.name);
    copy_warnings_to_connector(status);
    if (status.connector) status.dead_letters = status.connector->dead_letters;
    status.is_paused = entry.pause && entry.pause->cause == Pause::Cause::kUser;
    for (const alert::Silence& silence : entry.silences) {
      if (silence.until_us > state_->context.env.clock.wall_ms() * 1000) status.silences.push_back(silence);
    }
    set_object_placement(*state_->deployment, entry, status);
    const std::optional<ObjectReport> report = entry.job == 0 ? std::nullopt : state_->deployment->report(entry.name);
    if (!report) continue;
    const DataflowDefinition* const dataflow = state_->store.objects().serving_dataflow(entry.name);
    if (report->is_open && dataflow != nullptr) set_flow_figures(status.flow, *dataflow, report->statistics);
    status.rows = report->rows;
    status.unsent = report->unsent;
    if (report->writes_dead_letters && !status.connector) status.dead_letters = status.job.bad_records;
  }
  return found;
}

Task<std::vector<ObjectStatus>> Engine::objects_for(auth::Caller caller) {
  State& state = *state_;
  co_await state.deployment->refresh();
  co_await state.deployment->wait_for_start();
  const auto turn = co_await state.context.query_pool.wait_for_listing_turn(caller.principal.text());
  if (!state.privileges.is_restricted(caller)) co_return objects();
  const VisibleObjects visible = co_await state.privileges.visible_objects(&caller);
  const sql::Catalog filtered = visible.filter(state.store.objects().catalog);
  std::vector<ObjectStatus> found = objects();
  std::erase_if(found, [&](const ObjectStatus& one) { return !filtered.all().contains(one.name); });
  std::vector<WarningSubject> subjects;
  for (ObjectStatus& one : found) {
    subjects.push_back(state.warnings.subject(one.name));
    one.sql = filtered.find(one.name)->text;
    set_flow_names(one.flow, *filtered.find(one.name));
    if (!visible.can_see_dependencies(*state.store.objects().catalog.find(one.name), state.store.objects().catalog))
      one.redact_sources();
    std::erase_if(one.job.sources, [&](const streams::SourceTime& time) { return !visible.can_see_source(time.source); });
  }
  std::vector<std::vector<Warning>> warnings = co_await state.warnings.each(std::move(subjects), &caller);
  for (size_t i = 0; i < found.size(); ++i) {
    found[i].warnings = open_warning_lines(warnings[i]);
    found[i].warning_objects = std::move(warnings[i]);
    copy_warnings_to_connector(found[i]);
  }
  co_return found;
}

void Engine::set_membership(ClusterMembership membership) {
  state_->local.set_nodes(membership.nodes);
  state_->context.connectors.set_recoveries(parse_recoveries(membership.recovery_entries));
  state_->context.options.membership = std::move(membership);
  state_->mirrors.check();
}

Task<Result<ViewRows>> Engine::read(ReadQuery query, auth::Caller caller) {
  std::vector<ReadQuery> one;
  one.push_back(std::move(query));
  std::vector<Result<ViewRows>> found = co_await read_all(std::move(one), std::move(caller));
  co_return std::move(found.front());
}

Task<std::vector<Result<ViewRows>>> Engine::read_all(std::vector<ReadQuery> queries, auth::Caller caller) {
  return state_->view_reads.read_all(std::move(queries), std::move(caller));
}

Task<Result<DashboardRows>> Engine::read_dashboard(DashboardQuery query, auth::Caller caller, runtime::StopToken stop) {
  return state_->dashboards.read(std::move(query), std::move(caller), std::move(stop));
}

Task<Result<uint64_t>> Engine::changed(uint64_t change, Deadline deadline, runtime::StopToken stop) {
  State& state = *state_;
  while (state.context.notifier.change <= change)
    WEIR_CO_CHECK(co_await state.context.notifier.waiting.wait(state.context.env.executor, deadline, stop));
  co_return state.context.notifier.change;
}

Task<Result<std::vector<alert::Firing>>> Engine::firings(std::string alert, size_t limit, auth::Caller caller,
                                                         alert::FiringFilter filter) {
  State& state = *state_;
  (void)co_await state.context.query_pool.wait_for_listing_turn(caller.principal.text());
  WEIR_CO_TRY(const Names readable, co_await state.load_alerts(alert, &caller));
  const Names with_sources = co_await state.privileges.with_visible_inputs(&caller, readable);
  std::vector<alert::Firing> found;
  for (const std::string& name : readable) {
    std::vector<alert::Firing> some;
    if (filter.key) {
      WEIR_CO_TRY(some, co_await search_firings(&state.context, &state.firings, name, limit, filter));
      const streams::JobStatus status = state.deployment->status(name);
      for (alert::Firing& firing : some) explain_wait(firing, status, with_sources.contains(name));
    } else {
      some = listed_firings(*state.deployment, name, limit, filter, with_sources.contains(name));
    }
    std::ranges::move(some, std::back_inserter(found));
  }
  for (const alert::Firing* const test : state.alert_tester.visible_to(caller)) {
    if ((alert.empty() || test->alert == alert) && !filter.key && alert::matches_filter(*test, filter)) found.push_back(*test);
  }
  std::ranges::sort(found, alert::is_listed_before);
  if (found.size() > limit) found.resize(limit);
  if (state.privileges.is_restricted(caller)) {
    const VisibleObjects visible = co_await state.privileges.visible_objects(&caller);
    for (alert::Firing& firing : found) redact(firing, visible);
  }
  co_return found;
}

Task<Result<std::vector<AlertPeriods>>> Engine::periods(PeriodQuery query, auth::Caller caller) {
  return read_alert_periods(state_->deployment, &state_->privileges, std::move(query), std::move(caller));
}

Task<Result<alert::Firing>> Engine::firing(uint64_t id, auth::Caller caller) {
  State& state = *state_;
  const auto missing = [&] {
    return fail(ErrorCode::kNotFound, fmt::format("firing {:016x} does not exist; it may have expired", id));
  };
  for (const alert::Firing* const test : state.alert_tester.visible_to(caller)) {
    if (test->id == id) co_return *test;
  }
  const Result<Names> loaded = co_await state.load_alerts("", &caller);
  std::optional<alert::Firing> found;
  std::string name;
  for (const ObjectEntry& entry : state.store.objects().file.objects) {
    const RunningJob* const job = state.deployment->serving(entry.name);
    const alert::AlertDataflow* const part = job == nullptr ? nullptr : job->alert(entry.name);
    if (part != nullptr && !found) found = part->firing(id);
    if (found && name.empty()) name = entry.name;
  }
  if (!found) co_return loaded ? missing() : fail(loaded.error());
  const Names with_sources = co_await state.privileges.with_visible_inputs(&caller, Names{name});
  explain_wait(*found, state.deployment->status(name), !with_sources.empty());
  if (!state.privileges.is_restricted(caller)) co_return std::move(*found);
  const Names alerts = co_await state.privileges.allowed(&caller, auth::Permission::kRead, std::vector(1, name));
  if (alerts.empty()) co_return missing();
  const Names readable = co_await state.privileges.allowed_topics(&caller, auth::Permission::kRead, found->topics);
  for (std::string& topic : found->topics) {
    if (!readable.contains(topic)) topic.clear();
  }
  const VisibleObjects visible = co_await state.privileges.visible_objects(&caller);
  redact(*found, visible);
  co_return std::move(*found);
}

}  // namespace weir::engine
