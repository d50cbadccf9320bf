#include "weir/engine/query/query_service.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "weir/engine/complete_results.h"
#include "weir/engine/map_steps.h"
#include "weir/engine/query/query_results.h"
#include "weir/engine/query/query_run.h"
#include "weir/engine/query/read_your_writes.h"
#include "weir/engine/query/topic_history.h"
#include "weir/engine/query/view_pins.h"
#include "weir/engine/query/view_refresh.h"
#include "weir/engine/query_snapshots.h"
#include "weir/engine/status/reports.h"
#include "weir/engine/system/system_views.h"
#include "weir/sql/binder/statement/statement_parts.h"
#include "weir/sql/parser/syntax.h"
#include "weir/sql/pg_catalog/catalog_functions.h"
#include "weir/sql/pg_catalog/system_tables.h"
#include "weir/sql/replayed_source.h"
#include "weir/sql/resolution.h"
#include "weir/sql/system_views.h"
#include "weir/streams/source/topic_readers.h"

namespace weir::engine {
namespace {

constexpr Duration kTopicNamesMax = 30s;

// The catalog object for a topic that is named in FROM.
sql::ObjectPtr object_of(const streams::SourceDefinition& topic) {
  std::shared_ptr<sql::Object> object = sql::topic_object(topic);
  object->text = declaration_of(topic);
  return object;
}

bool lists_objects(const sql::Prepared& one) {
  return std::holds_alternative<sql::ShowJobs>(one.what) || std::holds_alternative<sql::ShowStatus>(one.what) ||
         std::ranges::any_of(one.reads, [](const std::string& name) { return sql::system_table(name) != nullptr; });
}

bool lists_grants(const std::string& table) {
  return table == "information_schema.role_table_grants" || table == "information_schema.table_privileges";
}

// A plain view is not an input of a plan.
Names misreading_plain_views(const PreparedQueries& queries, const sql::Catalog& catalog) {
  Names views;
  for (const sql::Prepared& statement : queries.statements) {
    for (const std::string& name : statement.reads) {
      const sql::ObjectPtr* const read = catalog.all().find(name);
      if (read != nullptr && (*read)->kind == sql::ObjectKind::kView && !(*read)->misread_column.empty()) views.insert(name);
    }
  }
  return views;
}

std::shared_ptr<sql::SessionContext> session_of(const RequestPtr& request) { return {request, &request->session}; }

size_t input_named(const QueryRun& query, const std::string& name) {
  return static_cast<size_t>(std::ranges::find(query.inputs(), name) - query.inputs().begin());
}

bool is_access_statement(const sql::Prepared& one) { return std::holds_alternative<sql::AccessChange>(one.what); }

}  // namespace

Task<Result<StatementDescription>> QueryService::describe(std::string sql, std::vector<columnar::Type> parameters,
                                                          auth::Caller caller, RequestPtr request) {
  const uint64_t revision = deployment_->revision();
  Result<StatementDescription> described = co_await describe_once(sql, parameters, caller, request);
  if (described) co_return described;
  if (!co_await deployment_->should_bind_again(revision, &described.error())) co_return described;
  co_return co_await describe_once(std::move(sql), std::move(parameters), std::move(caller), std::move(request));
}

Task<Result<StatementDescription>> QueryService::describe_once(std::string sql, std::vector<columnar::Type> parameters,
                                                               auth::Caller caller, RequestPtr request) {
  sql::Catalog catalog = co_await privileges_.catalog_for(&caller);
  if (request == nullptr) request = std::make_shared<Request>();
  catalog.set_session(session_of(request));
  WEIR_CO_TRY(const sql::Outline outline,
              co_await outline_on_pool(&context_.query_pool, caller.principal.text(), sql, request->stop.token()));
  WEIR_CO_CHECK(co_await add_topics(outline.topics, &catalog, &caller));
  StatementDescription described{.columns = std::nullopt, .parameters = std::move(parameters)};
  catalog.set_resolutions(std::make_shared<sql::Resolutions>());
  auto bound = co_await deployment_->prepare(sql, &catalog, &caller, request.get(), {.parameters = &described.parameters});
  if (catalog.resolutions()->pending != nullptr) co_return described;  // DDL is resolved only when it is executed
  WEIR_CO_TRY(const std::vector<sql::Prepared> prepared, std::move(bound));
  for (columnar::Type& type : described.parameters) {
    if (type.kind == columnar::TypeKind::kUnknown) type.kind = columnar::TypeKind::kText;
  }
  if (!prepared.empty()) described.columns = result_columns_of(prepared.back());
  co_return described;
}

Task<Result<std::vector<streams::SourceDefinition>>> QueryService::add_topics(std::vector<std::string> relations,
                                                                              sql::Catalog* catalog, const auth::Caller* caller,
                                                                              const sql::Object* reader) {
  std::vector<streams::SourceDefinition> topics;
  for (const std::string& relation : relations) {
    if (catalog->find(relation) != nullptr) continue;
    const std::string topic = relation.substr(sql::kTopicsSchema.size());
    WEIR_CO_CHECK(co_await check_topic(topic, caller));
    const streams::SourceDefinition* declared = store_.objects().definitions.source_of_topic(topic, *catalog);
    for (size_t i = 0; reader != nullptr && i < reader->topics.size(); ++i) {
      if (reader->topics[i]->topic == topic) declared = reader->topics[i].get();
    }
    if (declared != nullptr) {
      topics.push_back(sql::as_direct_topic(*declared, relation));
    } else {
      Result<streams::SourceDefinition> found = co_await topic_columns_.find(topic);
      if (!found && found.error().code() == ErrorCode::kUnknownTopicOrPartition && privileges_.is_restricted(*caller))
        co_return fail(co_await no_such_topic(topic, caller));
      if (!found) co_return fail(found.error());
      topics.push_back(std::move(*found));
    }
    catalog->add(object_of(topics.back()));
  }
  co_return topics;
}

// Runs before the topic is read. A topic that the caller may not describe is reported as nonexistent.
Task<Result<void>> QueryService::check_topic(std::string topic, const auth::Caller* caller) {
  if (!privileges_.is_restricted(*caller)) co_return Result<void>();
  const Names known = co_await privileges_.allowed_topics(caller, auth::Permission::kDescribe, {topic});
  if (known.empty()) co_return fail(co_await no_such_topic(topic, caller));
  co_return co_await privileges_.require(caller, {{auth::Permission::kRead, topic}});
}

Task<Error> QueryService::no_such_topic(std::string topic, const auth::Caller* caller) {
  const client::Patience patience = context_.patience(kTopicNamesMax);
  const Result<std::vector<client::TopicPtr>> topics = co_await context_.cluster.all_topics(patience);
  if (!topics) co_return topics.error();
  std::vector<std::string> names;
  for (const client::TopicPtr& one : *topics) names.push_back(one->name);
  const Names known = co_await privileges_.allowed_topics(caller, auth::Permission::kDescribe, std::move(names));
  co_return TopicColumns::unknown_topic_error(topic, {known.begin(), known.end()});
}

Task<Result<PreparedQueries>> QueryService::prepare_queries(std::string sql, const auth::Caller* caller, RequestPtr request) {
  const uint64_t revision = deployment_->revision();
  Result<PreparedQueries> queries = co_await prepare_queries_once(sql, caller, request);
  const auto writes_rows = [](const sql::Prepared& one) { return std::holds_alternative<sql::InsertRows>(one.what); };
  bool is_outdated = false;
  if (!queries) {
    is_outdated = co_await deployment_->should_bind_again(revision, &queries.error());
  } else if (std::ranges::any_of(queries->statements, writes_rows)) {
    WEIR_CO_CHECK(co_await deployment_->require_current(queries->request->stop.token()));
    is_outdated = deployment_->revision() != revision;
  } else if (std::ranges::any_of(queries->statements, lists_objects) ||
             std::ranges::any_of(queries->statements, is_access_statement)) {
    co_await deployment_->refresh();
    is_outdated = deployment_->revision() != revision;
  }
  if (!is_outdated) co_return queries;
  co_return co_await prepare_queries_once(std::move(sql), caller, std::move(request));
}

Task<Result<PreparedQueries>> QueryService::prepare_queries_once(std::string sql, const auth::Caller* caller,
                                                                 RequestPtr request) {
  PreparedQueries queries;
  queries.request = request != nullptr ? std::move(request) : std::make_shared<Request>();
  queries.request->caller = *caller;
  WEIR_CO_TRY(const sql::Outline outline,
              co_await outline_on_pool(&context_.query_pool, caller->principal.text(), sql, queries.request->stop.token()));
  if (!outline.has_query) co_return queries;
  queries.text = sql;
  queries.caller = *caller;
  const sql::Catalog before = store_.objects().catalog;
  sql::Catalog catalog = co_await privileges_.catalog_for(caller);
  catalog.set_session(session_of(queries.request));
  WEIR_CO_TRY(queries.topics, co_await add_topics(outline.topics, &catalog, caller));
  WEIR_CO_TRY(queries.statements, co_await deployment_->prepare(sql, &catalog, caller, queries.request.get(),
                                                                {.now = context_.env.clock.wall_ms() * 1000}));
  if (privileges_.is_restricted(*caller)) {
    // An object may have been replaced during planning, and both definitions then count.
    const std::vector<RequiredPrivilege> planned = required_privileges(queries.statements, before);
    sql::Catalog all = store_.objects().catalog;
    for (const streams::SourceDefinition& topic : queries.topics) all.add(object_of(topic));
    queries.request->required = required_privileges(queries.statements, all);
    if (planned != queries.request->required) WEIR_CO_CHECK(co_await privileges_.require(caller, planned));
    WEIR_CO_CHECK(co_await authorize(queries.request));
  }
  const auto is_query = [](const sql::Prepared& one) {
    return is_reading_statement(one) || std::holds_alternative<sql::InsertRows>(one.what) ||
           std::holds_alternative<sql::RefreshView>(one.what) || std::holds_alternative<sql::TestAlert>(one.what) ||
           is_job_statement(one) || is_access_statement(one);
  };
  if (catalog.roles() != nullptr || !caller->principal.is_anonymous())
    queries.visible_catalog = std::make_shared<const sql::Catalog>(std::move(catalog));
  if (std::ranges::all_of(queries.statements, is_query)) co_return queries;
  co_return fail(SqlState::kFeatureNotSupported,
                 fmt::format("cannot mix DDL with statements {}; send them separately",
                             std::ranges::any_of(queries.statements, is_access_statement) ? "for roles and privileges"
                                                                                          : "that read or write rows"));
}

Task<Result<void>> QueryService::authorize(RequestPtr request) {
  co_return co_await privileges_.require(&request->caller, request->required);
}

Task<Result<void>> QueryService::check_read_only(std::string_view sql, const PreparedQueries* queries) {
  std::vector<sql::Prepared> definitions;
  if (queries->statements.empty()) {
    const auth::Caller* const caller = &queries->request->caller;
    sql::Catalog catalog = co_await privileges_.catalog_for(caller);
    catalog.set_resolutions(std::make_shared<sql::Resolutions>());
    auto bound = co_await deployment_->prepare(sql, &catalog, caller, queries->request.get());
    if (catalog.resolutions()->pending != nullptr)
      co_return fail(SqlState::kReadOnlySqlTransaction, "cannot execute DDL in a read-only transaction");
    WEIR_CO_TRY(definitions, std::move(bound));
  }
  for (const sql::Prepared& statement : queries->statements.empty() ? definitions : queries->statements) {
    if (is_reading_statement(statement)) continue;
    co_return fail(SqlState::kReadOnlySqlTransaction, fmt::format("cannot execute {} in a read-only transaction", statement.tag));
  }
  co_return Result<void>();
}

Task<Result<std::vector<StatementResult>>> QueryService::execute_all(const PreparedQueries* queries, runtime::StopToken cancel) {
  QueryControl control(context_, queries->text, queries->caller, cancel);
  std::vector<StatementResult> results;
  for (const sql::Prepared& prepared : queries->statements) {
    WEIR_CO_CHECK(control.check());
    control.begin_statement();
    WEIR_CO_TRY(StatementResult result, co_await execute_one(&prepared, queries, &control));
    results.push_back(std::move(result));
  }
  const uint64_t bytes = control.result_bytes();
  control.set_result_bytes(0);
  WEIR_CO_TRY(const std::shared_ptr<const void> memory, control.reserve_result(bytes));
  for (StatementResult& result : results) {
    if (result.rows) result.rows->memory = memory;
  }
  co_return results;
}

Task<Result<StatementResult>> QueryService::execute_one(const sql::Prepared* prepared, const PreparedQueries* queries,
                                                        QueryControl* control) {
  if (const auto* const text = std::get_if<sql::TextResult>(&prepared->what)) {
    Warnings warnings = co_await warnings_.all_for(text, &queries->caller);
    std::string shown = co_await with_versions(&*deployment_, &privileges_, text, &queries->caller);
    co_return StatementResult{.tag = prepared->tag, .text = std::move(shown), .warnings = std::move(warnings)};
  }
  if (std::holds_alternative<sql::RefreshView>(prepared->what)) {
    WEIR_CO_CHECK(co_await refresh_views(&context_, deployment_, prepared->reads, control, Refresh::kDurable));
    std::vector<WarningSubject> subjects{warnings_.subject(prepared->reads.front())};
    Warnings warnings = co_await warnings_.all(std::move(subjects), &queries->caller);
    co_return StatementResult{.tag = prepared->tag, .text = "", .warnings = std::move(warnings)};
  }
  if (const auto* const rows = std::get_if<sql::InsertRows>(&prepared->what)) {
    if (rows->kind == sql::InsertRows::Kind::kCreate)
      WEIR_CO_CHECK(co_await refresh_views(&context_, deployment_, prepared->reads, control));
    co_return co_await writer_.write_rows(prepared, queries, control);
  }
  if (const auto* const query = std::get_if<sql::AnalyzeQuery>(&prepared->what))
    co_return co_await analyze(query, queries, control);
  if (const auto* const steps = std::get_if<sql::ShowSteps>(&prepared->what))
    co_return co_await show_.show_steps(steps, &queries->caller);
  if (const auto* const show = std::get_if<sql::ShowStatus>(&prepared->what))
    co_return co_await show_.show_status(*show, &queries->caller);
  if (std::holds_alternative<sql::AccessChange>(prepared->what)) co_return co_await access_.execute(prepared, &queries->caller);
  if (std::holds_alternative<sql::ShowJobs>(prepared->what)) co_return co_await show_.show_jobs(&queries->caller);
  if (std::holds_alternative<sql::Subscribe>(prepared->what)) {
    co_return fail(SqlState::kFeatureNotSupported,
                   "SUBSCRIBE requires a streaming result; send it alone, through a PostgreSQL client or POST /api/query");
  }
  WEIR_CO_TRY(ViewRows rows, co_await run_select(&std::get<sql::SelectRows>(prepared->what), queries, control));
  std::string tag = fmt::format("SELECT {}", rows.rows.size());
  co_return StatementResult{.tag = std::move(tag), .text = "", .rows = std::move(rows)};
}

Task<Result<Warnings>> QueryService::stream_rows(const sql::SelectRows* statement, const PreparedQueries* queries,
                                                 QueryControl* control, Consumer consume, bool is_fast) {
  QueryRun query(context_.env, *statement, *control, {});
  WEIR_CO_CHECK(co_await run(&query, statement, queries, control));
  while (const std::optional<columnar::Batch> batch = query.take()) {
    constexpr uint32_t kInlineRowsMax = 16;
    if (is_fast && batch->rows <= kInlineRowsMax && !query.has_ready()) control->skip_handoff();
    size_t bytes = 0;
    const auto work = [&]() -> Result<void> {
      WEIR_TRY(bytes, consume(*batch));
      return {};
    };
    WEIR_CO_CHECK(co_await control->run_once(work));
    control->set_result_bytes(control->result_bytes() + bytes);
    WEIR_CO_CHECK(control->check());
  }
  co_return query.warnings();
}

Task<Result<ViewRows>> QueryService::run_select(const sql::SelectRows* statement, const PreparedQueries* queries,
                                                QueryControl* control) {
  QueryRun query(context_.env, *statement, *control, {});
  WEIR_CO_CHECK(co_await run(&query, statement, queries, control));
  co_return co_await take_values(&query, control);
}

Task<Result<StatementResult>> QueryService::analyze(const sql::AnalyzeQuery* statement, const PreparedQueries* queries,
                                                    QueryControl* control) {
  const MonoTime began = context_.env.executor.now();
  QueryRun query(context_.env, statement->query, *control, {.prefers_log_order = false, .is_analyzed = true});
  WEIR_CO_CHECK(co_await run(&query, &statement->query, queries, control));
  const sql::Catalog& catalog = queries->visible_catalog ? *queries->visible_catalog : store_.objects().catalog;
  co_return analysis_of(*statement, query, catalog, context_.env.executor.now() - began);
}

Task<Result<void>> QueryService::run(QueryRun* query, const sql::SelectRows* statement, const PreparedQueries* queries,
                                     QueryControl* control) {
  if (statement->backtest != nullptr) {
    WEIR_CO_CHECK(co_await backtests_.run(query, statement->backtest.get(), queries, control));
    co_return check_complete_result(*queries->request, query->warnings());
  }
  co_await enable_effects(query, queries);
  WEIR_CO_CHECK(co_await wait_for_own_writes(&context_, deployment_, queries->request.get(), &query->inputs(), control));
  std::vector<std::string> stored = query->inputs();
  std::erase_if(stored, [&](const std::string& name) { return store_.objects().definitions.source(name) != nullptr; });
  co_await deployment_->load(std::move(stored), kLoadTimeMax, control->token());
  sql::Catalog listed = queries->visible_catalog ? *queries->visible_catalog : store_.objects().catalog;
  if (std::ranges::any_of(query->inputs(), lists_grants)) WEIR_CO_CHECK(co_await access_.add_grants(&listed, &queries->caller));
  const AlertScope scope = co_await system_views_.scope_of(&query->inputs(), &privileges_, &queries->caller);
  const Result<void> sampled = co_await system_views_.prepare(query->inputs(), scope, control->token());
  WEIR_CO_CHECK(control->check());
  WEIR_CO_CHECK(sampled);
  std::vector<streams::SourceDefinition> sources;
  std::vector<std::string> views;
  std::vector<WarningSubject> subjects;
  for (size_t input = 0; input < query->inputs().size(); ++input) {
    const std::string& name = query->inputs()[input];
    const std::string_view relation = sql::parse_leaf_name(name).relation;
    const auto topic = std::ranges::find(queries->topics, relation, &streams::SourceDefinition::name);
    if (topic != queries->topics.end()) {
      sources.emplace_back(*topic).name = name;
      WarningSubject direct{.name = {}, .status = {}};
      direct.status.input_warnings = deployment_->jobs().readers().warnings_of(topic->topic);
      if (!direct.status.input_warnings.empty()) subjects.push_back(std::move(direct));
    } else if (sql::system_table(name) != nullptr && !sql::is_system_view(name)) {
      listed.set_session(session_of(queries->request));
      query->computation().add_system_table(input, listed);
    } else if (system_views_.contains(name)) {
      query->warn(system_views_.warning(name, scope));
      query->computation().add_snapshot(input, system_views_.view(name, scope).pin());
    } else if (const streams::SourceDefinition* const source = store_.objects().definitions.source(relation)) {
      WEIR_CO_CHECK(check_as_planned(*statement->plan, name, store_.objects().catalog));
      sources.emplace_back(*source).name = name;
      sources.back().late_topic.clear();  // nothing is late in a query
      WarningSubject read = warnings_.subject(relation);
      if (std::string remedy = skipped_records_remedy(read); !remedy.empty())
        query->set_skipped_records_remedy(std::move(remedy));
      if (!read.connectors.empty() || !read.status.input_warnings.empty()) subjects.push_back(std::move(read));
    } else {
      views.push_back(name);
    }
  }
  WEIR_CO_CHECK(co_await wait_for_views(&context_, deployment_, statement->plan.get(), views, true, control, statement));
  // All views are pinned at the same moment.
  for (const std::string& name : views) {
    subjects.push_back(warnings_.subject(name));
    query->computation().add_snapshot(input_named(*query, name), pin_for_query(*serving_view(*deployment_, name), statement));
  }
  for (const std::string& name : misreading_plain_views(*queries, store_.objects().catalog))
    subjects.push_back(warnings_.subject(name));
  const std::vector<std::vector<Warning>> warnings = co_await warnings_.each(std::move(subjects), &queries->caller);
  for (const std::vector<Warning>& of_one : warnings) {
    for (const Warning& warning : of_one) query->warn(warning);
  }
  if (privileges_.is_restricted(queries->caller) && !sources.empty()) {
    const Names topics(std::from_range, sources | std::views::transform(&streams::SourceDefinition::topic));
    const Names readable =
        co_await privileges_.allowed_topics(&queries->caller, auth::Permission::kRead, {std::from_range, topics});
    if (readable != topics) query->hide_skipped_records();
  }
  if (!sources.empty()) co_await read_caches(query, statement, &sources, queries->request->table_ticket, control);
  WEIR_CO_CHECK(check_complete_result(*queries->request, query->warnings()));
  Result<void> done;
  if (!sources.empty()) done = co_await read_sources(query, std::move(sources), control);
  if (done) done = check_complete_result(*queries->request, query->warnings());
  if (done) done = co_await query->finish();
  if (!done) co_return fail(caches_.with_cache_failure(done.error(), query->inputs()));
  co_return co_await finish_effects(&queries->request->session, control);
}

Task<void> QueryService::read_caches(QueryRun* query, const sql::SelectRows* statement,
                                     std::vector<streams::SourceDefinition>* sources, uint64_t ticket, QueryControl* control) {
  QueryComputation& computation = query->computation();
  const std::vector<TableRead> reads = table_reads_of(*computation.plan());
  const std::vector<CachedTable> tables = co_await caches_.read(&reads, ticket, control->token(), statement);
  if (tables.empty()) co_return;
  std::vector<std::string> names;
  for (const CachedTable& table : tables) {
    names.push_back(table.name);
    computation.add_snapshot(input_named(*query, table.name), table.rows);
    query->warn_of_bad_records(table.bad_records, table.last_bad_record, table.issues);
  }
  computation.set_plan(with_cached_tables(computation.plan(), names));
  std::erase_if(*sources, [&](const streams::SourceDefinition& source) { return std::ranges::contains(names, source.name); });
  // UPDATE and DELETE hold the lock of their table, and usually read one row.
  if (ticket != 0 && has_cheap_steps(*computation.plan()) && !tables.front().rows->summary().is_spilled) control->skip_handoff();
}

Task<Result<void>> QueryService::read_sources(QueryRun* query, std::vector<streams::SourceDefinition> sources,
                                              QueryControl* control) {
  const auto patience = [&] {
    return client::Patience{Deadline::at(context_.env.executor.now() + kTopicNamesMax), control->token()};
  };
  std::vector<streams::SourceDefinition> replayed;
  for (const streams::SourceDefinition& source : sources) {
    const sql::LeafName name = sql::parse_leaf_name(source.name);
    if (!name.as_of_us) continue;
    if (source.range.starts_at_log_end) {
      co_return fail(SqlState::kFeatureNotSupported,
                     fmt::format("AS OF cannot replay source \"{}\", which starts at the latest offset", name.relation));
    }
    WEIR_CO_CHECK(co_await check_log_starts(&context_.cluster, &source, patience()));
    replayed.push_back(source);
  }
  WEIR_CO_CHECK(co_await scans_.read(query, std::move(sources), control));
  for (const streams::SourceDefinition& source : replayed) {
    const columnar::TimestampUs as_of_us = sql::parse_leaf_name(source.name).as_of_us.value_or(0);
    WEIR_CO_CHECK(co_await check_not_compacted(&context_.cluster, &source, as_of_us, patience()));
    WEIR_CO_CHECK(co_await check_log_starts(&context_.cluster, &source, patience()));
  }
  co_return Result<void>();
}

Task<void> QueryService::enable_effects(const QueryRun* query, const PreparedQueries* queries) {
  Request& request = *queries->request;
  request.session.is_running = true;
  if (!request.session.has_signal_call && !std::ranges::contains(query->inputs(), "pg_catalog.pg_stat_activity")) co_return;
  request.session.is_superuser = true;
  if (privileges_.is_restricted(request.caller))
    request.session.is_superuser = co_await context_.options.authorizer->may_alter_cluster(request.caller);
}

Task<Result<void>> QueryService::finish_effects(sql::SessionContext* session, QueryControl* control) {
  if (!session->has_effect_call()) co_return Result<void>();
  WEIR_CO_CHECK(sql::check_effects(*session));
  session->effects.sleeps = 0;
  constexpr double kSleepSecondsMax = 1e9;  // fits a Duration
  const std::chrono::duration<double> length(std::clamp(std::exchange(session->effects.sleep_seconds, 0), 0.0, kSleepSecondsMax));
  runtime::Executor& executor = context_.env.executor;
  (void)co_await runtime::sleep_until(executor, executor.now() + std::chrono::ceil<Duration>(length), control->token());
  co_return control->check();
}

Task<void> QueryService::close() {
  while (!cursors_.empty()) co_await close_cursor(cursors_.begin()->first);
  (void)co_await tasks_.join();
  co_await writer_.close();
  co_await caches_.close();
}

bool is_job_statement(const sql::Prepared& statement) {
  return std::holds_alternative<sql::MoveJob>(statement.what) || std::holds_alternative<sql::RestoreCatalog>(statement.what);
}

}  // namespace weir::engine
