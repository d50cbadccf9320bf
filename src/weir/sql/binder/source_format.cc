#include "weir/sql/binder/source_format.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/sql/binder/binder.h"
#include "weir/sql/binder/format_options.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/streams/decode/format_decoder.h"
#include "weir/streams/decode/schema_columns.h"
#include "weir/streams/row_record.h"

namespace weir::sql {
namespace {

using streams::FormatKind;

// The properties of a ResolvedRelation. They are stored. The first two are followed by the name of a column.
constexpr std::string_view kDefaultProperty = "default:";
constexpr std::string_view kAliasesProperty = "aliases:";  // each is followed by a space
constexpr const char* kKeySchemaProperty = "key_schema";   // columns are read from keys that have a prefix
constexpr const char* kChangeEventsProperty = "change_events";

// Adds the column unless the relation has it, possibly under an earlier name. Returns its name in the relation.
std::string add_schema_column(const streams::SchemaColumn& column, ResolvedRelation& relation) {
  const std::string& name = column.field.column;
  const std::string type = name_of(column.type);
  auto known = std::ranges::find(relation.columns, name, &ResolvedColumn::name);
  for (const std::string& alias : column.field.aliases) {
    if (known == relation.columns.end()) known = std::ranges::find(relation.columns, ascii_lower(alias), &ResolvedColumn::name);
  }
  if (known != relation.columns.end()) {
    if ((known->type == "integer" && type == "bigint") || (known->type == "real" && type == "double precision"))
      known->type = type;
    return known->name;
  }
  if (streams::source_schema({})->find(name)) return name;  // a system column has this name
  relation.columns.push_back({name, type});
  if (!column.field.default_json.empty()) relation.properties[std::string(kDefaultProperty) + name] = column.field.default_json;
  for (const std::string& alias : column.field.aliases) relation.properties[std::string(kAliasesProperty) + name] += alias + " ";
  return name;
}

streams::RecordFormatPtr format_for_relation(const ResolvedRelation& relation, streams::RecordFormat format) {
  if (!format.key && relation.properties.contains(kKeySchemaProperty)) format.key = {.kind = FormatKind::kRegistry};
  for (const ResolvedColumn& column : relation.columns) {
    const auto property = [&](std::string_view prefix) {
      const auto found = relation.properties.find(std::string(prefix) + column.name);
      return found == relation.properties.end() ? std::string() : found->second;
    };
    streams::ReaderField field{column.name, {}, property(kDefaultProperty)};
    for (std::string rest = property(kAliasesProperty); rest.contains(' '); rest.erase(0, rest.find(' ') + 1))
      field.aliases.push_back(rest.substr(0, rest.find(' ')));
    if (!field.aliases.empty() || !field.default_json.empty()) format.reader_fields.push_back(std::move(field));
  }
  return std::make_shared<const streams::RecordFormat>(std::move(format));
}

}  // namespace

Result<ResolvedRelation> relation_of_schemas(const TopicSchemas& schemas, const streams::RecordFormat& format,
                                             const ResolvedRelation* refreshed) {
  const auto columns_of_part = [](const schema::Schema* schema, const streams::DataFormat& part, const char* name) {
    if (schema != nullptr) return streams::columns_of_schema(*schema, part.message, name, true);
    streams::SchemaColumns plain;
    if (part.kind == FormatKind::kText) plain.columns.push_back({{name, {}, {}}, {columnar::TypeKind::kText}});
    return Result<streams::SchemaColumns>(plain);
  };
  WEIR_TRY(streams::SchemaColumns value, columns_of_part(schemas.value.get(), format.value, "_value"));
  WEIR_TRY(streams::SchemaColumns key, columns_of_part(schemas.key.get(), format.key_or_default(), "key"));
  if (format.value.kind == FormatKind::kDebezium) {
    value = streams::columns_of_connect_record(schemas.event_value, "after");
    if (key.columns.empty()) key = streams::columns_of_connect_record(schemas.event_key, "");
    if (value.columns.empty())
      return fail(SqlState::kInvalidTableDefinition,
                  "the topic has no change event with a schema; declare the columns and the primary key");
  }
  ResolvedRelation relation = refreshed != nullptr ? *refreshed : ResolvedRelation();
  for (const streams::SchemaColumn& column : value.columns) add_schema_column(column, relation);
  if (refreshed != nullptr) return relation;
  if (value.is_change_event) relation.properties[kChangeEventsProperty] = "true";
  for (const streams::SchemaColumn& column : key.columns) {
    const std::string name = add_schema_column({{column.field.column, {}, {}}, column.type}, relation);
    if (value.is_change_event || schemas.is_compacted) relation.key.push_back(name);
  }
  if (schemas.key != nullptr && relation.columns.size() > value.columns.size()) relation.properties[kKeySchemaProperty] = "true";
  return relation;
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
  if (!can_infer || std::ranges::any_of(statement.columns, is_read)) {
    for (const Option& option : statement.options) {
      if (option.name.text.ends_with("subject"))
        return text.error_at(option.name.at, SqlState::kInvalidParameterValue,
                             fmt::format("parameter \"{}\" has no effect if columns are declared", option.name.text),
                             "remove it; each record names its own schema");
    }
    return nullptr;
  }
  const Span at = find_option(statement.options, "format")->value.at;
  ResolutionPtr resolution;
  Result<ResolvedRelation> relation;
  if (format->uses_registry() || format->value.kind == FormatKind::kDebezium) {
    ResolveRequest request{.object = source.name, .at = at, .topics = {source.topic}, .format = source.format};
    WEIR_TRY(resolution, resolved(context, std::move(request)));
    if (resolution->relations.size() != 1) return fail(ErrorCode::kMalformedFile, "the stored columns of the source are missing");
    relation = resolution->relations.front();
  } else {
    relation = relation_of_schemas({format->value.schema, format->key_or_default().schema}, *format, nullptr);
    if (!relation) return text.error_at(at, SqlState::kInvalidParameterValue, relation.error().message());
  }
  WEIR_TRY(const std::vector<ColumnDeclaration> columns, declarations_of(*relation, at));
  statement.columns.insert(statement.columns.begin(), columns.begin(), columns.end());
  if (statement.key.empty()) {
    for (const std::string& name : relation->key) statement.key.push_back({name, at});
  }
  if (statement.key.empty() && relation->properties.contains(kChangeEventsProperty))
    return text.error_at(at, SqlState::kInvalidTableDefinition, "the topic holds change events, but its keys have no schema",
                         "add (PRIMARY KEY (column, ...)) before WITH");
  source.format = format_for_relation(*relation, *format);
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
  if (value.kind == FormatKind::kDebezium && source.key.empty())
    return reject("format", "format debezium requires a primary key", "add PRIMARY KEY (column, ...) to the column list");
  if (value.kind == FormatKind::kText && streams::value_columns(source).size() != 1)
    return reject("format", "format text requires exactly one column besides the key",
                  "compute other columns from it: name AS expression");
  if ((key.kind == FormatKind::kText && streams::key_columns(source).size() != 1) ||
      (key.kind == FormatKind::kCsv && streams::key_columns(source).empty()))
    return reject(
        "key_format", fmt::format("key format {} has no column to fill", name_of(key.kind)),
        key.kind == FormatKind::kText ? "declare a PRIMARY KEY of one column, or a column named key" : "declare a PRIMARY KEY");
  for (const streams::DataFormat* const part : {&value, &key}) {
    const schema::ProtoFile* const file = part->schema == nullptr ? nullptr : part->schema->proto();
    if (file != nullptr && !streams::find_message(*file, part->message))
      return reject(part == &key ? "key_schema" : "schema", fmt::format("the schema has no message \"{}\"", part->message), "");
  }
  return {};
}

void set_source_plan(const streams::SourceDefinition& source, Object& object) {
  object.has_key = !source.key.empty();
  object.is_append_only = source.key.empty();
  object.plan = leaf(streams::PlanNode::Kind::kSource, source.name, source.schema);
  if (source.key.empty()) {
    object.event_times = {source.time_column.value_or(source.declared + static_cast<size_t>(streams::HiddenColumn::kTimestamp))};
    return;
  }
  auto latest = std::make_shared<streams::PlanNode>();
  latest->kind = streams::PlanNode::Kind::kUpsert;
  latest->schema = source.schema;
  latest->key = object.key = source.key;
  latest->inputs = {object.plan};
  object.plan = std::move(latest);
}

}  // namespace weir::sql
