#include "weir/engine/connector_sources.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/base/topic_name.h"
#include "weir/connect/source_task.h"
#include "weir/engine/table_topic.h"
#include "weir/engine/view_warnings.h"
#include "weir/runtime/task_group.h"
#include "weir/sql/binder/statements.h"

namespace weir::engine {
namespace {

constexpr Duration kSourceTopicsTimeMax = 30s;
constexpr Duration kSourceRemoteTimeMax = 15s;  // for DROP and SNAPSHOT
constexpr Duration kSourceStartTimeMax = 2s;    // CREATE waits this long, so that a source usually runs when it returns
constexpr Duration kSourceStartPoll = 10ms;
constexpr Duration kSourceMonitorInterval = 10s;

sql::ObjectPtr connector_source_in(const Objects& objects, std::string_view name) {
  const auto found = objects.catalog.all().find(name);
  return found != objects.catalog.all().end() && found->second->source_connector != nullptr ? found->second : nullptr;
}

// The topics of the tables that are stored with a source. `source` may be null.
std::set<std::string> stored_table_topics(const ObjectEntry* source) {
  std::set<std::string> topics;
  if (!has_source_connector(source)) return topics;
  for (const sql::ResolvedRelation& table : source->resolution->relations) {
    if (const auto topic = table.properties.find("topic"); topic != table.properties.end()) topics.insert(topic->second);
  }
  return topics;
}

void warn_about_leftover_topic(const std::string& topic, const std::string& reason, StatementResult& result) {
  append_warning(
      result.warning,
      warning_line(fmt::format("topic \"{0}\" is left behind ({1}); to delete it, run: weir topic delete {0}", topic, reason)));
}

bool is_same_connector_source(const sql::ObjectPtr& a, const sql::ObjectPtr& b) {
  return a != nullptr && b != nullptr && a->text == b->text && *a->resolution == *b->resolution;
}

std::vector<connect::SourceTable> tables_of_source(const sql::Object& source, const Objects& objects) {
  if (!source.topic.empty()) return {{.name = source.name, .topic = source.topic}};
  std::vector<connect::SourceTable> tables;
  for (const sql::ResolvedRelation& relation : source.resolution->relations) {
    const streams::SourceDefinition* const defined = objects.definitions.source(source.name + "." + relation.name);
    if (defined == nullptr) continue;
    tables.push_back({.name = relation.name, .topic = defined->topic, .key = defined->key});
    for (size_t i = 0; i < defined->declared; ++i)
      tables.back().columns.push_back({defined->schema->fields[i].name, defined->schema->fields[i].type});
  }
  return tables;
}

Result<sql::Resolution> resolution_of_tables(const std::string& connector, const std::vector<connect::SourceTable>& tables) {
  sql::Resolution resolution{.relations = {}, .properties = {{"connector", connector}}};
  std::set<std::string_view> names;
  std::set<std::string_view> topics;
  for (const connect::SourceTable& table : tables) {
    if (!is_topic_name(table.topic))
      return fail(SqlState::kNameTooLong, fmt::format("\"{}\" is not a valid name for the topic of a table", table.topic));
    if (!names.insert(table.name).second || !topics.insert(table.topic).second)
      return fail(SqlState::kDuplicateTable, fmt::format("two tables are named \"{}\"; use a source for each", table.name));
    sql::ResolvedRelation relation{.name = table.name, .properties = {{"topic", table.topic}}};
    for (const connect::SourceTable::Column& column : table.columns)
      relation.columns.push_back({column.name, columnar::name_of(column.type)});
    for (const size_t column : table.key) relation.key.push_back(table.columns[column].name);
    resolution.relations.push_back(std::move(relation));
  }
  return resolution;
}

Task<Result<std::optional<connect::Checkpoint>>> stored_checkpoint(EngineContext* context, const std::string& name,
                                                                   const streams::ConnectorOptions& options) {
  return connect::read_checkpoint(&context->cluster, name, options.connector.value, client::Isolation::kReadCommitted,
                                  context->patience(kSourceTopicsTimeMax));
}

// A change is a difference between two sets of objects, in which such a source would appear to continue.
Result<void> reject_recreation(const Objects& before, const Objects& next, const std::vector<sql::Prepared>& statements) {
  for (const sql::Prepared& statement : statements) {
    const auto* const drop = std::get_if<sql::DropObjects>(&statement.what);
    for (size_t i = 0; drop != nullptr && i < drop->names.size(); ++i) {
      if (connector_source_in(before, drop->names[i]) == nullptr || connector_source_in(next, drop->names[i]) == nullptr)
        continue;
      return fail(SqlState::kFeatureNotSupported,
                  fmt::format("cannot drop and create source \"{}\" in one request; send the statements separately to start "
                              "over, or use CREATE OR REPLACE to continue",
                              drop->names[i]));
    }
  }
  return {};
}

}  // namespace

bool has_source_connector(const ObjectEntry* entry) {
  return entry != nullptr && entry->resolution != nullptr && entry->resolution->properties.contains("connector");
}

struct ConnectorSources::Source {
  explicit Source(runtime::Executor& executor) : tasks(executor), monitors(executor) {}

  static Task<void> run(Source* self) { co_await self->task->run(self->stop.token()); }
  Task<void> stop_task() {
    stop.request_stop();
    (void)co_await tasks.join();
    task.reset();
    stop = {};
  }

  static Task<void> monitor(Source* self, EngineContext* context) {
    runtime::Executor& executor = context->env.executor;
    const runtime::StopToken stopping = self->monitor_stop.token();
    while (co_await runtime::sleep_until(executor, executor.now() + kSourceMonitorInterval, stopping)) {
      const sql::ObjectPtr source = self->object;
      const auto connector = connect::make_source_connector(context->connectors, {source->name, context->cluster.cluster_id()},
                                                            *source->source_connector);
      if (!connector || context->cluster.cluster_id().empty()) continue;
      const auto warnings = co_await (*connector)->monitor({Deadline::at(executor.now() + kSourceRemoteTimeMax), stopping});
      co_await (*connector)->close();
      // A source that is retrying reports the same error itself.
      self->monitor_warnings = warnings.value_or(std::vector<std::string>());
      if (!warnings && self->status.state != connect::State::kRetrying)
        self->monitor_warnings.push_back("cannot monitor the other system: " + warnings.error().message());
    }
  }
  Task<void> stop_all_tasks() {
    monitor_stop.request_stop();
    co_await stop_task();
    (void)co_await monitors.join();
    monitor_stop = {};
  }

  sql::ObjectPtr object;
  connect::Status status;
  std::string pause_reason;
  std::unique_ptr<connect::SourceTask> task;  // null while the source is paused
  runtime::StopSource stop;
  std::vector<std::string> monitor_warnings;
  runtime::StopSource monitor_stop;
  runtime::TaskGroup tasks;
  runtime::TaskGroup monitors;
};

ConnectorSources::ConnectorSources(EngineContext& context, const ObjectStore& store) : context_(context), store_(store) {
  context.sources = this;
}

ConnectorSources::~ConnectorSources() = default;

std::optional<connect::Status> ConnectorSources::status(std::string_view name) const {
  const auto found = sources_.find(name);
  if (found == sources_.end()) return std::nullopt;
  connect::Status status = found->second->status;
  if (!found->second->pause_reason.empty()) {
    status.state = connect::State::kPaused;
    status.lag_ms = status.lag_bytes = -1;
    status.warnings = {found->second->pause_reason};
  }
  for (const std::string& warning : found->second->monitor_warnings) status.warnings.push_back(warning);
  return status;
}

std::vector<std::pair<std::string, connect::Status>> ConnectorSources::inputs_of(std::string_view name) const {
  std::vector<std::pair<std::string, connect::Status>> inputs;
  std::set<std::string_view> seen;
  for (std::vector<std::string_view> open{name}; !sources_.empty() && !open.empty();) {
    const sql::ObjectPtr object = store_.objects().catalog.find(open.back());
    open.pop_back();
    if (object == nullptr || !seen.insert(object->name).second) continue;
    open.insert(open.end(), object->reads.begin(), object->reads.end());
    if (std::optional<connect::Status> found = status(object->name)) inputs.emplace_back(object->name, std::move(*found));
  }
  return inputs;
}

Task<Result<sql::Resolution>> ConnectorSources::resolve(sql::ResolveRequest* request, client::Patience patience) {
  const streams::ConnectorOptions& options = *request->connector;
  const sql::ObjectPtr old = connector_source_in(store_.objects(), request->object);
  if (old != nullptr && old->source_connector->connector.value != options.connector.value)
    co_return fail(SqlState::kWrongObjectType, "cannot change the connector of a source; drop the source first");
  WEIR_CO_TRY(const auto checkpoint, co_await stored_checkpoint(&context_, request->object, options));
  auto connector = connect::make_source_connector(context_.connectors, {request->object, context_.cluster.cluster_id()}, options);
  if (!connector) {
    const SqlDetail* const detail = connector.error().sql_detail();
    if (detail != nullptr && detail->position > 0 && !request->is_refresh) request->at = {detail->position - 1, detail->position};
    co_return fail(connector.error());
  }
  const auto tables = co_await (*connector)->describe(checkpoint ? checkpoint->position : "", patience);
  co_await (*connector)->close();
  if (!tables) co_return fail(tables.error());
  co_return resolution_of_tables(options.connector.value, *tables);
}

Task<Result<void>> ConnectorSources::check(const Objects* next, const std::vector<sql::Prepared>* statements,
                                           StatementResult* result) {
  const Objects& before = store_.objects();
  WEIR_CO_CHECK(reject_recreation(before, *next, *statements));
  for (const auto& [name, source] : next->catalog.all()) {
    const sql::ObjectPtr old = connector_source_in(before, name);
    if (source->source_connector == nullptr || is_same_connector_source(old, source)) continue;
    WEIR_CO_TRY(const auto checkpoint, co_await stored_checkpoint(&context_, name, *source->source_connector));
    if (old == nullptr && checkpoint) {
      append_warning(result->notice, fmt::format("source \"{}\" continues from the position in topic \"{}\"; to start over, drop "
                                                 "the source and create it again",
                                                 name, connect::checkpoint_topic_of(name)));
    }
    if (old != nullptr && old->topic != source->topic) {
      append_warning(result->warning, fmt::format("source \"{}\" continues at its position, so the earlier lines are only in "
                                                  "topic \"{}\"",
                                                  name, old->topic));
    }
    const std::vector<connect::SourceTable> tables = tables_of_source(*source, *next);
    const std::set<std::string> own_topics = stored_table_topics(before.entry(name));
    for (const connect::SourceTable& table : tables) {
      if (own_topics.contains(table.topic) || (old != nullptr && old->topic == table.topic)) continue;
      const client::Patience patience = context_.patience(kSourceTopicsTimeMax);
      WEIR_CO_TRY(const std::vector<client::TopicPtr> existing, co_await context_.cluster.refresh({table.topic}, patience));
      if (existing.empty()) continue;
      WEIR_CO_TRY(const bool is_foreign,
                  co_await connect::has_foreign_records(&context_.cluster, table.topic, &checkpoint, patience));
      if (is_foreign && !table.columns.empty()) co_return fail(connect::foreign_records_error(table.topic));
      // A consumer may have created the topic, with the broker's retention.
      RowTopic topic{.name = table.topic, .has_key = true, .keeps_all_rows = !table.columns.empty()};
      const std::string warning = co_await retention_warning(&context_.cluster, std::move(topic), patience);
      append_warning(result->warning, warning);
      if (!is_foreign) continue;
      append_warning(result->warning, fmt::format("topic \"{}\" already has records, which source \"{}\" shows too; if they came "
                                                  "from the same file, its lines appear twice",
                                                  table.topic, name));
    }
  }
  co_return Result<void>();
}

Task<void> ConnectorSources::remove_remote_resources(sql::ObjectPtr source, StatementResult* result) {
  Result<void> dropped;
  if (source->source_connector != nullptr) {
    const auto connector = connect::make_source_connector(context_.connectors, {source->name, context_.cluster.cluster_id()},
                                                          *source->source_connector);
    if (connector) {
      dropped = co_await (*connector)->drop(context_.patience(kSourceRemoteTimeMax));
      co_await (*connector)->close();
    } else {
      dropped = fail(connector.error());
    }
  } else if (!source->resolution->relations.empty()) {
    dropped = fail(SqlState::kObjectNotInPrerequisiteState,
                   "its statement could not be loaded, so its replication slot, which retains WAL, and its publication are left "
                   "behind; find them in pg_replication_slots and pg_publication, and drop them");
  }
  if (dropped) co_return;
  const std::string warning = warning_line(fmt::format("source \"{}\": {}", source->name, dropped.error().message()));
  context_.env.log.warning("{}", warning);
  append_warning(result->warning, warning);
}

Task<Result<std::vector<std::string>>> ConnectorSources::begin_change(const Objects* next, StatementResult* result) {
  const Objects& before = store_.objects();
  for (const auto& [name, source] : next->catalog.all()) {
    if (source->source_connector == nullptr || is_same_connector_source(connector_source_in(before, name), source)) continue;
    const std::vector<connect::SourceTable> tables = tables_of_source(*source, *next);
    WEIR_CO_CHECK(
        co_await connect::create_source_topics(&context_.cluster, name, &tables, context_.patience(kSourceTopicsTimeMax)));
  }
  std::vector<std::string> obsolete;
  for (const ObjectEntry& entry : before.file.objects) {
    if (!has_source_connector(&entry)) continue;
    const sql::ObjectPtr source = before.catalog.find(entry.name);
    const auto running = sources_.find(entry.name);
    if (running != sources_.end() && !is_same_connector_source(connector_source_in(*next, entry.name), source))
      co_await running->second->stop_all_tasks();
    std::set<std::string> removed = stored_table_topics(&entry);
    for (const std::string& topic : stored_table_topics(next->entry(entry.name))) removed.erase(topic);
    // The permission to delete a topic is checked only for a table that could be planned.
    for (const auto& [name, table] : before.catalog.all()) {
      if (table->parent == entry.name && removed.erase(table->topic) > 0) obsolete.push_back(table->topic);
    }
    for (const std::string& topic : removed) warn_about_leftover_topic(topic, "its table could not be loaded", *result);
    if (has_source_connector(next->entry(entry.name))) continue;
    obsolete.push_back(connect::checkpoint_topic_of(entry.name));
    co_await remove_remote_resources(source, result);
  }
  co_return obsolete;
}

Task<Result<void>> ConnectorSources::end_change(std::vector<std::string> obsolete, const std::vector<sql::Prepared>* statements,
                                                StatementResult* result) {
  client::Admin admin(context_.cluster);
  const client::Patience patience = context_.patience(kSourceTopicsTimeMax);
  for (const std::string& topic : obsolete) {
    const Result<void> deleted = co_await admin.delete_topic(topic, patience);
    context_.cluster.forget(topic);
    if (!deleted && deleted.error().code() != ErrorCode::kUnknownTopicOrPartition)
      warn_about_leftover_topic(topic, deleted.error().describe(), *result);
  }
  // RESUME and a repeated CREATE retry at once, also after a permanent error.
  std::vector<std::string> named;
  for (const sql::Prepared& statement : *statements) {
    const auto* const pause = std::get_if<sql::SetPaused>(&statement.what);
    const sql::ObjectPtr created = statement.is_skipped ? nullptr : sql::object_of(statement);
    named.push_back(pause != nullptr ? pause->name : created != nullptr ? created->name : "");
    const auto source = sources_.find(named.back());
    if (source == sources_.end()) continue;
    const connect::State state = source->second->status.state;
    if (state == connect::State::kFailed || state == connect::State::kRetrying) co_await source->second->stop_task();
  }
  co_await reconcile();
  runtime::Executor& executor = context_.env.executor;
  const auto is_starting = [&](const std::string& name) {
    const std::optional<connect::Status> found = status(name);
    return found && found->state == connect::State::kStarting;
  };
  for (const MonoTime end = executor.now() + kSourceStartTimeMax;
       executor.now() < end && std::ranges::any_of(named, is_starting);)
    (void)co_await runtime::sleep_until(executor, executor.now() + kSourceStartPoll);
  for (const sql::Prepared& statement : *statements) {
    if (const auto* const table = std::get_if<sql::SnapshotTable>(&statement.what)) WEIR_CO_CHECK(co_await snapshot(table));
  }
  co_return Result<void>();
}

Task<Result<void>> ConnectorSources::snapshot(const sql::SnapshotTable* statement) {
  const std::optional<connect::Status> now = status(statement->source);
  if (!now) co_return Result<void>();  // a later statement has dropped it
  if (now->state == connect::State::kPaused || now->state == connect::State::kFailed || now->state == connect::State::kRetrying) {
    co_return fail(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("cannot start a snapshot, because source \"{}\" is in state {}", statement->source, name_of(now->state)));
  }
  const Source& source = *sources_.find(statement->source)->second;
  const std::vector<connect::SourceTable> tables = tables_of_source(*source.object, store_.objects());
  const auto table =
      std::ranges::find(tables, statement->table.substr(statement->source.size() + 1), &connect::SourceTable::name);
  if (table == tables.end()) co_return Result<void>();
  const Result<void> stored = co_await source.task->request_snapshot(static_cast<size_t>(table - tables.begin()),
                                                                     context_.patience(kSourceRemoteTimeMax));
  if (stored) co_return stored;
  co_return fail(
      SqlState::kObjectNotInPrerequisiteState,
      fmt::format("source \"{}\" has not confirmed the request; see SHOW CONNECTORS, and try again", statement->source));
}

Task<void> ConnectorSources::reconcile() {
  const Objects& objects = store_.objects();
  for (auto source = sources_.begin(); source != sources_.end();) {
    const bool is_dropped = connector_source_in(objects, source->first) == nullptr;
    if (is_dropped) co_await source->second->stop_all_tasks();
    source = is_dropped ? sources_.erase(source) : std::next(source);
  }
  for (const ObjectEntry& entry : objects.file.objects) {
    const sql::ObjectPtr object = connector_source_in(objects, entry.name);
    if (object == nullptr) continue;
    std::unique_ptr<Source>& source = sources_[entry.name];
    if (source == nullptr) source = std::make_unique<Source>(context_.env.executor);
    source->status.connector = object->source_connector->connector.value;
    const auto denied = unauthorized_.find(entry.name);
    source->pause_reason = entry.pause ? entry.pause->reason : denied != unauthorized_.end() ? denied->second.message() : "";
    if (source->task != nullptr && (!source->pause_reason.empty() || !is_same_connector_source(object, source->object)))
      co_await source->stop_task();
    source->object = object;
    if (source->monitors.empty()) source->monitors.spawn(&Source::monitor, source.get(), &context_);
    if (source->task != nullptr || !source->pause_reason.empty()) continue;
    source->status.state = connect::State::kStarting;
    source->task = std::make_unique<connect::SourceTask>(
        context_.connectors, context_.cluster,
        connect::SourceSpec{entry.name, *object->source_connector, tables_of_source(*object, objects)}, source->status);
    source->tasks.spawn(&Source::run, source.get());
  }
}

Task<void> ConnectorSources::stop_all() {
  for (const auto& [name, source] : sources_) source->stop.request_stop();
  for (const auto& [name, source] : sources_) co_await source->stop_all_tasks();
}

}  // namespace weir::engine
