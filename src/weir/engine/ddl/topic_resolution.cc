#include "weir/engine/ddl/topic_resolution.h"

#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/engine/ddl/change_event_checks.h"
#include "weir/engine/query/topic_columns.h"
#include "weir/engine/topic_configs.h"
#include "weir/sql/binder/statement/derived_columns.h"
#include "weir/sql/binder/statement/statement_parts.h"
#include "weir/streams/schema_registries.h"

namespace weir::engine {
namespace {

constexpr Duration kEventTopicTimeMax = 2s;

Task<Result<sql::SubjectSchemas>> read_subject(EngineContext* context, streams::RegistryLocation registry, std::string subject,
                                               client::Patience patience) {
  WEIR_CO_TRY(const streams::RegisteredSchema latest, co_await context->schemas.latest(registry, subject, patience));
  sql::SubjectSchemas schemas{latest.schema, latest.id};
  if (latest.schema->json() != nullptr) co_return schemas;
  WEIR_CO_TRY(const auto earlier, co_await context->schemas.earlier(registry, subject, latest.id, patience));
  for (const streams::RegisteredSchema& one : earlier) schemas.earlier.emplace_back(one.id, one.schema);
  co_return schemas;
}

// Empty if `part` has no schema, or if its subject is optional and does not exist.
Task<Result<sql::SubjectSchemas>> schema_of_part(EngineContext* context, streams::RegistryLocation registry,
                                                 streams::DataFormat part, std::string subject, bool is_optional,
                                                 client::Patience patience) {
  if (!part.uses_registry()) co_return sql::SubjectSchemas{part.schema};
  Result<sql::SubjectSchemas> found = co_await read_subject(context, std::move(registry), subject, patience);
  if (!found && (found.error().code() == ErrorCode::kUnavailable || found.error().code() == ErrorCode::kPermissionDenied) &&
      is_optional) {
    co_return fail(
        ErrorCode::kUnavailable,
        fmt::format("cannot check whether the keys have a schema in subject \"{}\": {}. If they have none, set key_format = "
                    "'json'; to use another subject, set key_format = 'registry' and key_subject",
                    subject, found.error().message()));
  }
  if (!found && found.error().code() != ErrorCode::kNotFound) co_return fail(found.error());
  if (!found && is_optional) co_return sql::SubjectSchemas();
  if (!found)
    co_return fail(SqlState::kUndefinedObject,
                   fmt::format("subject \"{}\" does not exist; register a schema, or declare the columns", subject));
  const schema::SchemaType wanted =
      part.kind == streams::FormatKind::kAvro ? schema::SchemaType::kAvro : schema::SchemaType::kProtobuf;
  if (part.kind == streams::FormatKind::kRegistry || found->latest->type() == wanted) co_return found;
  co_return fail(SqlState::kInvalidParameterValue, fmt::format("subject \"{}\" has a schema of type {}; use the format registry",
                                                               subject, name_of_type(found->latest->type())));
}

Task<Result<bool>> is_compacted_topic(client::Cluster* cluster, std::string topic, client::Patience patience) {
  WEIR_CO_TRY(const std::vector<client::TopicPtr> existing, co_await cluster->refresh({topic}, patience));
  if (existing.empty()) co_return false;
  WEIR_CO_TRY(const TopicConfigs configs, co_await read_topic_configs(cluster, topic, patience));
  co_return configs.is_compacted();
}

// Nullopt if the columns of topics.NAME are inferred.
std::optional<sql::ResolvedRelation> declared_relation(const Objects& objects, const sql::Catalog& visible,
                                                       const std::string& topic) {
  const streams::SourceDefinition* const source = objects.definitions.source_of_topic(topic, visible);
  if (source == nullptr) return std::nullopt;
  const sql::ObjectPtr object = objects.catalog.find(source->name);
  const bool has_resolved_columns = object->resolution != nullptr && !object->resolution->relations.empty();
  sql::ResolvedRelation relation = has_resolved_columns ? object->resolution->relations.front() : sql::ResolvedRelation();
  relation.name = topic;
  relation.properties[sql::kTopicDeclarationProperty] = object->text;
  return relation;
}

// TopicColumns suggests another topic, which the caller may not be allowed to see.
Error without_topic_suggestion(const Error& error, const std::string& topic) {
  if (error.code() != ErrorCode::kUnknownTopicOrPartition) return error;
  return {SqlState::kUndefinedTable, fmt::format("topic \"{}\" does not exist", topic)};
}

}  // namespace

Task<Result<sql::Resolution>> resolve_schemas(EngineContext* context, const sql::ResolveRequest* request,
                                              client::Patience patience) {
  const streams::RecordFormat& format = *request->format;
  const std::string& topic = request->topics.front();
  sql::TopicSchemas schemas;
  if (format.value.kind == streams::FormatKind::kDebezium) {
    TopicColumns columns(*context);
    const auto newest = co_await columns.newest_record(topic);
    if (!newest) co_return fail(without_topic_suggestion(newest.error(), topic));
    std::tie(schemas.event_key, schemas.event_value) = *newest;
  }
  streams::DataFormat key = format.key_or_default();
  if (!format.key && format.value.uses_registry()) key.kind = streams::FormatKind::kRegistry;
  WEIR_CO_TRY(schemas.value,
              co_await schema_of_part(context, format.registry, format.value, format.value_subject(topic), false, patience));
  WEIR_CO_TRY(schemas.key,
              co_await schema_of_part(context, format.registry, key, format.key_subject(topic), !format.key, patience));
  if (schemas.key.latest != nullptr || key.has_one_column()) {
    WEIR_CO_TRY(schemas.is_compacted, co_await is_compacted_topic(&context->cluster, topic, patience));
  }
  const bool keeps_columns = request->is_refresh && request->previous != nullptr && !request->previous->relations.empty();
  WEIR_CO_TRY(sql::ResolvedRelation relation,
              sql::relation_of_schemas(schemas, format, keeps_columns ? &request->previous->relations.front() : nullptr));
  relation.name = topic;
  if (sql::has_change_events(relation)) co_await note_change_events(context, request, &schemas, &relation, patience);
  co_return sql::Resolution{{std::move(relation)}};
}

Task<Result<sql::Resolution>> resolve_fields(EngineContext* context, const sql::ResolveRequest* request,
                                             client::Patience patience) {
  const streams::RecordFormat& format = *request->format;
  const std::string& topic = request->topics.front();
  sql::TopicSchemas schemas;
  std::string warning;
  for (int part = 0; part < 2 && warning.empty(); ++part) {
    if (!(part == 1 && format.key ? *format.key : format.value).uses_registry()) continue;
    const std::string subject = part == 0 ? format.value_subject(topic) : format.key_subject(topic);
    const Result<sql::SubjectSchemas> found = co_await read_subject(context, format.registry, subject, patience);
    if (found) (part == 0 ? schemas.value : schemas.key) = *found;
    if (found || found.error().code() == ErrorCode::kNotFound) continue;
    const ErrorCode code = found.error().code();
    if (code == ErrorCode::kCancelled || (request->is_refresh && code != ErrorCode::kPermissionDenied))
      co_return fail(found.error());
    warning = fmt::format(
        "cannot read subject \"{}\", so a column is NULL in records that are older than its name: {}. Later, refresh or replace "
        "\"{}\"",
        subject, found.error().message(), request->object);
  }
  // A statement that only changes columns or options must read the other columns as its views do.
  const bool has_previous = request->previous != nullptr && !request->previous->relations.empty();
  const sql::ResolvedRelation* previous = has_previous ? &request->previous->relations.front() : nullptr;
  const std::string origin = fmt::format("{} {} {}", format.registry.url, format.value_subject(topic), format.key_subject(topic));
  if (previous != nullptr && previous->name != origin) previous = nullptr;
  WEIR_CO_TRY(sql::ResolvedRelation relation, sql::relation_of_fields(schemas, format, previous, warning));
  relation.name = origin;
  // Like other sources, one of change events can be created before its topic, or while the brokers are unavailable.
  std::vector<std::string> names{topic};
  Result<std::vector<client::TopicPtr>> existing;
  if (format.value.kind == streams::FormatKind::kDebezium)
    existing = co_await context->cluster.refresh(std::move(names), context->patience(kEventTopicTimeMax));
  if (!existing && request->is_refresh) co_return fail(existing.error());
  if (existing && !existing->empty()) {
    TopicColumns columns(*context);
    WEIR_CO_TRY(std::tie(schemas.event_key, schemas.event_value), co_await columns.newest_record(topic));
  }
  co_await note_change_events(context, request, &schemas, &relation, context->patience(kEventTopicTimeMax));
  co_return sql::Resolution{{std::move(relation)}};
}

Task<Result<sql::Resolution>> resolve_topics(EngineContext* context, const ObjectStore* store, sql::Catalog visible,
                                             const sql::ResolveRequest* request) {
  TopicColumns columns(*context);
  sql::Resolution resolution;
  for (const std::string& topic : request->topics) {
    if (std::optional<sql::ResolvedRelation> declared = declared_relation(store->objects(), visible, topic)) {
      resolution.relations.push_back(std::move(*declared));
      continue;
    }
    const Result<streams::SourceDefinition> found = co_await columns.find(topic);
    if (!found) co_return fail(without_topic_suggestion(found.error(), topic));
    if (found->declared == 0)
      co_return fail(SqlState::kObjectNotInPrerequisiteState,
                     fmt::format("topic \"{}\" has no records from which to infer columns; declare a source", topic));
    resolution.relations.push_back({.name = topic, .properties = {{sql::kTopicDeclarationProperty, declaration_of(*found)}}});
    if (found->format != nullptr) sql::set_reader_schemas(*found->format, resolution.relations.back());
  }
  co_return resolution;
}

}  // namespace weir::engine
