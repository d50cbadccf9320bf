#include "weir/engine/catalog/entry_fields.h"

#include <map>
#include <memory>
#include <string>

#include "weir/codec/json_members.h"

namespace weir::engine {
namespace {

void write_resolved_properties(const std::map<std::string, std::string>& properties, codec::JsonWriter& json) {
  if (properties.empty()) return;
  json.key("properties").begin_object();
  for (const auto& [name, value] : properties) json.field(name, value);
  json.end_object();
}

std::map<std::string, std::string> parse_resolved_properties(const codec::JsonValue& object) {
  std::map<std::string, std::string> properties;
  for (const auto& field : member_or_null(object, "properties").fields) properties[field.name] = field.value.text;
  return properties;
}

}  // namespace

void write_resolution(const sql::ResolutionPtr& resolution, codec::JsonWriter& json) {
  if (resolution == nullptr) return;
  json.key("resolution").begin_object().key("relations").begin_array();
  for (const sql::ResolvedRelation& relation : resolution->relations) {
    json.begin_object().field("name", relation.name).key("columns").begin_object();
    for (const sql::ResolvedColumn& column : relation.columns) json.field(column.name, column.type);
    json.end_object().key("key").array(relation.key);
    write_resolved_properties(relation.properties, json);
    json.end_object();
  }
  json.end_array();
  write_resolved_properties(resolution->properties, json);
  json.end_object();
}

Result<sql::ResolutionPtr> parse_resolution(const codec::JsonValue& object) {
  const codec::JsonValue* const stored = object.field("resolution");
  if (stored == nullptr) return nullptr;
  const codec::JsonValue* const relations = stored->field("relations");
  if (relations == nullptr) return fail(ErrorCode::kMalformedFile, "a resolution has no relations");
  auto resolution = std::make_shared<sql::Resolution>();
  resolution->properties = parse_resolved_properties(*stored);
  for (const codec::JsonValue& item : relations->items) {
    const codec::JsonValue* const name = item.field("name");
    const codec::JsonValue* const columns = item.field("columns");
    const codec::JsonValue* const key = item.field("key");
    if (name == nullptr || columns == nullptr || key == nullptr)
      return fail(ErrorCode::kMalformedFile, "a relation of a resolution lacks its name, columns or key");
    sql::ResolvedRelation& relation = resolution->relations.emplace_back();
    relation.name = name->text;
    for (const auto& column : columns->fields) relation.columns.push_back({column.name, column.value.text});
    for (const codec::JsonValue& column : key->items) relation.key.push_back(column.text);
    relation.properties = parse_resolved_properties(item);
  }
  return resolution;
}

}  // namespace weir::engine
