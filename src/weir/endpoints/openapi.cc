#include "weir/endpoints/openapi.h"

#include <algorithm>

#include "weir/codec/json_writer.h"
#include "weir/codec/percent.h"

namespace weir::endpoints {
namespace {

using codec::JsonWriter;
using columnar::TypeKind;
using sql::Endpoint;
using sql::ParameterSource;

// The JSON type and the format. The type is empty for any value.
std::pair<std::string_view, std::string_view> json_type_of(TypeKind kind) {
  if (columnar::is_integer(kind)) return {"integer", kind == TypeKind::kBigint ? "int64" : "int32"};
  if (columnar::is_number(kind)) return {"number", ""};
  switch (kind) {
    case TypeKind::kBoolean: return {"boolean", ""};
    case TypeKind::kJsonb: return {"", ""};
    case TypeKind::kArray: return {"array", ""};
    case TypeKind::kDate: return {"string", "date"};
    case TypeKind::kTimestamptz: return {"string", "date-time"};
    case TypeKind::kUuid: return {"string", "uuid"};
    default: return {"string", ""};
  }
}

void write_type_schema(JsonWriter& json, const columnar::Type& type, bool is_nullable,
                       const std::optional<columnar::Value>& default_value = {}) {
  const auto [name, format] = json_type_of(type.kind);
  json.begin_object();
  if (!name.empty() && is_nullable) json.key("type").begin_array().value(name).value("null").end_array();
  if (!name.empty() && !is_nullable) json.field("type", name);
  if (!format.empty()) json.field("format", format);
  if (type.kind == TypeKind::kArray) write_type_schema(json.key("items"), columnar::element_of(type), is_nullable);
  if (default_value && !default_value->is_null()) json.key("default").raw(columnar::json_of(*default_value));
  json.end_object();
}

// Writes the parameters of the URL and the headers, and then the body.
void write_request(JsonWriter& json, const Endpoint& endpoint) {
  const auto has = [&](ParameterSource source) {
    return std::ranges::count(endpoint.parameters, source, &Endpoint::Parameter::source) > 0;
  };
  const bool takes_fields = endpoint.is_insert && !has(ParameterSource::kField) && !has(ParameterSource::kBody);
  std::vector<const Endpoint::Parameter*> fields;
  json.key("parameters").begin_array();
  for (const Endpoint::Parameter& one : endpoint.parameters) {
    if (one.source == ParameterSource::kField || (one.source == ParameterSource::kRequest && takes_fields)) {
      fields.push_back(&one);
    } else if (one.source == ParameterSource::kRequest || one.source == ParameterSource::kHeader) {
      json.begin_object().field("name", one.source_name).field("in", one.source == ParameterSource::kHeader ? "header" : "query");
      write_type_schema(json.field("required", !one.default_value).key("schema"), one.type, false, one.default_value);
      json.end_object();
    }
  }
  json.end_array();
  if (fields.empty() && has(ParameterSource::kBody)) json.key("requestBody").raw(R"({"content":{"*/*":{}}})");
  if (fields.empty()) return;
  json.key("requestBody").begin_object().key("content").begin_object();
  for (const std::string_view type : {"application/json", "application/x-www-form-urlencoded"}) {
    json.key(type).begin_object().key("schema").begin_object().field("type", "object").key("properties").begin_object();
    for (const auto* const one : fields) write_type_schema(json.key(one->source_name), one->type, false, one->default_value);
    json.end_object().key("required").begin_array();
    for (const auto* const one : fields) {
      if (!one->default_value) json.value(one->source_name);
    }
    json.end_array().end_object().end_object();
  }
  json.end_object().end_object();
}

void write_responses(JsonWriter& json, const Endpoint& endpoint) {
  json.key("responses").begin_object().key("200").begin_object().field("description", "The rows").key("content").begin_object();
  json.key("application/json").begin_object().key("schema").begin_object().field("type", "object");
  json.key("required").raw(R"(["rows"])").key("properties").begin_object();
  json.key("rows").begin_object().field("type", "array").key("items").begin_object().field("type", "object");
  json.key("properties").begin_object();
  for (const columnar::Field& column : endpoint.columns.fields) write_type_schema(json.key(column.name), column.type, true);
  json.end_object().end_object().end_object();
  json.key("stale").raw(R"({"type":"boolean"})").key("truncated").raw(R"({"type":"boolean"})");
  json.end_object().end_object().end_object();
  if (!endpoint.is_insert) json.key("text/event-stream").raw(R"({"schema":{"type":"string"}})");
  json.end_object().end_object().key("default").raw(R"({"$ref":"#/components/responses/Error"})").end_object();
}

}  // namespace

std::string openapi_json(std::span<const engine::ServedEndpoint> all, bool has_token) {
  JsonWriter json;
  json.begin_object().field("openapi", "3.1.0").key("info").raw(R"({"title":"Endpoints","version":"1"})");
  json.key("paths").begin_object();
  for (const engine::ServedEndpoint& one : all) {
    const Endpoint& endpoint = *one.definition;
    const bool needs_token = endpoint.access == Endpoint::Access::kToken;
    if (endpoint.access != Endpoint::Access::kPublic && !(needs_token && has_token)) continue;
    std::string path = "/" + codec::percent_encoded(one.name);
    if (path.contains('.')) path[path.find('.')] = '/';
    json.key(path).begin_object().key(endpoint.is_insert ? "post" : "get").begin_object();
    json.field("operationId", one.name).key("security").raw(needs_token ? R"([{"token":[]}])" : "[]");
    if (!one.comment.empty()) json.field("description", one.comment);
    write_request(json, endpoint);
    write_responses(json, endpoint);
    json.end_object().end_object();
  }
  json.end_object().key("components").begin_object();
  json.key("securitySchemes").raw(R"({"token":{"type":"http","scheme":"bearer","bearerFormat":"JWT"}})");
  json.key("responses")
      .raw(R"({"Error":{"description":"An error","content":{"application/json":)"
           R"({"schema":{"type":"object","properties":{"error":{"type":"string"}}}}}}})");
  return json.end_object().end_object().take();
}

}  // namespace weir::endpoints
