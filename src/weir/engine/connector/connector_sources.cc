#include "weir/engine/connector/connector_sources.h"

#include <set>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/base/topic_name.h"
#include "weir/connect/source_topics.h"
#include "weir/engine/catalog/source_definition.h"
#include "weir/engine/connector/running_source.h"
#include "weir/engine/table/table_topic.h"
#include "weir/sql/binder/statement/statements.h"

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

std::map<std::string, sql::ObjectPtr> changed_connector_sources(const Objects& before, const Objects& next) {
  std::map<std::string, sql::ObjectPtr> changed;
  for (const ObjectEntry& entry : next.file.objects) {
    const sql::ObjectPtr source = has_source_connector(&entry) ? connector_source_in(next, entry.name) : nullptr;
    if (source != nullptr && !is_same_connector_source(connector_source_in(before, entry.name), source))
      changed[entry.name] = source;
  }
  return changed;
}

}  // namespace

Task<Result<sql::Resolution>> resolve_connector_source(EngineContext* context, const DeploymentStatus* deployment,
                                                       sql::ResolveRequest* request, client::Patience patience) {
  const streams::ConnectorOptions& options = *request->connector;
  const sql::ObjectPtr old = connector_source_in(deployment->objects(), request->object);
  if (old != nullptr && old->source_connector->connector.value != options.connector.value)
    co_return fail(SqlState::kWrongObjectType, "cannot change the connector of a source; drop the source first");
  WEIR_CO_TRY(const auto checkpoint, co_await stored_checkpoint(context, request->object, options));
  auto connector = connect::make_source_connector(context->connectors, {request->object, context->cluster.cluster_id()}, options);
  if (!connector) {
    const SqlDetail* const detail = connector.error().sql_detail();
    if (detail != nullptr && detail->position > 0 && !request->is_refresh) request->at = {detail->position - 1, detail->position};
    co_return fail(connector.error());
  }
  // The files of another member cannot be checked here. Its source reports the same errors.
  if (old != nullptr && deployment->uses_remote_files(request->object, options))
    co_return resolution_of_tables(options.connector.value, {});
  if (old != nullptr) (*connector)->set_declared_tables(tables_of_source(*old, deployment->objects()));
  const auto tables = co_await (*connector)->describe(checkpoint ? checkpoint->position : "", patience);
  co_await (*connector)->close();
  if (!tables) co_return fail(tables.error());
  co_return resolution_of_tables(options.connector.value, *tables);
}

Task<Result<void>> check_connector_sources(EngineContext* context, const ObjectStore* store, DdlChange change) {
  const Objects& next = change.plan.next;
  StatementResult& result = change.results.back();
  const Objects& before = store->objects();
  WEIR_CO_CHECK(reject_recreation(before, next, change.statements));
  for (const auto& [name, source] : changed_connector_sources(before, next)) {
    const sql::ObjectPtr old = connector_source_in(before, name);
    WEIR_CO_TRY(const auto checkpoint, co_await stored_checkpoint(context, name, *source->source_connector));
    if (old == nullptr && checkpoint) {
      append_warning(result.notices, fmt::format("source \"{}\" continues from the position in topic \"{}\"; to start over, drop "
                                                 "the source and create it again",
                                                 name, connect::checkpoint_topic_of(name)));
    }
    if (old != nullptr && old->topic != source->topic) {
      append_warning(result.warnings, fmt::format("source \"{}\" continues at its position, so the earlier lines are only in "
                                                  "topic \"{}\"",
                                                  name, old->topic));
    }
    for (const std::string& topic : obsolete_source_topics(before, next, name).deleted) {
      append_warning(
          result.warnings,
          fmt::format(R"(topic "{}" is deleted with its records, because source "{}" no longer has its table)", topic, name));
    }
    const std::vector<connect::SourceTable> tables = tables_of_source(*source, next);
    const std::set<std::string> own_topics = stored_table_topics(before.entry(name));
    for (const connect::SourceTable& table : tables) {
      if (own_topics.contains(table.topic) || (old != nullptr && old->topic == table.topic)) continue;
      const client::Patience patience = context->patience(kSourceTopicsTimeMax);
      WEIR_CO_TRY(const std::vector<client::TopicPtr> existing, co_await context->cluster.refresh({table.topic}, patience));
      if (existing.empty()) continue;
      WEIR_CO_TRY(const bool is_foreign, co_await connect::has_foreign_records(&context->connectors, &context->cluster, name,
                                                                               table.topic, &checkpoint, patience));
      if (is_foreign && !table.columns.empty()) co_return fail(connect::foreign_records_error(table.topic));
      // A consumer may have created the topic, with the broker's retention.
      RowTopic topic{.name = table.topic, .has_key = true, .keeps_all_rows = !table.columns.empty()};
      const std::string warning = co_await retention_warning(&context->cluster, std::move(topic), patience);
      append_warning(result.warnings, warning);
      if (!is_foreign) continue;
      append_warning(result.warnings, fmt::format("topic \"{}\" already has records, which source \"{}\" shows too; if they came "
                                                  "from the same file, its lines appear twice",
                                                  table.topic, name));
    }
  }
  co_return Result<void>();
}

Task<Result<void>> prepare_connector_sources(EngineContext* context, const ObjectStore* store, DdlChange change) {
  const Objects& next = change.plan.next;
  StatementResult& result = change.results.back();
  const Objects& before = store->objects();
  for (const auto& [name, source] : changed_connector_sources(before, next)) {
    const std::vector<connect::SourceTable> tables = tables_of_source(*source, next);
    WEIR_CO_CHECK(
        co_await connect::create_source_topics(&context->cluster, name, &tables, context->patience(kSourceTopicsTimeMax)));
  }
  for (const ObjectEntry& entry : before.file.objects) {
    if (!has_source_connector(&entry)) continue;
    const sql::ObjectPtr source = connector_source_in(before, entry.name);
    const bool is_dropped = !has_source_connector(next.entry(entry.name));
    const ObsoleteTopics topics = obsolete_source_topics(before, next, entry.name);
    for (const std::string& topic : topics.kept)
      append_warning(result.warnings, leftover_topic_warning(topic, "its table could not be loaded"));
    if (is_dropped && source == nullptr && !entry.resolution->relations.empty()) {
      const std::string warning = fmt::format(
          "source \"{}\": its statement could not be loaded, so its replication slot, which retains WAL, and its publication are "
          "left behind; find them in pg_replication_slots and pg_publication, and drop them",
          entry.name);
      context->env.log.warning("{}", warning);
      append_warning(result.warnings, warning);
    }
  }
  co_return Result<void>();
}

// A later statement may have dropped the source.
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

}  // namespace weir::engine
