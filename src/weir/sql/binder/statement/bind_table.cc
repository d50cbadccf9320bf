// Binds CREATE TABLE. A table is a source that Weir writes to; its primary key, if any, is the record key.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/sql/binder/expression/assignment.h"
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/binder/options/format_options.h"
#include "weir/sql/binder/options/source_format.h"
#include "weir/sql/binder/options/topic_options.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/query_planner.h"
#include "weir/sql/statement_options.h"
#include "weir/streams/record_format.h"
#include "weir/streams/source/source_fields.h"
#include "weir/streams/source/table_start.h"

namespace weir::sql {

namespace {

// With append_only = false, a table without a primary key gets a hidden one. Returns whether it was added.
Result<bool> add_row_id(const SourceText& text, const CreateTableStatement& statement, streams::SourceDefinition& source) {
  const Option* const option = find_option(statement.options, "append_only");
  if (option == nullptr || (option->value.text == "true") == source.key.empty()) return false;
  if (!source.key.empty())
    return text.error_at(option->name.at, SqlState::kInvalidTableDefinition, "a table with a primary key cannot be append-only",
                         "remove the primary key or the parameter");
  if (source.format != nullptr)
    return text.error_at(option->name.at, SqlState::kFeatureNotSupported, "append_only = false requires the json format",
                         "declare a PRIMARY KEY instead");
  const auto is_row_id = [](const ColumnDeclaration& column) { return column.name.text == kRowIdColumn; };
  if (source.schema->find(kRowIdColumn) || std::ranges::any_of(statement.columns, is_row_id))
    return text.error_at(option->name.at, SqlState::kDuplicateColumn,
                         fmt::format("column name \"{}\" conflicts with a system column name", kRowIdColumn),
                         "rename the column");
  std::vector<columnar::Field> fields = source.schema->fields;
  fields.resize(source.declared);
  fields.push_back({std::string(kRowIdColumn), {columnar::TypeKind::kText}});
  source.schema = streams::source_schema(std::move(fields));
  source.key = {source.declared++};
  return true;
}

// WHEN MISSING: the value of a column in the records that lack its field.
Result<void> bind_missing_values(const SourceText& text, const CreateTableStatement& statement,
                                 streams::SourceDefinition& source) {
  if (std::ranges::none_of(statement.columns, &ColumnDeclaration::is_added)) return {};
  auto fields = std::make_shared<streams::SourceFields>();
  fields->computed.resize(source.declared);
  for (size_t i = 0; i < source.declared; ++i) {
    columnar::JsonColumn& place = fields->layout.emplace_back(columnar::JsonColumn{.name = source.schema->fields[i].name});
    if (i >= statement.columns.size() || !statement.columns[i].is_added) continue;
    const ColumnDeclaration& column = statement.columns[i];
    if (column.missing && source.format != nullptr && source.format->value.kind != streams::FormatKind::kJson) {
      return text.error_at(column.name.at, SqlState::kFeatureNotSupported, "a default for existing rows requires the json format",
                           "add WHEN MISSING NULL to the column, and fill it with UPDATE");
    }
    const Result<columnar::Value> value =
        default_value(column.missing ? print_string(column.missing->text) : "", source.schema->fields[i], text);
    if (!value) return text.error_at(column.name.at, value.error().sql_state(), std::string(summary_of(value.error())));
    place.missing = *value;
  }
  source.fields = std::move(fields);
  return {};
}

// FROM FIELD: the source has the names of the fields.
Result<columnar::SchemaPtr> bind_table_fields(const SourceText& text, const CreateTableStatement& statement) {
  std::vector<ColumnDeclaration> fields = statement.columns;
  std::set<std::string> names;
  for (ColumnDeclaration& field : fields) {
    field.name = field.field.value_or(field.name);
    if (!names.insert(field.name.text).second) {
      return text.error_at(field.name.at, SqlState::kDuplicateColumn,
                           fmt::format("two columns have the field \"{}\"", field.name.text),
                           "give one of them another field with FROM FIELD");
    }
    if (field.name.text.empty()) return text.error_at(field.name.at, SqlState::kInvalidName, "a field name cannot be empty");
  }
  return bind_columns(text, statement.name, fields);
}

columnar::SchemaPtr with_table_column_names(const columnar::Schema& fields, const CreateTableStatement& statement) {
  auto schema = std::make_shared<columnar::Schema>(fields);
  for (size_t i = 0; i < statement.columns.size(); ++i) schema->fields[i].name = statement.columns[i].name.text;
  return schema;
}

// See stored_rows_of().
void name_table_columns(const columnar::SchemaPtr& columns, Object& table) {
  if (*columns == *table.plan->schema) return;
  auto named = new_step(PlanNode::Kind::kMap, columns, {table.plan});
  named->columns = columns_of(*table.plan->schema);
  table.plan = std::move(named);
}

// Removes its option from `options`.
Result<void> bind_table_start(const SourceText& text, std::vector<Option>& options, streams::SourceDefinition& source) {
  const Option* const option = find_option(options, streams::kTableStartOption);
  if (option == nullptr) return {};
  if (const std::optional<streams::TableStart> start = streams::TableStart::parse(option->value.text)) {
    source.table_start = std::make_shared<const streams::TableStart>(*start);
  } else if (option->value.text != "earliest") {
    return invalid_option_value(text, *option, "expected earliest, or a value from SHOW CREATE");
  }
  options.erase(options.begin() + (option - options.data()));
  return {};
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
  WEIR_CHECK(bind_columns(text, statement.name, statement.columns));
  WEIR_TRY(source.schema, bind_table_fields(text, statement));
  WEIR_TRY(source.key, bind_primary_key(text, statement.columns, statement.key, *source.schema));
  WEIR_TRY(source.format, bind_format_options(text, statement.options));
  WEIR_CHECK(check_source_format(text, statement.options, source));
  std::vector<Option> options = statement.options;
  std::erase_if(options, [](const Option& option) { return is_format_option(option) || is_error_option(option); });
  WEIR_CHECK(bind_table_start(text, options, source));
  WEIR_TRY(const TopicOptions where, bind_topic_options(text, statement.name, options, false));
  source.topic = where.topic;
  table.partitions = where.partitions;

  auto constraints = std::make_shared<TableConstraints>();
  constraints->partitions = std::max(where.partitions, 0);
  WEIR_CHECK(bind_key_options(text, statement, *constraints));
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
  WEIR_TRY(constraints->has_row_id, add_row_id(text, statement, source));
  WEIR_CHECK(bind_missing_values(text, statement, source));
  const columnar::SchemaPtr columns = with_table_column_names(*source.schema, statement);
  if (statement.watermark) {
    const columnar::SchemaPtr fields = std::exchange(source.schema, columns);
    WEIR_CHECK(bind_watermark(text, *statement.watermark, source));
    source.schema = fields;
  }
  source.is_table = true;
  source.reads_dates_with_offset = context.catalog.rules().reads_dates_with_offset;
  auto object = new_object(context, ObjectKind::kTable, source.name);
  object->hidden = constraints->has_row_id ? 1 : 0;
  object->table = std::move(constraints);
  object->topic = source.topic;
  WEIR_CHECK(bind_idle_timeout(text, statement.options, source));
  set_source_plan(source, statement.watermark.has_value(), *object);
  WEIR_CHECK(bind_error_options(text, statement.options, source, *object));
  WEIR_CHECK(check_late_cycle(text, statement.name.at, *object, context.catalog));
  WEIR_TRY(object->resolution, find_declared_fields(context, statement.name.at, source));
  name_table_columns(columns, *object);
  table.object = std::move(object);
  return Prepared{.tag = "CREATE TABLE", .what = std::move(table)};
}

}  // namespace weir::sql
