// Binds CREATE TABLE. A table is a source that Weir writes to; its primary key, if any, is the record key.
#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/binder/assignment.h"
#include "weir/sql/binder/statements.h"
#include "weir/sql/binder/topic_options.h"
#include "weir/sql/planner/query_planner.h"
#include "weir/streams/row_record.h"

namespace weir::sql {

namespace {

Result<std::vector<size_t>> bind_key(const SourceText& text, const CreateTableStatement& statement,
                                     const columnar::Schema& schema) {
  std::vector<size_t> key;
  std::vector<std::string_view> names;
  for (const ColumnDeclaration& column : statement.columns) names.push_back(column.name.text);
  for (const Identifier& word : statement.key) {
    const auto found = std::ranges::find(names, word.text);
    if (found == names.end())
      return text.error_at(word.at, SqlState::kUndefinedColumn,
                           fmt::format("column \"{}\" named in key does not exist", word.text), suggest_names(word.text, names));
    const auto column = static_cast<size_t>(found - names.begin());
    if (std::ranges::find(key, column) != key.end())
      return text.error_at(word.at, SqlState::kDuplicateColumn,
                           fmt::format("column \"{}\" appears twice in primary key constraint", word.text));
    const columnar::Type& type = schema.fields[column].type;
    if (!streams::can_be_key(type)) {
      return text.error_at(
          word.at, SqlState::kFeatureNotSupported,
          fmt::format("type {} cannot be used in a primary key because equal values can have different representations",
                      name_of(type)),
          type.kind == columnar::TypeKind::kNumeric ? "specify a precision and scale, such as numeric(10,2)"
                                                    : "use a text, integer, uuid, date or timestamp column");
    }
    key.push_back(column);
  }
  return key;
}

}  // namespace

Result<Prepared> bind_statement(const StatementContext& context, const CreateTableStatement& statement) {
  const SourceText& text = context.text;
  WEIR_TRY(const bool exists, check_name_conflict(context, statement.name, ObjectKind::kTable, statement.creation));
  if (exists) return Prepared{"CREATE TABLE", CreateSource{context.catalog.find(statement.name.text), {}}, true};
  CreateSource table;
  streams::SourceDefinition& source = table.source;
  source.name = statement.name.text;
  source.declared = statement.columns.size();
  WEIR_TRY(source.schema, bind_columns(text, statement.name, statement.columns));
  WEIR_TRY(source.key, bind_key(text, statement, *source.schema));
  WEIR_TRY(const TopicOptions where, bind_topic_options(text, statement.name, statement.options, false));
  source.topic = where.topic;
  table.partitions = where.partitions;

  auto constraints = std::make_shared<TableConstraints>();
  for (size_t i = 0; i < source.declared; ++i) {
    const ColumnDeclaration& column = statement.columns[i];
    constraints->required.push_back(column.is_not_null || std::ranges::find(source.key, i) != source.key.end());
    constraints->defaults.push_back(column.default_text);
    if (column.default_text.empty()) continue;
    const Result<columnar::Value> value = default_value(column.default_text, source.schema->fields[i], text);
    if (!value)
      return text.error_at(column.name.at, value.error().sql_state(),
                           fmt::format("invalid default for column \"{}\": {}", column.name.text, summary_of(value.error())));
  }
  auto object = std::make_shared<Object>();
  object->kind = ObjectKind::kTable;
  object->name = source.name;
  object->text = text.at(context.at);
  object->table = std::move(constraints);
  object->topic = source.topic;
  object->has_key = !source.key.empty();
  object->is_append_only = source.key.empty();
  object->plan = leaf(PlanNode::Kind::kSource, source.name, source.schema);
  if (source.key.empty()) {
    object->event_times = {source.declared + static_cast<size_t>(streams::HiddenColumn::kTimestamp)};
  } else {
    auto latest = std::make_shared<PlanNode>();
    latest->kind = PlanNode::Kind::kUpsert;
    latest->schema = source.schema;
    latest->key = object->key = source.key;
    latest->inputs = {object->plan};
    object->plan = std::move(latest);
  }
  table.object = std::move(object);
  return Prepared{"CREATE TABLE", std::move(table)};
}

}  // namespace weir::sql
