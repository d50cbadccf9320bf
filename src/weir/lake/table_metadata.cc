#include "weir/lake/table_metadata.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"

namespace weir::lake {
namespace {

using codec::JsonValue;
using codec::JsonWriter;

// Other programs copy the properties into their commits, where this one then differs from the version of the file.
constexpr char kVersionProperty[] = "weir.metadata-version";
constexpr size_t kVersionDigits = 10;
constexpr size_t kSnapshotIdDigits = 16;

std::optional<int64_t> parse_digits(std::string_view text, int base = 10) {
  int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (error != std::errc() || end != text.data() + text.size() || text.starts_with('-')) return std::nullopt;
  return value;
}

void write_snapshot_totals(JsonWriter& json, const std::string& prefix, const Totals& totals) {
  json.field(prefix + "-data-files", std::to_string(totals.files)).field(prefix + "-records", std::to_string(totals.rows));
  json.field(prefix + "-files-size", std::to_string(totals.bytes));
}

void write_snapshot(JsonWriter& json, const std::string& location, const Snapshot& snapshot) {
  json.begin_object().field("sequence-number", snapshot.version).field("snapshot-id", snapshot.id);
  if (snapshot.parent_id != 0) json.field("parent-snapshot-id", snapshot.parent_id);
  json.field("timestamp-ms", snapshot.time).field("schema-id", snapshot.schema_id);
  json.field("manifest-list", fmt::format("{}/metadata/{}", location, manifest_list_name(snapshot)));
  json.key("summary").begin_object().field("operation", snapshot.is_overwrite ? "overwrite" : "append");
  write_snapshot_totals(json, "added", snapshot.added);
  write_snapshot_totals(json, "total", snapshot.total);
  json.field("total-delete-files", "0").field("total-position-deletes", "0").field("total-equality-deletes", "0");
  json.end_object().end_object();
}

// These return an empty value for a missing field. parse_metadata() validates the result as a whole.
const JsonValue& json_member(const JsonValue& object, std::string_view name) {
  static const JsonValue missing;
  const JsonValue* value = object.field(name);
  return value != nullptr ? *value : missing;
}
const std::string& json_text(const JsonValue& object, std::string_view name) { return json_member(object, name).text; }
int64_t json_count(const JsonValue& object, std::string_view name) { return parse_digits(json_text(object, name)).value_or(0); }

Totals read_snapshot_totals(const JsonValue& summary, const std::string& prefix) {
  return {json_count(summary, prefix + "-data-files"), json_count(summary, prefix + "-records"),
          json_count(summary, prefix + "-files-size")};
}

TableMetadata read_metadata(const JsonValue& root) {
  TableMetadata metadata;
  metadata.uuid = json_text(root, "table-uuid");
  metadata.location = json_text(root, "location");
  metadata.last_column_id = json_count(root, "last-column-id");
  for (const JsonValue& spec : json_member(root, "partition-specs").items)
    for (const JsonValue& field : json_member(spec, "fields").items)
      metadata.partition_column_id = json_count(field, "source-id");
  for (const JsonValue& schema : json_member(root, "schemas").items) {
    metadata.schemas.push_back({json_count(schema, "schema-id"), {}});
    for (const JsonValue& field : json_member(schema, "fields").items) {
      const JsonValue& type = json_member(field, "type");
      const bool is_list = type.kind == JsonValue::Kind::kObject;
      metadata.schemas.back().columns.push_back(
          {json_count(field, "id"), json_text(field, "name"), is_list ? json_text(type, "element") : type.text, is_list});
    }
  }
  for (const JsonValue& snapshot : json_member(root, "snapshots").items) {
    const JsonValue& summary = json_member(snapshot, "summary");
    metadata.snapshots.push_back({.version = json_count(snapshot, "sequence-number"),
                                  .id = json_count(snapshot, "snapshot-id"),
                                  .parent_id = json_count(snapshot, "parent-snapshot-id"),
                                  .time = json_count(snapshot, "timestamp-ms"),
                                  .schema_id = json_count(snapshot, "schema-id"),
                                  .is_overwrite = json_text(summary, "operation") == "overwrite",
                                  .added = read_snapshot_totals(summary, "added"),
                                  .total = read_snapshot_totals(summary, "total")});
  }
  for (const codec::JsonField& property : json_member(root, "properties").fields)
    if (property.name != kVersionProperty) metadata.properties[property.name] = property.value.text;
  return metadata;
}

bool is_type_promotion(std::string_view from, const ColumnType& to) {
  for (int precision = 1; precision < to.precision; ++precision)
    if (from == fmt::format("decimal({}, {})", precision, to.scale)) return true;
  return (from == "int" && to.name == "long") || (from == "float" && to.name == "double");
}

std::string iceberg_type_text(const std::string& type, bool is_list) { return is_list ? fmt::format("list<{}>", type) : type; }

}  // namespace

std::string schema_json(const TableSchema& schema) {
  JsonWriter json;
  json.begin_object().field("type", "struct").field("schema-id", schema.id).key("fields").begin_array();
  for (const TableColumn& column : schema.columns) {
    json.begin_object().field("id", column.id).field("name", column.name).field("required", false).key("type");
    if (column.is_list) {
      json.begin_object().field("type", "list").field("element-id", column.id + 1).field("element", column.type);
      json.field("element-required", false).end_object();
    } else {
      json.value(column.type);
    }
    json.end_object();
  }
  return json.end_array().end_object().take();
}

std::string partition_fields_json(const TableMetadata& metadata) {
  if (metadata.partition_column_id == 0) return "[]";
  return fmt::format(R"([{{"name":"{}","transform":"day","source-id":{},"field-id":{}}}])", kPartitionFieldName,
                     metadata.partition_column_id, kPartitionFieldId);
}

std::string metadata_json(const TableMetadata& metadata) {
  const Snapshot& current = metadata.snapshots.back();
  JsonWriter json;
  json.begin_object().field("format-version", 2).field("table-uuid", metadata.uuid).field("location", metadata.location);
  json.field("last-sequence-number", current.version).field("last-updated-ms", current.time);
  json.field("last-column-id", metadata.last_column_id).field("current-schema-id", metadata.schemas.back().id);
  json.key("schemas").begin_array();
  for (const TableSchema& schema : metadata.schemas) json.raw(schema_json(schema));
  json.end_array().field("default-spec-id", 0);
  json.key("partition-specs").raw(fmt::format(R"([{{"spec-id":0,"fields":{}}}])", partition_fields_json(metadata)));
  json.field("last-partition-id", metadata.partition_column_id != 0 ? kPartitionFieldId : kPartitionFieldId - 1);
  json.field("default-sort-order-id", 0).key("sort-orders").raw(R"([{"order-id":0,"fields":[]}])");
  json.key("properties").begin_object().field(kVersionProperty, std::to_string(current.version));
  for (const auto& [name, value] : metadata.properties) json.field(name, value);
  json.end_object().field("current-snapshot-id", current.id);
  json.key("refs").raw(fmt::format(R"({{"main":{{"snapshot-id":{},"type":"branch"}}}})", current.id));
  json.key("snapshots").begin_array();
  for (const Snapshot& snapshot : metadata.snapshots) write_snapshot(json, metadata.location, snapshot);
  json.end_array().key("snapshot-log").begin_array();
  for (const Snapshot& snapshot : metadata.snapshots)
    json.begin_object().field("timestamp-ms", snapshot.time).field("snapshot-id", snapshot.id).end_object();
  json.end_array().key("metadata-log").begin_array();
  for (const Snapshot& snapshot : metadata.snapshots) {
    if (&snapshot == &current) break;
    json.begin_object().field("timestamp-ms", snapshot.time);
    json.field("metadata-file", fmt::format("{}/metadata/{}", metadata.location, metadata_file_name(snapshot.version)))
        .end_object();
  }
  return json.end_array().end_object().take();
}

Result<TableMetadata> parse_metadata(std::string_view json, int64_t version) {
  const Result<JsonValue> root = codec::parse_json(json);
  if (!root) return fail(ErrorCode::kMalformedFile, root.error().message());
  if (json_count(json_member(*root, "properties"), kVersionProperty) != version)
    return fail(ErrorCode::kUnsupportedFeature,
                "the file was written by another program; a lake sink must be the only writer of its table");
  TableMetadata metadata = read_metadata(*root);
  bool is_valid = !metadata.schemas.empty() && !metadata.snapshots.empty();
  int64_t expected = version - std::ssize(metadata.snapshots);
  for (const Snapshot& snapshot : metadata.snapshots) is_valid = is_valid && snapshot.version == ++expected;
  if (!is_valid) return fail(ErrorCode::kMalformedFile, "the file lacks a schema or a snapshot");
  return metadata;
}

Result<std::vector<FileColumn>> evolve_schema(TableMetadata& metadata, const columnar::Schema& schema) {
  TableSchema next;
  if (!metadata.schemas.empty()) next = {metadata.schemas.back().id + 1, metadata.schemas.back().columns};
  std::vector<FileColumn> file_columns;
  for (const columnar::Field& field : schema.fields) {
    const ColumnType type = column_type(field.type);
    auto column =
        std::find_if(next.columns.begin(), next.columns.end(), [&](const TableColumn& c) { return c.name == field.name; });
    if (column == next.columns.end()) {
      column = next.columns.insert(column, {metadata.last_column_id + 1, field.name, type.name, type.is_list});
      metadata.last_column_id += type.is_list ? 2 : 1;
    }
    if (column->is_list != type.is_list || (column->type != type.name && !is_type_promotion(column->type, type))) {
      return fail(SqlState::kDatatypeMismatch,
                  fmt::format("column \"{}\" of table {} cannot change from {} to {}; cast or rename the column in the query",
                              field.name, metadata.location, iceberg_type_text(column->type, column->is_list),
                              iceberg_type_text(type.name, type.is_list)));
    }
    column->type = type.name;
    file_columns.push_back({field.name, type, column->id});
  }
  if (metadata.schemas.empty() || next.columns != metadata.schemas.back().columns) metadata.schemas.push_back(std::move(next));
  return file_columns;
}

std::string metadata_file_name(int64_t version) { return fmt::format("v{}.metadata.json", version); }

std::optional<int64_t> metadata_file_version(std::string_view name) {
  if (!name.starts_with('v')) return std::nullopt;
  const std::optional<int64_t> version = parse_digits(name.substr(1, name.find('.') - 1));
  return version > 0 && name == metadata_file_name(*version) ? version : std::nullopt;
}

std::vector<std::string> version_prefixes(int64_t first, int64_t last) {
  std::vector<std::string> prefixes;
  for (int64_t hundreds = first / 100; hundreds <= last / 100; ++hundreds)
    prefixes.push_back(fmt::format("{:0{}}", hundreds, kVersionDigits - 2));
  return prefixes;
}

std::string snapshot_file_name(const Snapshot& snapshot, std::string_view suffix) {
  return fmt::format("{:0{}}-{:0{}x}-{}", snapshot.version, kVersionDigits, snapshot.id, kSnapshotIdDigits, suffix);
}

std::string manifest_list_name(const Snapshot& snapshot) { return snapshot_file_name(snapshot, "snapshot.avro"); }

std::optional<FileOrigin> file_origin(std::string_view name) {
  constexpr size_t kSuffixAt = kVersionDigits + 1 + kSnapshotIdDigits + 1;
  if (name.ends_with(".tmp")) name.remove_suffix(4);
  if (name.size() <= kSuffixAt || name[kVersionDigits] != '-' || name[kSuffixAt - 1] != '-') return std::nullopt;
  const std::string_view suffix = name.substr(kSuffixAt);
  const bool is_data = suffix.ends_with(".parquet") && parse_digits(suffix.substr(0, suffix.rfind('.'))).has_value();
  const std::optional<int64_t> version = parse_digits(name.substr(0, kVersionDigits));
  const std::optional<int64_t> id = parse_digits(name.substr(kVersionDigits + 1, kSnapshotIdDigits), 16);
  if (!version || !id || (!is_data && suffix != "snapshot.avro" && suffix != "manifest.avro")) return std::nullopt;
  return FileOrigin{*version, *id};
}

}  // namespace weir::lake
