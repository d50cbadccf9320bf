// Binds CREATE SOURCE: its columns, key, event time and topic.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/topic_name.h"
#include "weir/sql/binder/expression/row_fields.h"
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/binder/options/format_options.h"
#include "weir/sql/binder/options/source_format.h"
#include "weir/sql/binder/statement/statement_parts.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/planner/query_planner.h"
#include "weir/sql/statement_options.h"
#include "weir/streams/source/source_fields.h"

namespace weir::sql {

namespace {

using columnar::EpochUnit;
using columnar::TypeKind;
using streams::SourceDefinition;

constexpr std::string_view kOptions[] = {"topic", "time_unit", "missing_topic", "start", "transaction_topic", kIdleTimeoutOption};

Result<void> set_option(const SourceText& text, const Option& option, SourceDefinition& source) {
  const std::string& value = option.value.text;
  if (is_format_option(option) || is_error_option(option) || option.name.text == kIdleTimeoutOption) return {};
  if (option.name.text == "topic") {
    if (value.empty()) return invalid_option_value(text, option, "expected a topic name");
    source.topic = value;
  } else if (option.name.text == "time_unit") {
    if (value == "seconds")
      source.time_unit = EpochUnit::kSeconds;
    else if (value == "milliseconds")
      source.time_unit = EpochUnit::kMilliseconds;
    else if (value == "microseconds")
      source.time_unit = EpochUnit::kMicroseconds;
    else
      return invalid_option_value(text, option, "expected seconds, milliseconds or microseconds");
  } else if (option.name.text == "missing_topic") {
    if (value != "wait" && value != "fail") return invalid_option_value(text, option, "expected wait or fail");
    source.fails_on_missing_topic = value == "fail";
  } else if (option.name.text == "transaction_topic") {
    if (!value.empty() && (!is_topic_name(value) || value.starts_with("__")))
      return invalid_option_value(text, option, "expected a topic name, or ''");
    streams::RecordFormat format = source.format != nullptr ? *source.format : streams::RecordFormat();
    format.transaction_topic = value;
    source.format = std::make_shared<const streams::RecordFormat>(std::move(format));
  } else if (option.name.text == "start") {
    source.range.starts_at_log_end = value == "latest";
    if (value == "latest" || value == "earliest") return {};
    const Result<int64_t> since_ms = parse_start_time(value);
    if (!since_ms) return invalid_option_value(text, option, since_ms.error().message());
    source.range.since_ms = *since_ms;
  } else if (option.name.text == "connector" || option.name.text.starts_with("properties.")) {
    return unrecognized_option(text, option, "remove it; a source always reads from the cluster that Weir is connected to");
  } else {
    std::vector<std::string_view> names(std::begin(kOptions), std::end(kOptions));
    names.insert(names.end(), std::begin(kFormatOptions), std::end(kFormatOptions));
    names.insert(names.end(), std::begin(kErrorOptions), std::end(kErrorOptions));
    return unrecognized_option(text, option, suggest_names(option.name.text, std::move(names)));
  }
  return {};
}

Result<void> set_options(const SourceText& text, const CreateSourceStatement& statement, SourceDefinition& source) {
  WEIR_TRY(source.format, bind_format_options(text, statement.options));
  for (const Option& option : statement.options) {
    WEIR_CHECK(reject_repeated_option(text, statement.options, option));
    WEIR_CHECK(set_option(text, option, source));
  }
  if (source.topic.empty())
    return text.error_at(statement.options_at, SqlState::kInvalidParameterValue, "parameter \"topic\" is required",
                         "use WITH (topic = '...', format = 'json')");
  return {};
}

// The rows of a keyed source must be complete before anything is computed from them.
Result<void> check_keyed_source(const SourceText& text, const CreateSourceStatement& statement) {
  const auto computed =
      std::ranges::find_if(statement.columns, [](const ColumnDeclaration& one) { return one.computed != nullptr; });
  if (computed != statement.columns.end())
    return text.error_at(computed->name.at, SqlState::kFeatureNotSupported,
                         "computed columns are not supported in a source with a primary key", "compute the column in a view");
  return {};
}

}  // namespace

Result<void> bind_watermark(const SourceText& text, const WatermarkClause& watermark, SourceDefinition& source) {
  const Identifier& name = watermark.column;
  const Expr column{.kind = Expr::Kind::kName, .at = name.at, .words = {name}};
  const Scope scope = Scope::of("", source.schema, source.declared - streams::nested_column_count(source));
  WEIR_TRY(const size_t time, Binder(text, scope, "WATERMARK").column(column));
  const columnar::Type type = source.schema->fields[time].type;
  if (type.kind != TypeKind::kTimestamptz && type.kind != TypeKind::kTimestamp) {
    return text.error_at(
        name.at, SqlState::kDatatypeMismatch,
        fmt::format("column \"{}\" must be of type timestamptz or timestamp, not type {}", name.text, name_of(type)),
        "choose the column that holds the event time");
  }
  if (time < source.declared) source.time_column = time;

  const auto is_column = [&](const Expr& expr) { return path_text_of(expr) == name.text; };
  const Expr& value = *watermark.value;
  if (is_column(value)) return {};
  const bool is_difference = value.kind == Expr::Kind::kInfix && value.operands.size() == 2 && value.words[0].text == "-" &&
                             is_column(*value.operands[0]);
  if (!is_difference)
    return text.error_at(value.at, SqlState::kInvalidObjectDefinition,
                         "a watermark must be the event time column minus an interval",
                         fmt::format("for example: {} - INTERVAL '5 seconds'", name.text));
  const Expr& delay = *value.operands[1];
  const Scope no_columns = Scope::empty();
  WEIR_TRY(ExpressionPtr bound, Binder(text, no_columns, "WATERMARK").value(delay));
  const Result<ExpressionPtr> interval = columnar::make_cast(std::move(bound), {TypeKind::kInterval}, true);
  if (!interval) return text.error_at(delay.at, interval.error(), "for example: INTERVAL '5 seconds'");
  WEIR_TRY(const columnar::Value constant, text.locate(delay.at, columnar::constant(**interval)));
  WEIR_TRY(source.delay_us, bind_duration(text, delay.at, constant, true));
  return {};
}

Result<columnar::SchemaPtr> bind_columns(const SourceText& text, const Identifier& name,
                                         const std::vector<ColumnDeclaration>& columns) {
  constexpr size_t kColumnsMax = 1600;
  std::vector<columnar::Field> fields;
  if (columns.empty())
    return text.error_at(name.at, SqlState::kInvalidTableDefinition, "at least one column is required", "add (column type, ...)");
  if (columns.size() > kColumnsMax)
    return text.error_at(name.at, SqlState::kTooManyColumns,
                         fmt::format("tables and sources can have at most {} columns", kColumnsMax));
  for (const ColumnDeclaration& column : columns) {
    WEIR_TRY(const columnar::Type type, bind_type(text, column.type));
    fields.push_back({column.name.text, type});
  }
  columnar::SchemaPtr schema = streams::source_schema(std::move(fields));
  for (size_t i = 0; i < columns.size(); ++i) {
    const Identifier& column = columns[i].name;
    if (const size_t first = *schema->find(column.text); first != i) {
      return text.error_at(column.at, SqlState::kDuplicateColumn,
                           fmt::format("column \"{}\" specified more than once", column.text));
    }
    for (size_t hidden = columns.size(); hidden < schema->fields.size(); ++hidden) {
      if (schema->fields[hidden].name != column.text) continue;
      return text.error_at(column.at, SqlState::kDuplicateColumn,
                           fmt::format("column name \"{}\" conflicts with a system column name", column.text),
                           "rename the column");
    }
  }
  return schema;
}

Result<Prepared> bind_statement(const StatementContext& context, const CreateSourceStatement& statement) {
  const SourceText& text = context.text;
  WEIR_TRY(const bool exists, check_name_conflict(context, statement.name, ObjectKind::kSource, statement.creation));
  if (exists) return Prepared{"CREATE SOURCE", CreateSource{context.catalog.find(statement.name.text), {}}, true};
  SourceDefinition source;
  source.name = statement.name.text;
  source.reads_dates_with_offset = context.catalog.rules().reads_dates_with_offset;
  source.reads_connect_schemas = context.catalog.rules().reads_connect_schemas;
  WEIR_CHECK(set_options(text, statement, source));
  CreateSourceStatement complete;
  complete.name = statement.name;
  complete.columns = statement.columns;
  complete.key = statement.key;
  complete.options = statement.options;
  complete.options_at = statement.options_at;
  WEIR_TRY(ResolutionPtr resolution, infer_columns(context, complete, source));
  WEIR_TRY(const bool is_keyless_table, bind_change_events(text, complete, statement.watermark.has_value(), source));
  WEIR_CHECK(bind_source_columns(text, complete, source));
  WEIR_TRY(source.key, bind_primary_key(text, complete.columns, complete.key, *source.schema));
  if (!source.key.empty()) WEIR_CHECK(check_keyed_source(text, statement));
  if (statement.watermark) WEIR_CHECK(bind_watermark(text, *statement.watermark, source));
  // Without a primary key, plain JSON would not read the key.
  if (source.format == nullptr && source.key.empty() && find_option(statement.options, "key_format") != nullptr)
    source.format = std::make_shared<const streams::RecordFormat>(streams::RecordFormat{{}, streams::DataFormat()});
  WEIR_CHECK(check_source_format(text, statement.options, source));
  auto object = new_object(context, ObjectKind::kSource, source.name);
  object->topic = source.topic;
  object->hidden = source.declared - complete.columns.size();
  object->resolution = std::move(resolution);
  WEIR_CHECK(bind_idle_timeout(text, statement.options, source));
  set_source_plan(source, statement.watermark.has_value(), *object);
  if (is_keyless_table) set_keyless_plan(complete.columns.size() - 1, *object);
  WEIR_CHECK(bind_error_options(text, statement.options, source, *object));
  WEIR_CHECK(check_late_cycle(text, statement.name.at, *object, context.catalog));
  return Prepared{"CREATE SOURCE", CreateSource{std::move(object), std::move(source)}};
}

}  // namespace weir::sql
