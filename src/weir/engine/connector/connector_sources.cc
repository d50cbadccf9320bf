#include "weir/engine/connector/connector_sources.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/base/topic_name.h"
#include "weir/connect/source_topics.h"
#include "weir/engine/catalog/source_definition.h"
#include "weir/engine/connector/running_source.h"
#include "weir/engine/failover/failover.h"
#include "weir/engine/failover/job_reports.h"
#include "weir/engine/failover/local_files.h"
#include "weir/engine/failover/owner_requests.h"
#include "weir/engine/table/table_topic.h"
#include "weir/engine/view_warnings.h"
#include "weir/sql/binder/statements.h"

namespace weir::engine {
namespace {

constexpr Duration kSourceTopicsTimeMax = 30s;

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

// RESUME and a repeated CREATE retry at once, also after a permanent error. A later statement may have dropped the source.
std::vector<SourceRequest> requests_of_statements(const std::vector<sql::Prepared>& statements, const Objects& objects,
                                                  uint64_t revision) {
  std::vector<SourceRequest> requests;
  for (const sql::Prepared& statement : statements) {
    const auto* const pause = std::get_if<sql::SetPaused>(&statement.what);
    const sql::ObjectPtr created = statement.is_skipped ? nullptr : sql::object_of(statement);
    SourceRequest request{.source = pause != nullptr     ? pause->name
                                    : created != nullptr ? created->name
                                                         : "",
                          .revision = revision};
    if (const auto* const snapshot = std::get_if<sql::SnapshotTable>(&statement.what))
      request = {
          .action = SourceRequest::Action::kSnapshot, .source = snapshot->source, .table = snapshot->table, .revision = revision};
    if (connector_source_in(objects, request.source) != nullptr) requests.push_back(std::move(request));
  }
  return requests;
}

// The owner would delete the topics of the new definition.
Result<void> reject_pending_clean_up(const CatalogState& catalog, const std::string& source) {
  for (const SourceRequest& request : source_requests(catalog)) {
    if (request.source != source || request.action != SourceRequest::Action::kCleanUp) continue;
    return fail(SqlState::kObjectNotInPrerequisiteState,
                fmt::format("the topics of an earlier definition of source \"{}\" are still being deleted; try again", source));
  }
  return {};
}

}  // namespace

bool has_source_connector(const ObjectEntry* entry) {
  return entry != nullptr && entry->resolution != nullptr && entry->resolution->properties.contains("connector");
}

ConnectorSources::ConnectorSources(EngineContext& context, const ObjectStore& store) : context_(context), store_(store) {
  context.sources = this;
}

ConnectorSources::~ConnectorSources() = default;

bool ConnectorSources::is_shared() const { return context_.failover->is_active(); }

std::string ConnectorSources::pause_reason(const ObjectEntry& source) const {
  const auto denied = unauthorized_.find(source.name);
  return source.pause ? source.pause->reason : denied != unauthorized_.end() ? denied->second.message() : "";
}

std::optional<connect::Status> ConnectorSources::status(std::string_view name) const {
  if (!is_shared()) {
    const auto found = sources_.find(name);
    return found == sources_.end() ? std::nullopt : std::optional(found->second->status());
  }
  const sql::ObjectPtr source = connector_source_in(store_.objects(), name);
  if (source == nullptr) return std::nullopt;
  std::optional<connect::Status> known = context_.failover->sources().status(name);
  if (!known) known = context_.reports->source_status(name);
  connect::Status status = known.value_or(connect::Status());
  status.connector = source->source_connector->connector.value;
  // The owner may not have applied or published a pause, or its end.
  const std::string reason = pause_reason(*store_.objects().entry(name));
  if (status.state != connect::State::kPaused) return with_pause(std::move(status), reason);
  if (reason.empty()) {
    status.state = connect::State::kStarting;
    status.warnings.clear();
  }
  return status;
}

std::vector<std::pair<std::string, connect::Status>> ConnectorSources::inputs_of(std::string_view name) const {
  std::vector<std::pair<std::string, connect::Status>> inputs;
  std::set<std::string_view> seen;
  for (std::vector<std::string_view> open{name}; (is_shared() || !sources_.empty()) && !open.empty();) {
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
  // The files of another member cannot be checked here. Its source reports the same errors.
  const std::string member = file_member_of(context_.failover->catalog().latest(), request->object);
  if (old != nullptr && !member.empty() && member != context_.failover->member())
    co_return resolution_of_tables(options.connector.value, {});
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
    WEIR_CO_CHECK(reject_pending_clean_up(context_.failover->catalog().latest(), name));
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
    const sql::ObjectPtr source = connector_source_in(before, entry.name);
    const bool is_dropped = !has_source_connector(next->entry(entry.name));
    const ObsoleteTopics topics = obsolete_source_topics(before, *next, entry.name);
    for (const std::string& topic : topics.kept)
      append_warning(result->warning, leftover_topic_warning(topic, "its table could not be loaded"));
    if (is_dropped && source == nullptr && !entry.resolution->relations.empty()) {
      const std::string warning = fmt::format(
          "source \"{}\": its statement could not be loaded, so its replication slot, which retains WAL, and its publication are "
          "left behind; find them in pg_replication_slots and pg_publication, and drop them",
          entry.name);
      context_.env.log.warning("{}", warning);
      append_warning(result->warning, warning);
    }
    if (is_shared()) continue;
    const auto running = sources_.find(entry.name);
    if (running != sources_.end() && !is_same_connector_source(connector_source_in(*next, entry.name), source))
      co_await running->second->stop();
    obsolete.insert(obsolete.end(), topics.deleted.begin(), topics.deleted.end());
    if (!is_dropped || source == nullptr) continue;
    const std::string leftovers = co_await remove_remote_resources(&context_, entry.name, *source->source_connector);
    append_warning(result->warning, leftovers);
  }
  co_return obsolete;
}

Task<Result<void>> ConnectorSources::end_change(std::vector<std::string> obsolete, const std::vector<sql::Prepared>* statements,
                                                StatementResult* result) {
  const std::vector<SourceRequest> requests =
      requests_of_statements(*statements, store_.objects(), context_.failover->revision());
  if (is_shared()) {
    if (requests.empty()) co_return Result<void>();
    const auto add = [&](CatalogState& catalog) -> Result<bool> {
      for (size_t i = 0; i < requests.size(); ++i) add_source_request(requests[i], i + 1, catalog);
      return true;
    };
    const Result<void> added = co_await context_.failover->catalog().update(add, context_.patience(kSourceTopicsTimeMax));
    if (!added)
      co_return fail(added.error().within("the change is stored, but the request to retry or to take a snapshot is not"));
    co_return added;
  }
  const std::string leftovers = co_await delete_source_topics(&context_, std::move(obsolete));
  append_warning(result->warning, leftovers);
  for (const SourceRequest& request : requests) {
    const auto source = sources_.find(request.source);
    if (request.action == SourceRequest::Action::kApply && source != sources_.end() && source->second->has_failed())
      co_await source->second->stop_task();
  }
  co_await reconcile();
  runtime::Executor& executor = context_.env.executor;
  const auto is_starting = [&](const SourceRequest& request) {
    return request.action == SourceRequest::Action::kApply && status(request.source)->state == connect::State::kStarting;
  };
  for (const MonoTime end = executor.now() + RunningSource::kStartTimeMax;
       executor.now() < end && std::ranges::any_of(requests, is_starting);)
    (void)co_await runtime::sleep_until(executor, executor.now() + RunningSource::kStartPoll);
  for (const SourceRequest& request : requests) {
    if (request.action == SourceRequest::Action::kSnapshot)
      WEIR_CO_CHECK(co_await sources_.at(request.source)->snapshot(request.table));
  }
  co_return Result<void>();
}

Task<void> ConnectorSources::reconcile() {
  const Objects& objects = store_.objects();
  for (auto source = sources_.begin(); source != sources_.end();) {
    const bool is_removed = is_shared() || connector_source_in(objects, source->first) == nullptr;
    if (is_removed) co_await source->second->stop();
    source = is_removed ? sources_.erase(source) : std::next(source);
  }
  if (is_shared()) co_return;
  for (const ObjectEntry& entry : objects.file.objects) {
    const sql::ObjectPtr object = connector_source_in(objects, entry.name);
    if (object == nullptr) continue;
    std::unique_ptr<RunningSource>& source = sources_[entry.name];
    if (source == nullptr) source = std::make_unique<RunningSource>(context_, nullptr);
    if (source->is_outdated(object, pause_reason(entry))) co_await source->stop_task();
    source->start(object, objects, pause_reason(entry));
  }
}

Task<void> ConnectorSources::stop_all() {
  for (const auto& [name, source] : sources_) source->request_stop();
  for (const auto& [name, source] : sources_) co_await source->stop();
  sources_.clear();
}

}  // namespace weir::engine
