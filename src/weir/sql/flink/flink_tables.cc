#include "weir/sql/flink/flink_tables.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/sql/parser/parser.h"
#include "weir/streams/source/source_fields.h"

namespace weir::sql::flink {
namespace {

using columnar::TypeKind;
using ConnectorOptions = std::vector<std::pair<std::string_view, std::string>>;

std::string create_table(std::string_view name, const Columns& columns, const ConnectorOptions& options) {
  Columns texts;
  for (const auto& [option, value] : options) texts.push_back(fmt::format("'{}' = {}", option, string_literal(value)));
  return fmt::format("CREATE TEMPORARY TABLE {} (\n  {}\n) WITH (\n  {}\n)", name, fmt::join(columns, ",\n  "),
                     fmt::join(texts, ",\n  "));
}

ConnectorOptions connector_options(bool has_key, const std::string& topic, std::string_view bootstrap_servers) {
  ConnectorOptions options{{"connector", has_key ? "upsert-kafka" : "kafka"},
                           {"topic", topic},
                           {"properties.bootstrap.servers", std::string(bootstrap_servers)}};
  if (has_key) options.insert(options.end(), {{"key.format", "raw"}, {"value.fields-include", "EXCEPT_KEY"}});
  return options;
}

// Declares the JSON fields of a source, and finds the expression for each of its columns.
class SourceFieldWriter {
 public:
  SourceFieldWriter(const streams::SourceDefinition& source, const SourceText& text)
      : source_(source), text_(text), values_(source.schema->fields.size()) {}

  // Returns the declarations of `columns`. `path` and `parent` are the name and the expression of the ROW that contains them.
  Columns declare(const std::vector<ColumnDeclaration>& columns, const std::string& path, const std::string& parent) {
    Columns declarations;
    for (const ColumnDeclaration& column : columns) {
      if (column.computed != nullptr) continue;
      // Flink compares field names case-sensitively.
      const std::string field = identifier(column.name.is_quoted ? column.name.text : text_.at(column.name.at));
      const std::string name = path + column.name.text;
      const std::string type = column.fields.empty() ? leaf(name, parent + field) : row(column, name, parent + field);
      if (!type.empty()) declarations.push_back(fmt::format("{} {}", field, type));
    }
    return declarations;
  }

  Columns& values() { return values_; }

 private:
  std::string row(const ColumnDeclaration& column, const std::string& name, const std::string& value) {
    if (const auto present = source_.schema->find(fmt::format("{}.{}", name, streams::kRowPresenceField)))
      values_[*present] = fmt::format("NULLIF({} IS NOT NULL, FALSE)", value);
    const Columns fields = declare(column.fields, name + ".", value + ".");
    return fields.empty() ? "" : fmt::format("ROW<{}>", fmt::join(fields, ", "));
  }

  // Returns the type of the field; empty if Flink has none.
  std::string leaf(const std::string& name, const std::string& value) {
    const size_t column = source_.schema->find(name).value();
    const columnar::Type& type = source_.schema->fields[column].type;
    if (type.kind != TypeKind::kTimestamp && type.kind != TypeKind::kTimestamptz) {
      std::string flink_type = type_name(type).value_or("");
      if (!flink_type.empty()) values_[column] = value;
      return flink_type;
    }
    // Flink's JSON format accepts only one spelling of a timestamp, so it is read as a string.
    values_[column] = fmt::format("TRY_CAST(REPLACE(REPLACE({}, 'T', ' '), 'Z', '') AS TIMESTAMP(6))", value);
    if (source_.time_unit != columnar::EpochUnit{}) {
      const std::string_view scale = source_.time_unit == columnar::EpochUnit::kSeconds        ? " * 1000"
                                     : source_.time_unit == columnar::EpochUnit::kMilliseconds ? ""
                                                                                               : " / 1000";
      values_[column] =
          fmt::format("COALESCE(CAST(TO_TIMESTAMP_LTZ(CAST(TRY_CAST({} AS DECIMAL(24, 3)){} AS BIGINT), 3) AS TIMESTAMP(6)), {})",
                      value, scale, values_[column]);
    }
    return "STRING";
  }

  const streams::SourceDefinition& source_;
  const SourceText& text_;
  Columns values_;
};

void add_start_options(const streams::ScanRange& range, ConnectorOptions& options) {
  options.emplace_back("scan.startup.mode", range.since_ms            ? "timestamp"
                                            : range.starts_at_log_end ? "latest-offset"
                                                                      : "earliest-offset");
  if (range.since_ms) options.emplace_back("scan.startup.timestamp-millis", std::to_string(*range.since_ms));
}

// Makes the event time among `values` a time attribute.
Result<void> declare_watermark(const streams::SourceDefinition& source, Columns& values, Columns& declarations,
                               ScriptPart& part) {
  const size_t column = source.time_column.value_or(source.declared + static_cast<size_t>(streams::HiddenColumn::kTimestamp));
  std::string time = fmt::format("CAST({} AS TIMESTAMP(3))", std::exchange(values[column], "`$time`"));
  if (!source.key.empty() && source.time_column) {
    // A tombstone has no value, and Flink fails on a time attribute that is NULL.
    time = fmt::format("COALESCE({}, `$timestamp`)", time);
    part.differences.emplace("In Flink, a keyed record without an event time, such as a tombstone, has its record's timestamp.");
  }
  WEIR_TRY(const std::string delay, interval_literal(source.delay_us));
  declarations.insert(declarations.end(), {"`$time` AS " + time, "WATERMARK FOR `$time` AS `$time` - " + delay});
  return {};
}

// The record key of a row, as row_record.h encodes it.
std::string record_key_of(const columnar::Schema& schema, const std::vector<size_t>& key, ScriptPart& part) {
  Columns members;
  for (const size_t column : key) {
    const columnar::Field& field = schema.fields[column];
    if (!is_integer(field.type.kind) && field.type.kind != TypeKind::kText && field.type.kind != TypeKind::kUuid)
      part.differences.insert(fmt::format("Flink writes another text for column \"{}\" in record keys.", field.name));
    const std::string label = string_literal(columnar::json_of({{TypeKind::kText}, field.name}) + ":");
    members.push_back(fmt::format("{} || COALESCE(JSON_STRING({}), 'null')", label, identifier(field.name)));
  }
  if (key.empty()) return "'{}'";
  const std::string object = fmt::format("'{{' || {} || '}}'", fmt::join(members, " || ',' || "));
  if (key.size() > 1) return object;
  return fmt::format("COALESCE(CAST({} AS STRING), {})", identifier(schema.fields[key.front()].name), object);
}

}  // namespace

Result<Columns> add_source(const streams::SourceDefinition& source, std::string_view statement,
                           std::string_view bootstrap_servers, ScriptPart& part) {
  if (source.format != nullptr)
    return fail(SqlState::kFeatureNotSupported,
                fmt::format("\"{}\" cannot be exported because its format is not JSON", source.name));
  const SourceText text(statement);
  WEIR_TRY(const std::optional<Statement> parsed, parse_first_statement(text));
  const auto* const table = std::get_if<CreateTableStatement>(&parsed->what);
  const auto has_field = [](const ColumnDeclaration& column) { return column.field.has_value(); };
  if (source.table_start != nullptr || (table != nullptr && std::ranges::any_of(table->columns, has_field)))
    return fail(SqlState::kFeatureNotSupported, "a table with FROM FIELD or start_offsets cannot be exported");
  SourceFieldWriter writer(source, text);
  Columns declarations =
      writer.declare(table != nullptr ? table->columns : std::get<CreateSourceStatement>(parsed->what).columns, "", "");
  Columns& values = writer.values();
  const auto add_metadata = [&](streams::HiddenColumn column, std::string_view name, std::string_view type) {
    declarations.push_back(fmt::format("`${0}` {1} METADATA FROM '{0}' VIRTUAL", name, type));
    values[source.declared + static_cast<size_t>(column)] = fmt::format("`${}`", name);
  };
  add_metadata(streams::HiddenColumn::kPartition, "partition", "INT");
  add_metadata(streams::HiddenColumn::kOffset, "offset", "BIGINT");
  add_metadata(streams::HiddenColumn::kTimestamp, "timestamp", "TIMESTAMP(3)");
  for (size_t i = 0; source.fields != nullptr && i < source.declared; ++i) {
    if (const std::optional<columnar::Value>& missing = source.fields->layout[i].missing; missing && !missing->is_null())
      return fail(SqlState::kFeatureNotSupported, "WHEN MISSING has no equivalent in Flink");
    if (source.fields->computed[i] == nullptr) continue;
    WEIR_TRY(values[i], expression_of(*source.fields->computed[i], values));
  }
  const bool has_key = !source.key.empty();
  ConnectorOptions options = connector_options(has_key, source.topic, bootstrap_servers);
  options.insert(
      options.end(),
      {{"value.format", "json"}, {"value.json.ignore-parse-errors", "true"}, {"properties.isolation.level", "read_committed"}});
  if (has_key) declarations.emplace_back("`$key` STRING");
  if (!has_key || (table != nullptr ? table->watermark : std::get<CreateSourceStatement>(parsed->what).watermark))
    WEIR_CHECK(declare_watermark(source, values, declarations, part));
  if (has_key)
    declarations.emplace_back("PRIMARY KEY (`$key`) NOT ENFORCED");
  else
    add_start_options(source.range, options);
  part.differences.emplace(
      "Flink matches JSON field names case-sensitively, and reads an invalid field as NULL. Timestamps must be in UTC.");
  for (const columnar::Field& field : source.schema->fields) {
    if (field.type.kind == TypeKind::kUuid)
      part.differences.emplace("Flink compares a uuid as a string; records must have it in lowercase.");
    if (field.type.kind == TypeKind::kBytea) part.differences.emplace("Flink reads a bytea only from base64.");
    if (field.type.kind == TypeKind::kTime)
      part.differences.emplace("Flink reads a time only from a string, to at most milliseconds.");
  }
  const std::string topic_table = identifier(source.name + "$topic");
  part.statements.push_back(create_table(topic_table, declarations, options));

  Columns columns;
  Columns list;
  for (size_t i = 0; i < values.size(); ++i) {
    columns.push_back(values[i].empty() ? "" : identifier(source.schema->fields[i].name));
    if (!values[i].empty()) list.push_back(values[i] == columns[i] ? values[i] : fmt::format("{} AS {}", values[i], columns[i]));
  }
  part.statements.push_back(fmt::format("CREATE TEMPORARY VIEW {} AS\nSELECT\n  {}\nFROM {}", identifier(source.name),
                                        fmt::join(list, ",\n  "), topic_table));
  return columns;
}

Result<std::string> add_output(const streams::SinkDefinition& sink, bool is_append_only, std::string_view bootstrap_servers,
                               ScriptPart& part) {
  const columnar::Schema& schema = *sink.plan->schema;
  Columns declarations;
  Columns values;
  for (size_t i = 0; i < schema.fields.size(); ++i) {
    if (sink.text && i != *sink.text) continue;
    const columnar::Field& field = schema.fields[i];
    WEIR_TRY(std::string type, type_name(field.type));
    if (field.type.kind == TypeKind::kTimestamptz) type = "TIMESTAMP_LTZ(6)";
    if (field.type.kind == TypeKind::kTime) part.differences.emplace("Flink keeps at most milliseconds of a time.");
    if (field.type.kind == TypeKind::kJsonb) part.differences.emplace("Flink writes jsonb as a JSON string.");
    if (field.type.kind == TypeKind::kNumeric && field.type.precision == 0)
      part.differences.emplace("Flink rounds numeric results to at most 10 decimal places.");
    declarations.push_back(identifier(field.name) + " " + type);
    values.push_back(fmt::format("CAST({} AS {})", identifier(field.name), type));
  }
  if (sink.key) {
    declarations.insert(declarations.end(), {"`$key` STRING", "PRIMARY KEY (`$key`) NOT ENFORCED"});
    values.push_back(record_key_of(schema, *sink.key, part));
  }
  ConnectorOptions options = connector_options(sink.key.has_value(), sink.topic, bootstrap_servers);
  if (sink.named_key) {
    declarations.emplace_back("`$key` STRING");
    values.push_back(record_key_of(schema, *sink.named_key, part));
    options.insert(options.end(), {{"key.fields", "$key"}, {"key.format", "raw"}, {"value.fields-include", "EXCEPT_KEY"}});
  }
  if (sink.text) {
    options.emplace_back("value.format", "raw");
  } else if (sink.key || is_append_only) {
    options.insert(options.end(), {{"value.format", "json"},
                                   {"value.json.timestamp-format.standard", "ISO-8601"},
                                   {"value.json.encode.decimal-as-plain-number", "true"}});
  } else {
    part.differences.emplace("The result has no key, so its topic holds Debezium change events.");
    options.insert(options.end(), {{"value.format", "debezium-json"},
                                   {"value.debezium-json.timestamp-format.standard", "ISO-8601"},
                                   {"value.debezium-json.encode.decimal-as-plain-number", "true"}});
  }
  // Flink's default timeout is above the brokers' default transaction.max.timeout.ms.
  options.insert(options.end(), {{"sink.delivery-guarantee", "exactly-once"},
                                 {"sink.transactional-id-prefix", "flink-" + sink.name},
                                 {"properties.transaction.timeout.ms", "900000"}});
  const std::string table = identifier(sink.name + "$topic");
  part.statements.push_back(create_table(table, declarations, options));
  return fmt::format("INSERT INTO {} SELECT\n  {}\nFROM {}", table, fmt::join(values, ",\n  "), identifier(sink.name));
}

}  // namespace weir::sql::flink
