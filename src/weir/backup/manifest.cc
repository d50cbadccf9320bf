#include "weir/backup/manifest.h"

#include <limits>

#include <fmt/format.h>

#include "weir/base/crc32c.h"
#include "weir/base/text.h"
#include "weir/codec/json_writer.h"
#include "weir/command/json_text.h"

namespace weir::backup {

using command::json_string;

namespace {

using codec::JsonField;
using codec::JsonValue;

constexpr std::string_view kFormat = "weir-backup";
constexpr int64_t kVersion = 1;

std::unexpected<Error> wrong_manifest(std::string_view what) { return fail(ErrorCode::kInvalidArgument, fmt::format("backup.json: {}", what)); }

template <typename Integer>
Result<Integer> whole_of(const JsonValue& object, std::string_view name) {
  constexpr Integer kMax = std::numeric_limits<Integer>::max();
  const JsonValue* value = object.field(name);
  if (value == nullptr || !value->whole || *value->whole < 0) return wrong_manifest(fmt::format("\"{}\" must be a non-negative integer", name));
  if (std::cmp_greater(*value->whole, kMax)) return wrong_manifest(fmt::format("\"{}\" is {}; the maximum is {}", name, *value->whole, kMax));
  return static_cast<Integer>(*value->whole);
}
Result<std::string> text_of(const JsonValue& object, std::string_view name) {
  const JsonValue* value = object.field(name);
  if (value == nullptr || value->kind != JsonValue::Kind::kText) return wrong_manifest(fmt::format("\"{}\" must be a string", name));
  return value->text;
}
Result<const JsonValue*> list_of(const JsonValue& object, std::string_view name) {
  const JsonValue* value = object.field(name);
  if (value == nullptr || value->kind != JsonValue::Kind::kArray) return wrong_manifest(fmt::format("\"{}\" must be an array", name));
  return value;
}

Result<BackupPartition> parse_partition(const JsonValue& from) {
  BackupPartition to;
  WEIR_TRY(to.index, whole_of<int32_t>(from, "partition"));
  WEIR_TRY(to.file, text_of(from, "file"));
  if (to.file.starts_with('/') || ("/" + to.file + "/").contains("/../")) return wrong_manifest("a file path points outside the backup");
  WEIR_TRY(to.start, whole_of<int64_t>(from, "start"));
  WEIR_TRY(to.end, whole_of<int64_t>(from, "end"));
  WEIR_TRY(to.records, whole_of<uint64_t>(from, "records"));
  WEIR_TRY(to.bytes, whole_of<uint64_t>(from, "bytes"));
  WEIR_TRY(const std::string crc_text, text_of(from, "crc32c"));
  const std::optional<uint32_t> crc = parse_integer<uint32_t>(crc_text, {.base = 16});
  if (!crc) return wrong_manifest("\"crc32c\" is not a valid checksum");
  to.crc = *crc;
  return to;
}

Result<SavedConfigs> parse_configs(const JsonValue& topic, std::string_view key, std::string_view name) {
  const JsonValue* configs = topic.field(key);
  if (configs == nullptr || configs->kind != JsonValue::Kind::kObject) return wrong_manifest(fmt::format("\"{}\" must be an object", key));
  SavedConfigs to;
  for (const JsonField& field : configs->fields) {
    if (field.value.kind != JsonValue::Kind::kText) return wrong_manifest(fmt::format("option \"{}\" of {} must be a string", field.name, name));
    to.emplace_back(field.name, field.value.text);
  }
  return to;
}

std::string configs_text(const SavedConfigs& configs) {
  std::string text;
  for (const auto& [name, value] : configs) text += fmt::format("{}{}: {}", text.empty() ? "" : ", ", json_string(name), json_string(value));
  return "{" + text + "}";
}

Result<BackupTopic> parse_topic(const JsonValue& from) {
  BackupTopic to;
  WEIR_TRY(to.name, text_of(from, "name"));
  if (const JsonValue* id = from.field("id")) to.id = Uuid::parse(id->text).value_or(Uuid());
  WEIR_TRY(to.replication_factor, whole_of<int16_t>(from, "replication_factor"));
  WEIR_TRY(to.configs, parse_configs(from, "configs", "topic " + to.name));
  if (from.field("inherited_configs") != nullptr) {
    WEIR_TRY(to.inherited_configs, parse_configs(from, "inherited_configs", "topic " + to.name));
  }
  WEIR_TRY(const JsonValue* partitions, list_of(from, "partitions"));
  for (const JsonValue& one : partitions->items) {
    WEIR_TRY(BackupPartition partition, parse_partition(one));
    if (partition.index != static_cast<int32_t>(to.partitions.size())) return wrong_manifest(fmt::format("the partitions of {} are not in order", to.name));
    to.partitions.push_back(std::move(partition));
  }
  return to;
}

Result<BackupGroup> parse_group(const JsonValue& from) {
  BackupGroup to;
  WEIR_TRY(to.name, text_of(from, "name"));
  WEIR_TRY(const JsonValue* positions, list_of(from, "positions"));
  for (const JsonValue& one : positions->items) {
    BackupPosition position;
    WEIR_TRY(position.topic, text_of(one, "topic"));
    WEIR_TRY(position.partition, whole_of<int32_t>(one, "partition"));
    WEIR_TRY(position.offset, whole_of<int64_t>(one, "offset"));
    WEIR_TRY(position.metadata, text_of(one, "metadata"));
    to.positions.push_back(std::move(position));
  }
  return to;
}

Result<void> parse_group_list(const JsonValue& from, bool is_share, Manifest& to) {
  WEIR_TRY(const JsonValue* groups, list_of(from, is_share ? "share_groups" : "groups"));
  for (const JsonValue& one : groups->items) {
    WEIR_TRY(BackupGroup group, parse_group(one));
    group.is_share = is_share;
    to.groups.push_back(std::move(group));
  }
  return {};
}

std::string group_list_text(const Manifest& manifest, bool is_share) {
  std::string out = "[";
  const char* comma = "";
  for (const BackupGroup& group : manifest.groups) {
    if (group.is_share != is_share) continue;
    out += fmt::format("{}\n    {{\"name\": {}, \"positions\": [", std::exchange(comma, ","), json_string(group.name));
    const char* between = "";
    for (const BackupPosition& one : group.positions) {
      out += fmt::format("{}\n      {{\"topic\": {}, \"partition\": {}, \"offset\": {}, \"metadata\": {}}}", std::exchange(between, ","), json_string(one.topic), one.partition,
                         one.offset, json_string(one.metadata));
    }
    out += "]}";
  }
  return out + "\n  ]";
}

// Backups of earlier releases lack these fields.
Result<void> parse_optional_group_fields(const JsonValue& from, Manifest& to) {
  if (from.field("share_groups") != nullptr) WEIR_CHECK(parse_group_list(from, true, to));
  if (from.field("group_configs") != nullptr) {
    WEIR_TRY(const JsonValue* groups, list_of(from, "group_configs"));
    for (const JsonValue& one : groups->items) {
      WEIR_TRY(const std::string name, text_of(one, "name"));
      WEIR_TRY(to.group_configs[name], parse_configs(one, "configs", "group " + name));
    }
  }
  if (const JsonValue* warnings = from.field("group_warnings")) {
    for (const JsonValue& one : warnings->items) to.group_warnings.push_back(one.text);
  }
  return {};
}

Result<BackupSql> parse_sql_section(const JsonValue& from) {
  BackupSql to;
  WEIR_TRY(to.group, text_of(from, "group"));
  WEIR_TRY(to.objects, whole_of<uint64_t>(from, "objects"));
  WEIR_TRY(to.catalog_crc, whole_of<uint32_t>(from, "catalog_crc32c"));
  WEIR_TRY(const JsonValue* jobs, list_of(from, "jobs"));
  for (const JsonValue& one : jobs->items) {
    WEIR_TRY(const uint64_t job, whole_of<uint64_t>(one, "job"));
    WEIR_TRY(to.log_bytes[job], whole_of<uint64_t>(one, "bytes"));
  }
  WEIR_TRY(const JsonValue* warnings, list_of(from, "warnings"));
  for (const JsonValue& one : warnings->items) to.warnings.push_back(one.text);
  return to;
}

std::string sql_section_text(const BackupSql& sql) {
  codec::JsonWriter json;
  json.begin_object().field("group", sql.group).field("objects", sql.objects).field("catalog_crc32c", sql.catalog_crc).key("jobs").begin_array();
  for (const auto& [job, bytes] : sql.log_bytes) json.begin_object().field("job", job).field("bytes", bytes).end_object();
  return json.end_array().key("warnings").array(sql.warnings).end_object().take();
}

}  // namespace

uint64_t Manifest::bytes() const {
  uint64_t sum = 0;
  for (const BackupTopic& topic : topics) for (const BackupPartition& one : topic.partitions) sum += one.bytes;
  if (sql) for (const auto& [job, size] : sql->log_bytes) sum += size;
  return sum;
}

uint64_t Manifest::records() const {
  uint64_t sum = 0;
  for (const BackupTopic& topic : topics) for (const BackupPartition& one : topic.partitions) sum += one.records;
  return sum;
}

std::string backup_file_name(const std::string& topic, int32_t partition, int64_t start) {
  return fmt::format("topics/{}/{}/{:020}.log", topic, partition, start);
}

std::string manifest_text(const Manifest& manifest) {
  std::string out = fmt::format("{{\n  \"format\": \"{}\",\n  \"version\": {},\n  \"cluster\": {},\n  \"made\": {},\n  \"topics\": [", kFormat, kVersion,
                                json_string(manifest.cluster), json_string(manifest.made));
  const char* comma = "";
  for (const BackupTopic& topic : manifest.topics) {
    std::string configs = configs_text(topic.configs);
    if (topic.inherited_configs) configs += ", \"inherited_configs\": " + configs_text(*topic.inherited_configs);
    out += fmt::format("{}\n    {{\"name\": {}, \"id\": \"{}\", \"replication_factor\": {}, \"configs\": {}, \"partitions\": [", std::exchange(comma, ","), json_string(topic.name),
                       topic.id.text(), topic.replication_factor, configs);
    const char* between = "";
    for (const BackupPartition& one : topic.partitions) {
      out += fmt::format("{}\n      {{\"partition\": {}, \"file\": {}, \"start\": {}, \"end\": {}, \"records\": {}, \"bytes\": {}, \"crc32c\": \"{:08x}\"}}",
                         std::exchange(between, ","), one.index, json_string(one.file), one.start, one.end, one.records, one.bytes, one.crc);
    }
    out += "]}";
  }
  out += "\n  ],\n  \"groups\": " + group_list_text(manifest, false) + ",\n  \"share_groups\": " + group_list_text(manifest, true);
  out += ",\n  \"group_configs\": [";
  comma = "";
  for (const auto& [name, configs] : manifest.group_configs) {
    out += fmt::format("{}\n    {{\"name\": {}, \"configs\": {}}}", std::exchange(comma, ","), json_string(name), configs_text(configs));
  }
  out += "\n  ],\n  \"group_warnings\": " + codec::JsonWriter().array(manifest.group_warnings).take();
  if (!manifest.recoveries.empty()) out += ",\n  \"recoveries\": " + configs_text({manifest.recoveries.begin(), manifest.recoveries.end()});
  if (manifest.access_crc) out += fmt::format(",\n  \"access_crc32c\": {}", *manifest.access_crc);
  if (!manifest.omissions.empty()) out += ",\n  \"omissions\": " + codec::JsonWriter().array(manifest.omissions).take();
  return out + (manifest.sql ? ",\n  \"sql\": " + sql_section_text(*manifest.sql) : "") + "\n}\n";
}

std::string manifest_checksum(std::string_view text) { return fmt::format("{} {:08x}", text.size(), crc32c(as_bytes(text))); }

bool is_damaged_manifest(std::string_view text, std::string_view checksum) {
  return checksum.starts_with(fmt::format("{} ", text.size())) && !checksum.starts_with(manifest_checksum(text));
}

Result<Manifest> parse_manifest(std::string_view text) {
  auto parsed = codec::parse_json(text);
  if (!parsed) return wrong_manifest(parsed.error().message());
  WEIR_TRY(const std::string format, text_of(*parsed, "format"));
  WEIR_TRY(const int64_t version, whole_of<int64_t>(*parsed, "version"));
  if (format != kFormat) return wrong_manifest("not a Weir backup");
  if (version != kVersion) return wrong_manifest(fmt::format("unsupported version {} (expected {}); use the Weir version that created the backup", version, kVersion));
  Manifest manifest;
  WEIR_TRY(manifest.cluster, text_of(*parsed, "cluster"));
  WEIR_TRY(manifest.made, text_of(*parsed, "made"));
  WEIR_TRY(const JsonValue* topics, list_of(*parsed, "topics"));
  for (const JsonValue& one : topics->items) {
    WEIR_TRY(BackupTopic topic, parse_topic(one));
    manifest.topics.push_back(std::move(topic));
  }
  WEIR_CHECK(parse_group_list(*parsed, false, manifest));
  WEIR_CHECK(parse_optional_group_fields(*parsed, manifest));
  if (parsed->field("recoveries") != nullptr) {
    WEIR_TRY(const SavedConfigs entries, parse_configs(*parsed, "recoveries", "the recoveries"));
    manifest.recoveries = {entries.begin(), entries.end()};
  }
  if (parsed->field("access_crc32c") != nullptr) {
    WEIR_TRY(manifest.access_crc, whole_of<uint32_t>(*parsed, "access_crc32c"));
  }
  if (const JsonValue* omissions = parsed->field("omissions")) {
    for (const JsonValue& one : omissions->items) manifest.omissions.push_back(one.text);
  }
  if (const JsonValue* sql = parsed->field("sql")) {
    WEIR_TRY(manifest.sql, parse_sql_section(*sql));
  }
  return manifest;
}

}  // namespace weir::backup
