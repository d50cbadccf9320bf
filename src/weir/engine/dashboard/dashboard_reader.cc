#include "weir/engine/dashboard/dashboard_reader.h"

#include <algorithm>
#include <chrono>
#include <memory>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/columnar/time/time_zone.h"
#include "weir/engine/catalog/required_privileges.h"
#include "weir/engine/dashboard/dashboard_json.h"
#include "weir/engine/dashboard/panel_records.h"
#include "weir/engine/query/view_pins.h"
#include "weir/runtime/stop_forwarder.h"
#include "weir/sql/binder/statement/statements.h"

namespace weir::engine {
namespace {

constexpr size_t kPanelBytesMax = size_t{4} << 20;  // of the rows of one query, as JSON
constexpr size_t kWatchedTopicsMax = 10'000;

uint64_t mixed_version(uint64_t version, uint64_t part) { return (version ^ part) * 0x9e3779b97f4a7c15 + (version >> 29) + 1; }
uint64_t mixed_version(uint64_t version, const std::string& text) {
  return mixed_version(version, std::hash<std::string>()(text));
}

sql::DashboardSelection selection_of(const DashboardQuery& query, const sql::Dashboard& dashboard, int64_t now_ms) {
  sql::DashboardSelection selection{
      .variables = query.variables, .utc_offset_us = query.utc_offset_ms * 1000, .time_zone = query.time_zone};
  const int64_t last_us = query.last_ms ? *query.last_ms * 1000 : dashboard.time_range_us;
  if (query.from_ms && query.to_ms) {
    selection.from_us = *query.from_ms * 1000;
    selection.to_us = *query.to_ms * 1000;
  } else if (last_us > 0) {
    selection.from_us = now_ms * 1000 - last_us;
  }
  return selection;
}

// Whether a time without a zone is cast for a comparison with a constant moment, such as :time_from.
bool compares_local_time(const columnar::ExpressionPtr& expression) {
  if (expression == nullptr) return false;
  const auto is_bound = [](const columnar::ExpressionPtr& one) {
    return one->literal() != nullptr && one->type().kind == columnar::TypeKind::kTimestamptz;
  };
  const auto is_local = [](const columnar::ExpressionPtr& one) {
    if (one->function() == "at time zone") return false;
    const columnar::TypeKind kind = (one->operands().size() == 1 ? one->operands().front() : one)->type().kind;
    return kind == columnar::TypeKind::kTimestamp || kind == columnar::TypeKind::kDate;
  };
  const auto operands = expression->operands();
  const bool is_test = expression->type().kind == columnar::TypeKind::kBoolean;
  return (is_test && std::ranges::any_of(operands, is_bound) && std::ranges::any_of(operands, is_local)) ||
         std::ranges::any_of(operands, compares_local_time);
}

bool filters_local_time(const streams::PlanNode& plan) {
  return compares_local_time(plan.condition) ||
         std::ranges::any_of(plan.aggregates, [](const auto& one) { return compares_local_time(one.filter); }) ||
         std::ranges::any_of(plan.inputs, [](const auto& input) { return filters_local_time(*input); });
}

// For a dashboard without a zone, whose queries run in UTC while its charts use the viewer's zone.
std::string_view local_time_warning(const streams::PlanNode& plan, const sql::DashboardSelection& selection, int64_t now_us) {
  if (!selection.from_us) return {};
  const std::pair bounds(*selection.from_us, selection.to_us.value_or(now_us));
  const std::optional<columnar::TimeZone> zone = columnar::TimeZone::find_setting(selection.time_zone);
  const bool is_utc =
      zone ? std::pair(zone->to_local(bounds.first), zone->to_local(bounds.second)) == bounds : selection.utc_offset_us == 0;
  if (is_utc || !filters_local_time(plan)) return {};
  return "the query compares a time without a zone with the time range in UTC, not in your zone; set the dashboard's time zone";
}

void set_panel_rows(const ViewRows& found, bool is_reversed, PanelRows& result) {
  result.warnings = found.warnings;
  result.warning_objects = found.warning_objects;
  size_t bytes = 0;
  for (const std::vector<columnar::Value>& values : found.rows) {
    std::string row = "[";
    for (const columnar::Value& value : values) {
      if (row.size() > 1) row += ',';
      append_json_cell(row, value);
    }
    bytes += row.size();
    if (result.rows.size() == sql::kDashboardRowsMax || bytes > kPanelBytesMax) break;
    result.rows.push_back(std::move(row += ']'));
  }
  if (is_reversed) std::ranges::reverse(result.rows);
  if (result.rows.size() == found.rows.size()) return;
  append_warning(result.warnings,
                 fmt::format("only the {} {} rows are shown; a panel has at most {} rows and {} MiB",
                             is_reversed ? "newest" : "first", result.rows.size(), sql::kDashboardRowsMax, kPanelBytesMax >> 20));
}

// Cancels the planning for one request after kTimeMax.
class DashboardPlanningLimit final : private runtime::Timer {
 public:
  // The time starts with the first call.
  const Request* request(runtime::Executor& executor) {
    if (!is_armed()) executor.arm(*this, executor.now() + kTimeMax);
    return &request_;
  }
  const runtime::StopSource& stop() const { return request_.stop; }
  Result<void> check() const {
    if (!request_.stop.stop_requested()) return {};
    return fail(SqlState::kStatementTooComplex, fmt::format("planning the dashboard took longer than {} s", kTimeMax / 1s));
  }

 private:
  static constexpr Duration kTimeMax = 10s;

  void on_fire() override { request_.stop.request_stop(); }

  Request request_;
};

}  // namespace

struct DashboardReader::Reading {
  DashboardQuery query;
  auth::Caller caller;
  std::shared_ptr<sql::Catalog> catalog = {};  // as the caller may see it
  sql::ObjectPtr object = {};
  std::string unit = {};
  bool shows_sql = true;
  int64_t now_ms = 0;
  MonoTime began = {};
  runtime::StopSource stop = {};
  DashboardPlanningLimit planning = {};
};

struct DashboardReader::Run {
  PanelRows result;
  PreparedQueries queries = {};
  sql::PreparedPanel panel = {};
};

Task<Result<void>> DashboardReader::find(Reading* reading) {
  const auth::Caller* const caller = &reading->caller;
  const std::string& name = reading->query.name;
  if (!reading->query.draft.empty()) {
    // The topics are added to the catalog, so that the statement needs no resolution.
    sql::Catalog catalog = *reading->catalog;
    WEIR_CO_TRY(const sql::Outline outline, co_await outline_on_pool(&context_.query_pool, caller->principal.text(),
                                                                     reading->query.draft, reading->stop.token()));
    WEIR_CO_CHECK(co_await queries_.add_topics(outline.topics, &catalog, caller));
    if (outline.creates.size() == 1) catalog.remove(outline.creates.front());
    const Request* const request = reading->planning.request(context_.env.executor);
    auto planned = co_await deployment_->prepare(reading->query.draft, &catalog, caller, request, {.use = PlanningUse::kDraft});
    WEIR_CO_CHECK(reading->planning.check());
    WEIR_CO_TRY(const std::vector<sql::Prepared> prepared, std::move(planned));
    reading->object = prepared.size() == 1 ? sql::object_of(prepared.front()) : nullptr;
    if (reading->object != nullptr && reading->object->dashboard != nullptr) co_return Result<void>();
    co_return fail(ErrorCode::kInvalidArgument, "expected a single CREATE DASHBOARD statement");
  }
  reading->object = reading->catalog->find(name);
  if (reading->object == nullptr || reading->object->kind != sql::ObjectKind::kDashboard) {
    Redirects redirects = co_await deployment_->redirects_for(caller);
    co_return fail(ErrorCode::kNotFound,
                   redirects.contains(name) ? redirects[name] : fmt::format("dashboard \"{}\" does not exist", name));
  }
  WEIR_CO_CHECK(co_await privileges_.require(caller, std::vector(1, on_object(auth::Permission::kRead, name))));
  reading->shows_sql = !reading->object->text.starts_with("--");  // see VisibleObjects::filter
  if (const ObjectEntry* const entry = store_.objects().entry(name)) reading->unit = entry->unit;
  if (reading->object->dashboard != nullptr) co_return Result<void>();
  const auto invalid = store_.objects().invalid.find(name);
  co_return fail(SqlState::kObjectNotInPrerequisiteState,
                 reading->shows_sql && invalid != store_.objects().invalid.end()
                     ? "cannot load " + invalid->second.message()
                     : fmt::format("dashboard \"{}\" could not be loaded; the reason is visible to its owner", name));
}

std::vector<std::string> DashboardReader::topics_of(const sql::Dashboard::Query& query) const {
  std::vector<std::string> topics;
  for (const sql::ObjectPtr& object : query.sources) {
    topics.push_back(object->topic);
    const streams::SourceDefinition* const source = store_.objects().definitions.source(object->name);
    if (source != nullptr && !source->checkpoint_topic.empty()) topics.push_back(source->checkpoint_topic);
  }
  return topics;
}

Task<void> DashboardReader::read_offsets(const DashboardQuery* query, runtime::StopToken stop) {
  const sql::ObjectPtr stored = store_.objects().catalog.find(query->name);
  if (offsets_.size() > kWatchedTopicsMax) offsets_.clear();
  for (const DashboardQuery::Wanted& wanted : query->wanted) {
    if (stored == nullptr || stored->dashboard == nullptr || wanted.index >= stored->dashboard->queries.size()) continue;
    for (const std::string& topic : topics_of(stored->dashboard->queries[wanted.index])) {
      const Result<StableRange> range = co_await read_stable_range(&context_.cluster, lane_, topic, offsets_[topic], stop);
      offsets_[topic] = range.value_or(StableRange());
    }
  }
}

std::optional<uint64_t> DashboardReader::sources_version(const sql::Dashboard::Query& query, const auth::Caller& caller) const {
  const std::optional<uint64_t> access = privileges_.is_restricted(caller) ? privileges_.version(caller) : 0;
  if (!access || query.sources.empty()) return std::nullopt;
  uint64_t version = *access;
  for (const std::string& topic : topics_of(query)) {
    const auto known = offsets_.find(topic);
    if (known == offsets_.end() || known->second.topic == nullptr) return std::nullopt;
    const auto& [metadata, starts, ends] = known->second;
    version = mixed_version(version, fmt::format("{} {} {}", metadata->id, fmt::join(starts, ","), fmt::join(ends, ",")));
  }
  const ObjectWarnings warnings(context_, store_, privileges_, deployment_);
  for (const sql::ObjectPtr& source : query.sources) {
    if (store_.objects().entry(source->name) == nullptr) continue;
    for (const std::string& line : view_warnings(warnings.subject(source->name), true)) version = mixed_version(version, line);
  }
  return version;
}

std::vector<PanelRows> DashboardReader::changed_queries(const DashboardQuery& query, const sql::Dashboard& dashboard,
                                                        const auth::Caller& caller) const {
  const ObjectWarnings warnings(context_, store_, privileges_, deployment_);
  const int64_t now_ms = context_.env.clock.wall_ms();
  const bool is_relative = !query.to_ms && query.last_ms.value_or(dashboard.time_range_us) > 0;
  std::vector<PanelRows> changed;
  for (const DashboardQuery::Wanted& wanted : query.wanted) {
    if (wanted.index >= dashboard.queries.size()) continue;
    const sql::Dashboard::Query& one = dashboard.queries[wanted.index];
    PanelRows result{.index = wanted.index, .version = mixed_version(1, one.fingerprint)};
    const std::optional<uint64_t> sources = one.reads_topics && query.draft.empty() ? sources_version(one, caller) : std::nullopt;
    if (sources) result.version = mixed_version(result.version, *sources);
    if (one.reads_clock || (one.reads_topics && !sources) || (one.uses_time_range && is_relative))
      result.version = mixed_version(result.version, static_cast<uint64_t>(now_ms / 1000));
    if (one.reads_topics || one.views.empty()) result.updated_ms = now_ms;
    for (const std::string& name : one.views) {
      const RunningJob* const job = deployment_->serving(name);
      const streams::View* const view = job == nullptr ? nullptr : job->view(name);
      const ObjectEntry* const entry = store_.objects().entry(name);
      const WarningSubject subject = warnings.subject(name);
      result.version = mixed_version(result.version, entry == nullptr ? 0 : entry->serving_job());
      result.version = mixed_version(result.version, view == nullptr ? 0 : view->changed_epoch() + 1);
      // A follower that is opened again may have other rows, although it has seen no change.
      if (job != nullptr) result.version = mixed_version(result.version, job->opening());
      if (job != nullptr) deployment_->keep_loaded(name);
      for (const std::string& line : view_warnings(subject, true)) result.version = mixed_version(result.version, line);
      result.updated_ms = std::max(result.updated_ms, subject.status.frontier.now / 1000);
    }
    if (result.version != wanted.version) changed.push_back(std::move(result));
  }
  return changed;
}

Task<Result<void>> DashboardReader::prepare(Reading* reading, Run* run) {
  const sql::Dashboard& dashboard = *reading->object->dashboard;
  const sql::Dashboard::Query& query = dashboard.queries[run->result.index];
  sql::Catalog& catalog = *reading->catalog;
  PreparedQueries& queries = run->queries;
  queries.text = query.sql;
  queries.caller = reading->caller;
  queries.request = std::make_shared<Request>();
  queries.request->caller = reading->caller;
  queries.visible_catalog = reading->catalog;
  std::vector<std::string> topics = query.reads;
  std::erase_if(topics, [](const std::string& name) { return !name.starts_with(sql::kTopicsSchema); });
  for (const std::string& name : topics) catalog.remove(name);  // an earlier query may have added it
  WEIR_CO_TRY(queries.topics, co_await queries_.add_topics(std::move(topics), &catalog, &reading->caller, reading->object.get()));
  if (!dashboard.time_zone.empty()) queries.request->session.settings["timezone"] = dashboard.time_zone;
  catalog.set_session({queries.request, &queries.request->session});
  const auto plan = [&]() -> Result<void> {
    WEIR_TRY(run->panel, sql::prepare_panel(dashboard, query, selection_of(reading->query, dashboard, reading->now_ms), catalog,
                                            reading->now_ms * 1000));
    return {};
  };
  const Request* const request = reading->planning.request(context_.env.executor);
  const Result<void> planned =
      co_await plan_on_pool(&context_.query_pool, {query.sql, &reading->caller, request, PlanningUse::kDraft}, plan);
  WEIR_CO_CHECK(reading->planning.check());
  WEIR_CO_CHECK(planned);
  queries.statements.push_back(run->panel.statement);
  if (!privileges_.is_restricted(reading->caller)) co_return Result<void>();
  co_return co_await privileges_.require(&reading->caller, required_privileges(queries.statements, store_.objects().catalog));
}

Task<Result<DashboardRows>> DashboardReader::read_records(Reading* reading) {
  const DashboardQuery::Records& wanted = *reading->query.records;
  const std::vector<sql::Dashboard::Panel>& panels = reading->object->dashboard->panels;
  if (wanted.panel >= panels.size() || !panels[wanted.panel].query)
    co_return fail(ErrorCode::kInvalidArgument, fmt::format("panel {} does not exist or has no query", wanted.panel));
  reading->now_ms = context_.env.clock.wall_ms();
  Run run{{.index = *panels[wanted.panel].query}};
  const Result<void> prepared = co_await prepare(reading, &run);
  if (!prepared && !reading->shows_sql) co_return fail(ErrorCode::kTopicAuthorizationFailed, "permission denied for this query");
  WEIR_CO_CHECK(prepared);
  PanelRecords records(context_, store_, privileges_, deployment_, queries_, std::move(run.queries), std::move(run.panel));
  const runtime::StopForwarder to_records(reading->stop.token(), records.stop());
  WEIR_CO_TRY(std::string json, co_await records.read(wanted, reading->query.time_max));
  co_return DashboardRows{.records = std::move(json)};
}

Task<void> DashboardReader::execute(DashboardReader* self, Reading* reading, Run* run) {
  if (reading->query.omits_rows) {
    const auto& select = std::get<sql::SelectRows>(run->queries.statements.front().what);
    run->result.columns = columns_json(sql::panel_columns(*select.plan, select.names), run->panel.description);
    if (std::ranges::none_of(run->panel.description, &sql::ColumnDescription::depends_on_rows)) co_return;
  }
  const auto results = co_await self->queries_.execute_all(&run->queries, reading->stop.token());
  if (results) {
    const auto format = [&] {
      const ViewRows& found = *results->front().rows;
      sql::refine_description(run->panel.description, found.rows);
      run->result.columns = columns_json(found.schema, run->panel.description);
      if (!reading->query.omits_rows) set_panel_rows(found, run->panel.is_reversed, run->result);
      if (const sql::Dashboard& dashboard = *reading->object->dashboard; dashboard.time_zone.empty()) {
        const sql::DashboardSelection selection = selection_of(reading->query, dashboard, reading->now_ms);
        append_warning(run->result.warnings, local_time_warning(*run->panel.logical_plan, selection, reading->now_ms * 1000));
      }
    };
    (void)co_await self->context_.query_pool.submit(reading->caller.principal.text(), QueryPool::Priority::kShort, format, {});
  } else {
    run->result.is_timed_out = reading->stop.stop_requested();
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(reading->query.time_max).count();
    run->result.error = run->result.is_timed_out
                            ? fmt::format("the query took longer than {} s; compute it in a materialized view", seconds)
                            : sql::summary_of(results.error());
  }
  run->result.time = self->context_.env.executor.now() - reading->began;
}

Task<Result<DashboardRows>> DashboardReader::read(DashboardQuery query, auth::Caller caller, runtime::StopToken stop) {
  co_await read_offsets(&query, stop);
  // Most calls find that nothing has changed. They reveal nothing, and need no permission check.
  if (const ObjectEntry* const entry = query.checks_permissions ? nullptr : store_.objects().entry(query.name)) {
    const sql::ObjectPtr stored = store_.objects().catalog.find(query.name);
    if (stored->dashboard != nullptr && mixed_version(stored->dashboard->text_hash, entry->unit) == query.definition_version &&
        changed_queries(query, *stored->dashboard, caller).empty())
      co_return DashboardRows{.definition_version = query.definition_version};
  }
  Reading reading{.query = std::move(query), .caller = std::move(caller)};
  const runtime::StopForwarder to_queries(stop, reading.stop);
  const runtime::StopForwarder to_planning(stop, reading.planning.stop());
  if (store_.objects().entry(reading.query.name) == nullptr) co_await deployment_->refresh();
  sql::Catalog visible = co_await privileges_.catalog_for(&reading.caller);
  if (reading.query.name.empty() && reading.query.draft.empty())
    co_return DashboardRows{.definition = dashboard_list_json(store_.objects(), visible)};
  reading.catalog = std::make_shared<sql::Catalog>(std::move(visible));
  WEIR_CO_CHECK(co_await find(&reading));
  if (reading.query.records) co_return co_await read_records(&reading);
  const sql::Dashboard& dashboard = *reading.object->dashboard;
  DashboardRows found{.definition_version = mixed_version(dashboard.text_hash, reading.unit)};
  if (found.definition_version != reading.query.definition_version) {
    found.definition = dashboard_json(*reading.object, reading.unit, reading.shows_sql);
    for (const sql::Dashboard::Query& one : dashboard.queries) found.queries.push_back({one.id, one.reads_topics});
    co_return found;
  }
  reading.now_ms = context_.env.clock.wall_ms();
  std::vector<Run> runs;
  for (PanelRows& result : changed_queries(reading.query, dashboard, reading.caller)) runs.push_back({std::move(result)});
  for (Run& run : runs) {
    const Result<void> prepared = co_await prepare(&reading, &run);
    // The error may name an object that the caller may not describe.
    if (!prepared) run.result.error = reading.shows_sql ? sql::summary_of(prepared.error()) : "permission denied for this query";
  }
  std::vector<std::string> views;
  for (const Run& run : runs) {
    const std::vector<std::string>& read = dashboard.queries[run.result.index].views;
    if (run.result.error.empty()) views.insert(views.end(), read.begin(), read.end());
  }
  co_await deployment_->load(views, kShortLoadTimeMax, {});
  co_await prepare_views(&context_, deployment_, std::move(views), context_.stop.token());
  for (Run& run : runs) {
    for (const std::string& name : dashboard.queries[run.result.index].views) {
      const Result<void> loaded = deployment_->check_loaded(name);
      if (!loaded && run.result.error.empty())
        run.result.error = reading.shows_sql ? loaded.error().message() : "a view of this query is not available yet";
    }
  }
  runtime::Executor& executor = context_.env.executor;
  runtime::TaskGroup running(executor);
  reading.began = executor.now();
  for (Run& run : runs) {
    if (run.result.error.empty()) running.spawn(&DashboardReader::execute, this, &reading, &run);
  }
  (void)co_await running.join(Deadline::at(reading.began + reading.query.time_max));
  reading.stop.request_stop();
  (void)co_await running.join();
  for (Run& run : runs) found.results.push_back(std::move(run.result));
  co_return found;
}

}  // namespace weir::engine
