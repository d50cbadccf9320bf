#include "weir/sql/binder/options/source_format.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/binder/statement/derived_columns.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/query_planner.h"
#include "weir/sql/statement_options.h"
#include "weir/streams/decode/change_event.h"
#include "weir/streams/decode/format_decoder.h"
#include "weir/streams/row_record.h"

namespace weir::sql {

using streams::FormatKind;

Result<ResolutionPtr> find_declared_fields(const StatementContext& context, Span at, streams::SourceDefinition& source) {
  if (source.format == nullptr) return nullptr;
  streams::RecordFormat format = *source.format;
  format.follows_versions = context.catalog.rules().follows_schemas;
  ResolutionPtr resolution;
  const bool is_debezium = format.value.kind == FormatKind::kDebezium;
  const bool checks_events = context.catalog.rules().checks_change_events && (is_debezium || !source.is_table);
  if ((format.uses_registry() || (checks_events && is_debezium)) && context.catalog.resolutions() != nullptr) {
    ResolveRequest request{ResolveRequest::Kind::kFields, source.name, at, {source.topic}, source.format};
    WEIR_TRY(resolution, resolved(context, std::move(request)));
  }
  const bool is_known = resolution != nullptr && !resolution->relations.empty();
  if (is_known && checks_events) format.event_columns = event_columns_of(resolution->relations.front());
  WEIR_TRY(source.format, format_for_relation(is_known ? resolution->relations.front() : ResolvedRelation(), std::move(format)));
  return resolution;
}

Result<ResolutionPtr> infer_columns(const StatementContext& context, CreateSourceStatement& statement,
                                    streams::SourceDefinition& source) {
  const SourceText& text = context.text;
  const auto is_read = [](const ColumnDeclaration& column) { return column.computed == nullptr; };
  const streams::RecordFormat* const format = source.format.get();
  const bool can_infer =
      format != nullptr && (format->value.uses_registry() || format->value.schema != nullptr ||
                            format->value.kind == FormatKind::kText || format->value.kind == FormatKind::kDebezium);
  if (!can_infer && statement.columns.empty())
    return text.error_at(statement.options_at, SqlState::kSyntaxError, "missing column list",
                         "add (column type, ...) before WITH");
  if (!can_infer || std::ranges::any_of(statement.columns, is_read))
    return find_declared_fields(context, statement.name.at, source);
  const Span at = find_option(statement.options, "format")->value.at;
  ResolutionPtr resolution;
  Result<ResolvedRelation> relation;
  streams::RecordFormat complete = *format;
  if (format->uses_registry() || format->value.kind == FormatKind::kDebezium) {
    ResolveRequest request{.object = source.name, .at = at, .topics = {source.topic}, .format = source.format};
    WEIR_TRY(resolution, resolved(context, std::move(request)));
    if (resolution->relations.size() != 1) return fail(ErrorCode::kMalformedFile, "the stored columns of the source are missing");
    relation = resolution->relations.front();
    if (context.catalog.rules().checks_change_events) complete.event_columns = event_columns_of(*relation);
  } else {
    complete.follows_versions = context.catalog.rules().follows_schemas;
    relation = relation_of_schemas({{format->value.schema}, {format->key_or_default().schema}}, complete, nullptr);
    if (!relation) return text.error_at(at, SqlState::kInvalidParameterValue, relation.error().message());
  }
  WEIR_TRY(const std::vector<ColumnDeclaration> columns, declarations_of(*relation, at));
  statement.columns.insert(statement.columns.begin(), columns.begin(), columns.end());
  if (statement.key.empty()) {
    for (const std::string& name : relation->key) statement.key.push_back({name, at});
  }
  const bool is_keyless =
      format->value.kind == FormatKind::kDebezium && complete.event_columns && !complete.event_columns->has_keys;
  if (statement.key.empty() && has_change_events(*relation) && !is_keyless)
    return text.error_at(at, SqlState::kInvalidTableDefinition, "the topic holds change events, but its keys have no schema",
                         "add (PRIMARY KEY (column, ...)) before WITH");
  WEIR_TRY(source.format, format_for_relation(*relation, std::move(complete)));
  return resolution;
}

Result<std::vector<size_t>> bind_primary_key(const SourceText& text, const std::vector<ColumnDeclaration>& columns,
                                             const std::vector<Identifier>& key_names, const columnar::Schema& schema) {
  std::vector<size_t> key;
  std::vector<std::string_view> names;
  for (const ColumnDeclaration& column : columns) names.push_back(column.name.text);
  for (const Identifier& word : key_names) {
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

Result<void> check_source_format(const SourceText& text, const std::vector<Option>& options,
                                 const streams::SourceDefinition& source) {
  if (source.format == nullptr) return {};
  const auto reject = [&](std::string_view option, std::string_view summary, std::string_view hint) {
    return text.error_at(find_option(options, option)->value.at, SqlState::kInvalidTableDefinition, summary, hint);
  };
  const streams::DataFormat& value = source.format->value;
  const streams::DataFormat key = source.format->key_or_default();
  if (value.kind == FormatKind::kDebezium && source.key.empty() && !source.schema->find(streams::kBeforeColumn))
    return reject("format", "format debezium requires a primary key", "add PRIMARY KEY (column, ...) to the column list");
  if (value.kind == FormatKind::kText && streams::value_columns(source).size() != 1)
    return reject("format", "format text requires exactly one column besides the key",
                  "compute other columns from it: name AS expression");
  if ((key.has_one_column() && streams::key_columns(source).size() != 1) ||
      (key.kind == FormatKind::kCsv && streams::key_columns(source).empty()))
    return reject("key_format", fmt::format("key format {} has no column to fill", name_of(key.kind)),
                  key.has_one_column() ? "declare a PRIMARY KEY of one column, or a column named key" : "declare a PRIMARY KEY");
  for (const streams::DataFormat* const part : {&value, &key}) {
    const schema::ProtoFile* const file = part->schema == nullptr ? nullptr : part->schema->proto();
    if (file != nullptr && !streams::find_message(*file, part->message))
      return reject(part == &key ? "key_schema" : "schema", fmt::format("the schema has no message \"{}\"", part->message), "");
  }
  return {};
}

void set_source_plan(const streams::SourceDefinition& source, bool has_watermark, Object& object) {
  object.has_key = !source.key.empty();
  object.is_append_only = source.key.empty();
  object.plan = leaf(streams::PlanNode::Kind::kSource, source.name, source.schema);
  if (source.key.empty() || has_watermark)
    object.event_times = {source.time_column.value_or(source.declared + static_cast<size_t>(streams::HiddenColumn::kTimestamp))};
  if (source.key.empty()) return;
  auto latest = new_step(streams::PlanNode::Kind::kUpsert, source.schema, {object.plan});
  latest->key = object.key = source.key;
  object.plan = std::move(latest);
}

Result<bool> bind_change_events(const SourceText& text, CreateSourceStatement& statement, bool has_watermark,
                                streams::SourceDefinition& source) {
  if (source.format == nullptr) return false;
  const auto format = std::make_shared<streams::RecordFormat>(*source.format);
  source.format = format;
  std::optional<streams::EventColumns>& events = format->event_columns;
  // Without a key, the envelope of a registry's schema is a record like any other.
  if (statement.key.empty() && format->value.kind != streams::FormatKind::kDebezium) events.reset();
  if (!events && format->transaction_topic)
    return text.error_at(find_option(statement.options, "transaction_topic")->name.at, SqlState::kInvalidParameterValue,
                         "parameter \"transaction_topic\" requires Debezium's change events",
                         "use format = 'debezium', or a primary key and a subject whose schema describes change events");
  if (!events) return false;
  source.checkpoint_topic = format->transaction_topic.value_or(events->transaction_topic);
  if (source.checkpoint_topic == source.topic)
    return text.error_at(statement.options_at, SqlState::kInvalidParameterValue, "transaction_topic must differ from topic");
  events->needs_all_records = find_option(statement.options, "start") == nullptr;
  if (!statement.key.empty() || events->has_keys) return false;
  const auto is_plain = [](const ColumnDeclaration& column) { return column.computed == nullptr && column.fields.empty(); };
  if (has_watermark || !std::ranges::all_of(statement.columns, is_plain))
    return text.error_at(statement.name.at, SqlState::kFeatureNotSupported,
                         "change events without a primary key cannot have a watermark, ROW columns or computed columns");
  ColumnDeclaration before{
      .name = {std::string(streams::kBeforeColumn), statement.name.at}, .type = {}, .fields = statement.columns};
  before.fields.push_back({.name = {std::string(streams::kDeletedField), statement.name.at}, .type = {.name = "boolean"}});
  statement.columns.push_back(std::move(before));
  return true;
}

void set_keyless_plan(size_t columns, Object& object) {
  const columnar::Schema& schema = *object.plan->schema;
  std::vector<std::string> names = names_of_fields(schema);
  names.resize(columns);
  const auto rows = [&](size_t first, std::string_view test, size_t tested) {
    std::vector<ExpressionPtr> values;
    for (size_t i = 0; i < columns; ++i) values.push_back(column_of(schema, first + i));
    return mapped(filtered(object.plan, {checked_call(test, {column_of(schema, tested)})}), std::move(values), names);
  };
  const size_t deleted = 2 * columns + 1;  // the presence of the ROW follows it
  const PlanPtr current = except_all(rows(0, "is null", deleted), rows(columns + 1, "is not null", deleted + 1));
  // A row has no single record, so the system columns are NULL.
  std::vector<ExpressionPtr> all = columns_of(*current->schema);
  for (size_t i = columns; i < schema.fields.size(); ++i) all.push_back(columnar::make_literal({schema.fields[i].type, {}}));
  object.plan = mapped(current, std::move(all), names_of_fields(schema));
  object.hidden += 1;
  object.is_append_only = false;
  object.event_times.clear();
}

}  // namespace weir::sql
