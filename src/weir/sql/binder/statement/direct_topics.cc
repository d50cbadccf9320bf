#include "weir/sql/binder/statement/statement_parts.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/base/bytes.h"
#include "weir/codec/crc32.h"
#include "weir/sql/binder/expression/function_scope.h"
#include "weir/sql/names/column_schemas.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/resolution.h"
#include "weir/streams/source/source_fields.h"

namespace weir::sql {
namespace {

void set_prepared_object(Prepared& prepared, const ObjectPtr& object) {
  std::visit(
      [&](auto& what) {
        if constexpr (requires { what.object = object; }) what.object = object;
      },
      prepared.what);
}

Result<Prepared> bind_any_statement(const StatementContext& context, const Statement& statement) {
  return std::visit([&](const auto& what) { return bind_statement(context, what); }, statement.what);
}

// Null unless the statement creates an object that has a query.
const Identifier* stored_query_name(const Statement& statement) {
  const bool has_query =
      statement.is_one_of<CreateViewStatement, CreateSinkStatement, CreateDashboardStatement, CreateAlertStatement>();
  return has_query ? created_name(statement) : nullptr;
}

Result<streams::SourceDefinition> source_of_resolved_topic(const ResolvedRelation& topic, int planner_version) {
  const auto declaration = topic.properties.find(kTopicDeclarationProperty);
  const SourceText text(declaration == topic.properties.end() ? std::string_view() : declaration->second);
  WEIR_TRY(const std::optional<Statement> statement, parse_first_statement(text));
  if (!statement) return fail(ErrorCode::kMalformedFile, "the stored columns of a topic are missing");
  Catalog none;
  none.set_planner_version(planner_version);
  none.set_resolutions(stored_resolutions(std::string(text.all()), std::make_shared<const Resolution>(Resolution{{topic}})));
  const StatementContext context{text, none, statement->at};
  const auto* const connector = std::get_if<CreateConnectorStatement>(&statement->what);
  Result<Prepared> bound =
      connector != nullptr ? bind_statement(context, connector->source) : bind_any_statement(context, *statement);
  if (!bound) return fail(without_position(bound.error()).within(fmt::format("topic \"{}\"", topic.name)));
  auto* const created = std::get_if<CreateSource>(&bound->what);
  if (created == nullptr) return fail(ErrorCode::kMalformedFile, "the stored columns of a topic are invalid");
  std::string identity;
  for (const auto& [name, value] : topic.properties) identity += fmt::format("{} {}\n", name, value);
  for (const ResolvedColumn& column : topic.columns) identity += fmt::format("{} {}\n", column.name, column.type);
  return as_direct_topic(std::move(created->source),
                         fmt::format("{}{}@{:08x}", kTopicsSchema, topic.name, codec::crc32(as_bytes(identity))));
}

Result<Prepared> bind_with_resolved_topics(const StatementContext& context, const Statement& statement) {
  const Identifier* const name = stored_query_name(statement);
  ResolveRequest request{.kind = ResolveRequest::Kind::kTopics, .object = name == nullptr ? "" : name->text};
  for (const std::string& relation : statement.topics) {
    std::string topic = relation.substr(kTopicsSchema.size());
    if (!context.catalog.all().contains(relation) && std::ranges::find(request.topics, topic) == request.topics.end())
      request.topics.push_back(std::move(topic));
  }
  if (name == nullptr || request.topics.empty()) return bind_any_statement(context, statement);
  // A name that is in use is reported, or skipped, without reading the topics.
  const bool replaces = std::visit(
      [](const auto& what) {
        if constexpr (requires { what.creation; }) return what.creation == CreateMode::kOrReplace;
        return false;
      },
      statement.what);
  if (!replaces && context.catalog.find(name->text) != nullptr) return bind_any_statement(context, statement);
  request.at = name->at;
  WEIR_TRY(ResolutionPtr resolution, resolved(context, std::move(request)));
  Catalog catalog = context.catalog;
  std::vector<std::shared_ptr<const streams::SourceDefinition>> sources;
  for (const ResolvedRelation& topic : resolution->relations) {
    WEIR_TRY(streams::SourceDefinition source, source_of_resolved_topic(topic, catalog.planner_version()));
    const std::shared_ptr<Object> written = topic_object(source);
    written->name = std::string(kTopicsSchema) + topic.name;
    catalog.add(written);
    catalog.add(topic_object(source));
    sources.push_back(std::make_shared<const streams::SourceDefinition>(std::move(source)));
  }
  WEIR_TRY(Prepared prepared, bind_any_statement({context.text, catalog, context.at}, statement));
  const auto object = std::make_shared<Object>(*object_of(prepared));
  object->resolution = std::move(resolution);
  object->topics = std::move(sources);
  set_prepared_object(prepared, object);
  return prepared;
}

// Object::misread_column
std::string misread_column_text(const Catalog& catalog, const Statement& statement, const Object& object, std::string column) {
  if (object.kind == ObjectKind::kIndex) return "";
  if (column.empty() && catalog.plans_stored_text()) column = misread_column_of(statement);
  if (!column.empty())
    return fmt::format("\"{}\" reads {} from another relation; run its statement with CREATE OR REPLACE, or load its file again",
                       object.name, column);
  for (const std::string& name : object.reads) {
    const ObjectPtr* const read = catalog.all().find(name);
    if (read != nullptr && !(*read)->misread_column.empty()) return (*read)->misread_column;
  }
  return "";
}

}  // namespace

// Also adds the functions that the statement calls to what it reads.
Result<Prepared> bind_with_topics(const StatementContext& context, const Statement& statement) {
  FunctionScope functions(context.catalog, FunctionScope::use_in(statement));
  WEIR_TRY(Prepared prepared, bind_with_resolved_topics(context, statement));
  if (const ObjectPtr made = object_of(prepared);
      made != nullptr && made->physical_plan != nullptr && !prepared.is_skipped && functions.session_use().reads_user) {
    prepared.warning +=
        fmt::format("{}{} \"{}\" has no session, so its current_user is \"weir\", and its settings are the defaults",
                    prepared.warning.empty() ? "" : "\n", name_of(made->kind), made->name);
  }
  FunctionCalls calls = functions.take_calls();
  calls.add_names_to(prepared.reads);
  const ObjectPtr bound = object_of(prepared);
  if (bound == nullptr) return prepared;
  std::string misread = misread_column_text(context.catalog, statement, *bound, std::move(functions.misread_column()));
  if (calls.by_signature.empty() && misread.empty()) return prepared;
  const auto object = std::make_shared<Object>(*bound);
  object->misread_column = std::move(misread);
  calls.add_names_to(object->reads);
  if (!calls.by_signature.empty()) object->calls = std::make_shared<const FunctionCalls>(std::move(calls));
  set_prepared_object(prepared, object);
  return prepared;
}

streams::SourceDefinition as_direct_topic(streams::SourceDefinition declared, std::string name) {
  declared.checkpoint_topic.clear();
  declared.name = std::move(name);
  declared.skips_tombstones = true;
  declared.range = {};
  declared.table_start = nullptr;
  declared.on_error = nullptr;
  return declared;
}

std::shared_ptr<Object> topic_object(const streams::SourceDefinition& topic) {
  auto object = std::make_shared<Object>();
  object->kind = ObjectKind::kSource;
  object->name = topic.name;
  object->plan = leaf(streams::PlanNode::Kind::kSource, topic.name, topic.schema);
  const size_t stamp = topic.declared + static_cast<size_t>(streams::HiddenColumn::kTimestamp);
  object->event_times = {topic.time_column.value_or(stamp)};
  object->topic = topic.topic;
  object->hidden = streams::nested_column_count(topic);
  object->is_append_only = true;
  return object;
}

ObjectPtr find_direct_topic(const Catalog& catalog, std::string_view name) {
  for (const auto& [reader, object] : catalog.all()) {
    for (const auto& topic : object->topics) {
      if (topic->name == name) return topic_object(*topic);
    }
  }
  return nullptr;
}

}  // namespace weir::sql
