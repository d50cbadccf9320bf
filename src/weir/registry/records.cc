#include "weir/registry/records.h"

#include <algorithm>
#include <utility>

#include "weir/codec/json_members.h"

namespace weir::registry {
namespace {

using JsonKind = codec::JsonValue::Kind;

std::string settings_key(std::string_view type, std::string_view subject) {
  codec::JsonWriter json;
  json.begin_object().field("keytype", type).field("subject", subject.empty() ? std::nullopt : std::optional(subject));
  return json.field("magic", 0).end_object().take();
}

std::string raw_member(const codec::JsonValue& object, std::string_view name) {
  const codec::JsonValue* const member = object.field(name);
  return member == nullptr || is_unset(*member) ? "" : codec::json_text_of(*member);
}

}  // namespace

std::string version_key(std::string_view subject, int32_t number) {
  codec::JsonWriter json;
  json.begin_object().field("keytype", "SCHEMA").field("subject", subject).field("version", number);
  return json.field("magic", 1).end_object().take();
}
std::string config_key(std::string_view subject) { return settings_key("CONFIG", subject); }
std::string mode_key(std::string_view subject) { return settings_key("MODE", subject); }
std::string highest_id_key() { return settings_key("NOOP", "__weir_highest_id"); }

SchemasRecord version_record(const SubjectVersion& version) {
  codec::JsonWriter json;
  write_version(json.begin_object(), version);
  return {version_key(version.subject, version.number), json.field("deleted", version.is_deleted).end_object().take()};
}

SchemasRecord config_record(std::string_view subject, const SubjectConfig& config) {
  codec::JsonWriter json;
  json.begin_object();
  if (!subject.empty()) json.field("subject", subject);
  write_config(json, config, "compatibilityLevel");
  return {config_key(subject), json.end_object().take()};
}

SchemasRecord mode_record(std::string_view subject, std::string_view mode) {
  codec::JsonWriter json;
  json.begin_object();
  if (!subject.empty()) json.field("subject", subject);
  return {mode_key(subject), json.field("mode", mode).end_object().take()};
}

SchemasRecord highest_id_record(int32_t id) {
  return {highest_id_key(), codec::JsonWriter().begin_object().field("id", id).end_object().take()};
}

void write_source(codec::JsonWriter& json, const SchemaSource& source) {
  if (source.type != schema::SchemaType::kAvro) json.field("schemaType", schema::name_of_type(source.type));
  if (!source.references.empty()) {
    json.key("references").begin_array();
    for (const SchemaReference& one : source.references)
      json.begin_object().field("name", one.name).field("subject", one.subject).field("version", one.version).end_object();
    json.end_array();
  }
  if (!source.metadata.empty()) json.key("metadata").raw(source.metadata);
  if (!source.rule_set.empty()) json.key("ruleSet").raw(source.rule_set);
  json.field("schema", source.text);
}

void write_version(codec::JsonWriter& json, const SubjectVersion& version) {
  json.field("subject", version.subject).field("version", version.number).field("id", version.id);
  write_source(json, version.source);
}

void write_config(codec::JsonWriter& json, const SubjectConfig& config, std::string_view level_name) {
  if (config.normalize) json.field("normalize", *config.normalize);
  if (!config.level.empty()) json.field(level_name, config.level);
}

Result<SchemaSource> read_source(const codec::JsonValue& object) {
  SchemaSource source;
  source.text = string_member(object, "schema");
  if (source.text.empty()) return fail(ErrorCode::kInvalidArgument, "\"schema\" must be a non-empty string");
  if (const codec::JsonValue* const name = object.field("schemaType"); name != nullptr && !is_unset(*name)) {
    const std::optional<schema::SchemaType> type = schema::type_named(name->text);
    if (!type) return fail(ErrorCode::kInvalidArgument, "\"schemaType\" must be AVRO, PROTOBUF or JSON");
    source.type = *type;
  }
  if (const codec::JsonValue* const list = object.field("references"); list != nullptr && !list->is_null()) {
    if (list->kind != JsonKind::kArray) return fail(ErrorCode::kInvalidArgument, "\"references\" must be an array");
    for (const codec::JsonValue& item : list->items) {
      SchemaReference one{std::string(string_member(item, "name")), std::string(string_member(item, "subject")),
                          int_member(item, "version").value_or(0)};
      if (one.name.empty() || one.subject.empty() || one.version == 0)
        return fail(ErrorCode::kInvalidArgument, "each reference must have a name, a subject and a version");
      source.references.push_back(std::move(one));
    }
  }
  source.metadata = raw_member(object, "metadata");
  source.rule_set = raw_member(object, "ruleSet");
  return source;
}

std::optional<int32_t> int_member(const codec::JsonValue& object, std::string_view name) {
  const codec::JsonValue* const member = object.field(name);
  if (member == nullptr || !member->whole || !std::in_range<int32_t>(*member->whole)) return std::nullopt;
  return static_cast<int32_t>(*member->whole);
}

std::optional<bool> bool_member(const codec::JsonValue& object, std::string_view name) {
  const codec::JsonValue* const member = object.field(name);
  return member != nullptr && member->kind == JsonKind::kBool ? std::optional(member->flag) : std::nullopt;
}

bool is_unset(const codec::JsonValue& value) {
  if (value.kind == JsonKind::kNumber || value.flag || !value.text.empty() || !value.items.empty()) return false;
  return std::ranges::all_of(value.fields, [](const codec::JsonField& field) { return is_unset(field.value); });
}

}  // namespace weir::registry
