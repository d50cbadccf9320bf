// Binds CREATE SCHEMA and DROP SCHEMA.
#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "weir/base/topic_name.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/schema_names.h"

namespace weir::sql {
namespace {

// The name is the prefix of topics.
Result<void> check_schema_name(const StatementContext& context, const Identifier& name) {
  constexpr size_t kNameBytesMax = 63;  // as in PostgreSQL
  const SourceText& text = context.text;
  if (!is_topic_name(name.text) || name.text.contains('.') || name.text.size() > kNameBytesMax) {
    return text.error_at(name.at, SqlState::kInvalidName, fmt::format("invalid schema name \"{}\"", name.text),
                         fmt::format("use at most {} ASCII letters, digits, \"_\" and \"-\"", kNameBytesMax));
  }
  if (is_system_schema(name.text) || name.text.starts_with("pg_") || name.text.starts_with("__")) {
    return text.error_at(name.at, SqlState::kReservedName, fmt::format("unacceptable schema name \"{}\"", name.text),
                         "topics, weir, information_schema and the prefixes \"pg_\" and \"__\" are reserved");
  }
  const ObjectPtr same = context.catalog.find(name.text);
  if (same == nullptr || same->source_connector == nullptr) return {};
  return text.error_at(name.at, SqlState::kDuplicateSchema, fmt::format("\"{}\" is a source with a connector", name.text),
                       "choose another name for the schema");
}

}  // namespace

Result<void> check_schema_exists(const StatementContext& context, const Identifier& schema) {
  if (schema.text == kPublicSchema || context.catalog.has_schema(schema.text)) return {};
  return context.text.error_at(schema.at, SqlState::kInvalidSchemaName, fmt::format("schema \"{}\" does not exist", schema.text));
}

Result<Prepared> bind_statement(const StatementContext& context, const CreateSchemaStatement& statement) {
  const Identifier& name = statement.name;
  if (check_schema_exists(context, name)) {
    if (statement.if_not_exists) return Prepared{"CREATE SCHEMA", DropObjects{}, true};
    return context.text.error_at(name.at, SqlState::kDuplicateSchema, fmt::format("schema \"{}\" already exists", name.text));
  }
  WEIR_CHECK(check_schema_name(context, name));
  auto schema = std::make_shared<Object>();
  schema->kind = ObjectKind::kSchema;
  schema->name = schema_prefix(name.text);
  schema->text = "CREATE SCHEMA " + print_name(name.text);
  WEIR_CHECK(check_name_conflict(context, {schema->name, name.at}, ObjectKind::kSchema, CreateMode::kPlain));
  Prepared prepared{"CREATE SCHEMA", CreateSchema{std::move(schema)}};
  if (const std::vector<ObjectPtr> adopted = context.catalog.objects_in(name.text); !adopted.empty()) {
    prepared.notice = fmt::format("schema \"{}\" contains the existing objects whose names begin with it, such as \"{}\"",
                                  name.text, adopted.front()->name);
  }
  return prepared;
}

Result<Prepared> bind_schema_drop(const StatementContext& context, const DropStatement& statement) {
  const Catalog& catalog = context.catalog;
  std::set<std::string> names;
  for (const Identifier& schema : statement.names) {
    if (schema.text == kPublicSchema || is_system_schema(schema.text))
      return context.text.error_at(
          schema.at, SqlState::kDependentObjectsStillExist,
          fmt::format("cannot drop schema {} because it is required by the database system", schema.text));
    if (statement.if_exists && !catalog.has_schema(schema.text)) continue;
    WEIR_CHECK(check_schema_exists(context, schema));
    names.insert(schema_prefix(schema.text));
    for (const ObjectPtr& object : catalog.objects_in(schema.text)) {
      if (!statement.is_cascade) {
        return context.text.error_at(
            schema.at, SqlState::kDependentObjectsStillExist,
            fmt::format("cannot drop schema {} because {} {} depends on it", schema.text, name_of(object->kind), object->name),
            "use DROP ... CASCADE to drop the dependent objects too");
      }
      names.insert(object->name);
      for (const ObjectPtr& index : catalog.indexes_of(object->name)) names.insert(index->name);
    }
  }
  for (const std::string& name : names) {
    for (const std::string& reader : catalog.dependents(name)) {
      if (names.contains(reader)) continue;
      return context.text.error_at(context.at, SqlState::kDependentObjectsStillExist,
                                   fmt::format("cannot drop {} because {} {} of another schema depends on it", name,
                                               name_of(catalog.find(reader)->kind), reader),
                                   "drop or replace that object first");
    }
  }
  DropObjects drop{catalog.dependency_order({names.begin(), names.end()}), {}};
  std::ranges::reverse(drop.names);
  return Prepared{"DROP SCHEMA", std::move(drop), names.empty()};
}

}  // namespace weir::sql
