#include "weir/lake/iceberg/table_metadata.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/parse_prefix.h"
#include "weir/codec/json.h"
#include "weir/codec/json_members.h"
#include "weir/codec/json_writer.h"
#include "weir/lake/iceberg/file_names.h"

namespace weir::lake {
namespace {

using codec::JsonValue;
using codec::JsonWriter;

// Other programs copy the properties into their commits, where the version then differs from that of the file. Weir 0.3.0 knows
// only the first name, so it refuses the tables whose manifests it would misread.
constexpr char kAppendOnlyVersionProperty[] = "weir.metadata-version";
constexpr char kVersionProperty[] = "weir.version";
// Larger counters are invalid, so that sums cannot overflow.
constexpr int64_t kMetadataCounterMax = int64_t{1} << 60;

// These return an empty value for a missing field. read_metadata() validates the result as a whole.
const std::string& json_text(const JsonValue& object, std::string_view name) { return member_or_null(object, name).text; }
int64_t json_count(const JsonValue& object, std::string_view name) {
  return std::clamp<int64_t>(member_or_null(object, name).whole.value_or(0), 0, kMetadataCounterMax);
}
int64_t json_snapshot_id(const JsonValue& object, std::string_view name) {
  const int64_t id = member_or_null(object, name).whole.value_or(0);
  return id == -1 ? 0 : id;
}
Properties json_properties(const JsonValue& object, std::string_view name) {
  Properties properties;
  for (const codec::JsonField& property : member_or_null(object, name).fields) properties[property.name] = property.value.text;
  return properties;
}

TableColumn read_table_column(const JsonValue& field) {
  const JsonValue& type = member_or_null(field, "type");
  TableColumn column{json_count(field, "id"), json_text(field, "name"), type.text, 0, member_or_null(field, "required").flag,
                     json_text(field, "doc")};
  if (!json_text(type, "element").empty() && !member_or_null(type, "element-required").flag && !column.is_required) {
    column.type = json_text(type, "element");
    column.element_id = json_count(type, "element-id");
  } else if (type.kind == JsonValue::Kind::kObject) {
    column.type = codec::json_text_of(type);
    return column;
  }
  // Programs differ in the spaces of "decimal(9, 2)". Only JSON may have a brace.
  std::erase_if(column.type, [](char c) { return c == ' ' || c == '{'; });
  if (const size_t comma = column.type.find(','); comma != std::string::npos) column.type.insert(comma + 1, " ");
  return column;
}

PartitionSpec read_default_spec(const JsonValue& root) {
  const int64_t id = json_count(root, "default-spec-id");
  for (const JsonValue& spec : member_or_null(root, "partition-specs").items) {
    if (json_count(spec, "spec-id") != id) continue;
    const std::vector<JsonValue>& fields = member_or_null(spec, "fields").items;
    if (fields.empty()) return {id};
    if (fields.size() == 1 && json_text(fields[0], "transform") == "day")
      return {id, json_count(fields[0], "source-id"), json_count(fields[0], "field-id"), json_text(fields[0], "name")};
  }
  return {id, PartitionSpec::kUnsupported};
}

void read_snapshots(const JsonValue& root, TableMetadata& metadata) {
  metadata.current_snapshot_id = json_snapshot_id(root, "current-snapshot-id");
  for (const JsonValue& snapshot : member_or_null(root, "snapshots").items) {
    metadata.snapshots.push_back({.sequence_number = json_count(snapshot, "sequence-number"),
                                  .id = json_snapshot_id(snapshot, "snapshot-id"),
                                  .parent_id = json_snapshot_id(snapshot, "parent-snapshot-id"),
                                  .time = json_count(snapshot, "timestamp-ms"),
                                  .schema_id = json_count(snapshot, "schema-id"),
                                  .manifest_list = json_text(snapshot, "manifest-list"),
                                  .summary = json_properties(snapshot, "summary")});
  }
  // The snapshots from before an upgrade to format version 2 all have the number 0.
  std::ranges::sort(metadata.snapshots, {}, [](const Snapshot& one) { return std::pair(one.sequence_number, one.time); });
  for (const auto& [name, ref] : member_or_null(root, "refs").fields) {
    if (name != "main") {
      metadata.refs.push_back({name, json_snapshot_id(ref, "snapshot-id"), json_text(ref, "type") == "branch"});
      continue;
    }
    metadata.current_snapshot_id = json_snapshot_id(ref, "snapshot-id");
    for (const char* setting : {"min-snapshots-to-keep", "max-snapshot-age-ms", "max-ref-age-ms"})
      if (json_count(ref, setting) > 0) metadata.branch_settings[setting] = json_count(ref, setting);
  }
}

Result<TableMetadata> read_metadata(const JsonValue& root) {
  TableMetadata metadata;
  metadata.uuid = json_text(root, "table-uuid");
  metadata.location = json_text(root, "location");
  while (metadata.location.ends_with('/')) metadata.location.pop_back();
  metadata.last_sequence_number = json_count(root, "last-sequence-number");
  metadata.last_updated = json_count(root, "last-updated-ms");
  metadata.last_column_id = json_count(root, "last-column-id");
  metadata.spec = read_default_spec(root);
  for (const JsonValue& json : member_or_null(root, "schemas").items) {
    TableSchema& schema = metadata.schemas.emplace_back();
    schema.id = json_count(json, "schema-id");
    for (const JsonValue& field : member_or_null(json, "fields").items) schema.columns.push_back(read_table_column(field));
    for (const JsonValue& id : member_or_null(json, "identifier-field-ids").items)
      schema.identifier_ids.push_back(id.whole.value_or(0));
  }
  read_snapshots(root, metadata);
  metadata.properties = json_properties(root, "properties");
  metadata.has_removals = metadata.properties.contains(kVersionProperty);
  metadata.version = number_property(metadata.properties, metadata.version_property());
  metadata.properties.erase(metadata.version_property());

  const auto schema = std::ranges::find(metadata.schemas, json_count(root, "current-schema-id"), &TableSchema::id);
  if (schema == metadata.schemas.end() ||
      (metadata.current_snapshot_id != 0 && metadata.find_snapshot(metadata.current_snapshot_id) == nullptr))
    return fail(ErrorCode::kMalformedFile, "the metadata lacks the current schema or snapshot");
  std::rotate(schema, schema + 1, metadata.schemas.end());
  return metadata;
}

}  // namespace

std::string text_property(const Properties& properties, const std::string& name) {
  const auto found = properties.find(name);
  return found != properties.end() ? found->second : "";
}

int64_t number_property(const Properties& properties, const std::string& name) {
  const auto number = parse_prefix<int64_t>(text_property(properties, name));
  return std::clamp<int64_t>(number, 0, kMetadataCounterMax);
}

bool Snapshot::replaces_all_files() const {
  return text_property(summary, "operation") == "overwrite" && number_property(summary, "total-delete-files") == 0 &&
         number_property(summary, "total-data-files") == number_property(summary, "added-data-files");
}

const Snapshot* TableMetadata::find_snapshot(int64_t id) const {
  const auto found = std::ranges::find(snapshots.rbegin(), snapshots.rend(), id, &Snapshot::id);
  return found != snapshots.rend() ? &*found : nullptr;
}

std::vector<const Snapshot*> TableMetadata::ancestry(int64_t id) const {
  std::vector<const Snapshot*> found;
  for (auto snapshot = snapshots.rbegin(); snapshot != snapshots.rend(); ++snapshot) {
    if (snapshot->id != id) continue;
    found.push_back(&*snapshot);
    id = snapshot->parent_id;
  }
  return found;
}

std::string TableMetadata::version_property() const {
  return is_shared || has_removals ? kVersionProperty : kAppendOnlyVersionProperty;
}

std::string schema_json(const TableSchema& schema) {
  JsonWriter json;
  json.begin_object().field("type", "struct").field("schema-id", schema.id);
  if (!schema.identifier_ids.empty()) json.key("identifier-field-ids").array(schema.identifier_ids);
  json.key("fields").begin_array();
  for (const TableColumn& column : schema.columns) {
    json.begin_object().field("id", column.id).field("name", column.name).field("required", column.is_required).key("type");
    if (column.is_list()) {
      json.begin_object().field("type", "list").field("element-id", column.element_id).field("element", column.type);
      json.field("element-required", false).end_object();
    } else if (column.type.starts_with('{')) {
      json.raw(column.type);
    } else {
      json.value(column.type);
    }
    if (!column.doc.empty()) json.field("doc", column.doc);
    json.end_object();
  }
  return json.end_array().end_object().take();
}

std::string snapshot_json(const Snapshot& snapshot) {
  JsonWriter json;
  json.begin_object().field("sequence-number", snapshot.sequence_number).field("snapshot-id", snapshot.id);
  if (snapshot.parent_id != 0) json.field("parent-snapshot-id", snapshot.parent_id);
  json.field("timestamp-ms", snapshot.time).field("schema-id", snapshot.schema_id).field("manifest-list", snapshot.manifest_list);
  json.key("summary").begin_object();
  for (const auto& [name, value] : snapshot.summary) json.field(name, value);
  return json.end_object().end_object().take();
}

std::string partition_fields_json(const PartitionSpec& spec) {
  if (spec.column_id == 0) return "[]";
  JsonWriter json;
  json.begin_array().begin_object().field("name", spec.field_name).field("transform", "day");
  return json.field("source-id", spec.column_id).field("field-id", spec.field_id).end_object().end_array().take();
}

std::string metadata_json(const TableMetadata& metadata) {
  const Snapshot& current = metadata.snapshots.back();
  JsonWriter json;
  json.begin_object().field("format-version", 2).field("table-uuid", metadata.uuid).field("location", metadata.location);
  json.field("last-sequence-number", metadata.version).field("last-updated-ms", current.time);
  json.field("last-column-id", metadata.last_column_id).field("current-schema-id", metadata.schemas.back().id);
  json.key("schemas").begin_array();
  for (const TableSchema& schema : metadata.schemas) json.raw(schema_json(schema));
  json.end_array().field("default-spec-id", 0);
  json.key("partition-specs").raw(fmt::format(R"([{{"spec-id":0,"fields":{}}}])", partition_fields_json(metadata.spec)));
  json.field("last-partition-id", metadata.spec.column_id != 0 ? kPartitionFieldId : kPartitionFieldId - 1);
  json.field("default-sort-order-id", 0).key("sort-orders").raw(R"([{"order-id":0,"fields":[]}])");
  json.key("properties").begin_object().field(metadata.version_property(), std::to_string(metadata.version));
  for (const auto& [name, value] : metadata.properties) json.field(name, value);
  json.end_object().field("current-snapshot-id", current.id);
  json.key("refs").raw(fmt::format(R"({{"main":{{"snapshot-id":{},"type":"branch"}}}})", current.id));
  json.key("snapshots").begin_array();
  for (const Snapshot& snapshot : metadata.snapshots) json.raw(snapshot_json(snapshot));
  json.end_array().key("snapshot-log").begin_array();
  for (const Snapshot& snapshot : metadata.snapshots)
    json.begin_object().field("timestamp-ms", snapshot.time).field("snapshot-id", snapshot.id).end_object();
  json.end_array().key("metadata-log").begin_array();
  for (const Snapshot& snapshot : metadata.snapshots) {
    if (&snapshot == &current || snapshot.sequence_number <= metadata.version - kMetadataFilesMax) continue;
    json.begin_object().field("timestamp-ms", snapshot.time);
    json.field("metadata-file", fmt::format("{}/metadata/{}", metadata.location, metadata_file_name(snapshot.sequence_number)))
        .end_object();
  }
  return json.end_array().end_object().take();
}

Result<TableMetadata> parse_metadata(std::string_view json, int64_t version) {
  const Result<JsonValue> root = codec::parse_json(json);
  if (!root) return fail(ErrorCode::kMalformedFile, root.error().message());
  const Properties properties = json_properties(*root, "properties");
  if (number_property(properties, properties.contains(kVersionProperty) ? kVersionProperty : kAppendOnlyVersionProperty) !=
      version) {
    return fail(ErrorCode::kUnsupportedFeature,
                "the file was written by another program; without a catalog, a lake sink must be the only writer of its table");
  }
  WEIR_TRY(TableMetadata metadata, read_metadata(*root));
  bool is_valid = !metadata.snapshots.empty() && metadata.last_sequence_number == version &&
                  metadata.snapshots.back().id == metadata.current_snapshot_id;
  int64_t expected = version - std::ssize(metadata.snapshots);
  for (const Snapshot& snapshot : metadata.snapshots) is_valid = is_valid && snapshot.sequence_number == ++expected;
  if (!is_valid) return fail(ErrorCode::kMalformedFile, "the file lacks a snapshot");
  return metadata;
}

Result<TableMetadata> parse_catalog_metadata(std::string_view response) {
  // The parser's message could quote a secret.
  const Result<JsonValue> root = codec::parse_json(response);
  if (!root || root->field("metadata") == nullptr)
    return fail(ErrorCode::kMalformedFile, "the catalog's response has no table metadata");
  const JsonValue& json = *root->field("metadata");
  if (const int64_t format = json_count(json, "format-version"); format != 2)
    return fail(ErrorCode::kUnsupportedFeature, fmt::format("the table has format version {}; use a table of version 2", format));
  WEIR_TRY(TableMetadata metadata, read_metadata(json));
  // It becomes part of file names.
  if (metadata.uuid.empty() || metadata.uuid.find_first_not_of("0123456789abcdefABCDEF-") != std::string::npos)
    return fail(ErrorCode::kMalformedFile, "the table has no valid UUID");
  metadata.is_shared = true;
  return metadata;
}

}  // namespace weir::lake
