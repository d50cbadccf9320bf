// The records of the topic _schemas, in the format of Confluent Schema Registry (docs/formats/schemas.md). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/weir_topics.h"
#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"
#include "weir/schema/schema.h"

namespace weir::registry {

using weir::kSchemasTopic;

struct SchemaReference {
  std::string name;
  std::string subject;
  int32_t version = 0;
  friend bool operator==(const SchemaReference&, const SchemaReference&) = default;
};

// What a schema ID stands for.
struct SchemaSource {
  schema::SchemaType type = schema::SchemaType::kAvro;
  std::string text;
  std::vector<SchemaReference> references;
  // JSON, or empty. Only records that another registry wrote have these. They are passed on to clients, which apply the rules.
  std::string metadata;
  std::string rule_set;
  friend bool operator==(const SchemaSource&, const SchemaSource&) = default;
};

struct SubjectVersion {
  std::string subject;
  int32_t number = 0;
  int32_t id = 0;
  SchemaSource source;
  bool is_deleted = false;  // soft-deleted
};

// The settings of a subject, or the global ones. Empty members are inherited.
struct SubjectConfig {
  std::string level;  // a compatibility level, such as "BACKWARD"
  std::optional<bool> normalize;
};

struct SchemasRecord {
  std::string key;
  std::optional<std::string> value;  // none: a tombstone
};

// In keys and records, an empty subject means the whole registry.
std::string version_key(std::string_view subject, int32_t number);
std::string config_key(std::string_view subject);
std::string mode_key(std::string_view subject);
std::string highest_id_key();

SchemasRecord version_record(const SubjectVersion& version);
SchemasRecord config_record(std::string_view subject, const SubjectConfig& config);
SchemasRecord mode_record(std::string_view subject, std::string_view mode);
SchemasRecord highest_id_record(int32_t id);

// The REST API and the records spell these members alike.
void write_source(codec::JsonWriter& json, const SchemaSource& source);
void write_version(codec::JsonWriter& json, const SubjectVersion& version);
void write_config(codec::JsonWriter& json, const SubjectConfig& config, std::string_view level_name);
// Errors: kInvalidArgument.
Result<SchemaSource> read_source(const codec::JsonValue& object);

// The member `name` if it has that type; otherwise empty.
std::optional<int32_t> int_member(const codec::JsonValue& object, std::string_view name);
std::optional<bool> bool_member(const codec::JsonValue& object, std::string_view name);
// True for null, false, "", [] and objects that have only such members.
bool is_unset(const codec::JsonValue& value);

}  // namespace weir::registry
