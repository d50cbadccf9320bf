#include "weir/registry/call.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/codec/percent.h"
#include "weir/http/text.h"
#include "weir/registry/operations.h"
#include "weir/schema/expanded_size.h"

namespace weir::registry {
namespace {

using enum auth::Permission;

constexpr size_t kSubjectBytesMax = 1024;

ApiResult<Reply> get_root(const Subjects& /*subjects*/, const Call& /*call*/) { return Reply{"{}"}; }
ApiResult<Reply> list_types(const Subjects& /*subjects*/, const Call& /*call*/) { return Reply{R"(["JSON","PROTOBUF","AVRO"])"}; }
ApiResult<Reply> list_contexts(const Subjects& /*subjects*/, const Call& /*call*/) { return Reply{R"(["."])"}; }

constexpr ApiRoute kApiRoutes[] = {
    {"GET", "", get_root},
    {"GET", "contexts", list_contexts},
    {"GET", "schemas", list_schemas},
    {"GET", "schemas/types", list_types},
    {"GET", "schemas/ids/{id}", get_schema},
    {"GET", "schemas/ids/{id}/schema", get_schema_text},
    {"GET", "schemas/ids/{id}/subjects", list_subjects_of_id},
    {"GET", "schemas/ids/{id}/versions", list_versions_of_id},
    {"GET", "subjects", list_subjects},
    {"POST", "subjects/{subject}", look_up_schema},
    {"DELETE", "subjects/{subject}", delete_subject, kDelete, "DeleteSubject"},
    {"GET", "subjects/{subject}/versions", list_versions},
    {"POST", "subjects/{subject}/versions", register_schema, kWrite, "RegisterSchema"},
    {"GET", "subjects/{subject}/versions/{version}", get_version},
    {"DELETE", "subjects/{subject}/versions/{version}", delete_version, kDelete, "DeleteSchemaVersion"},
    {"GET", "subjects/{subject}/versions/{version}/schema", get_version_text},
    {"GET", "subjects/{subject}/versions/{version}/referencedby", list_referrers},
    {"POST", "compatibility/subjects/{subject}/versions", test_compatibility},
    {"POST", "compatibility/subjects/{subject}/versions/{version}", test_compatibility},
    {"GET", "config", get_config},
    {"PUT", "config", put_config, kAlterConfigs, "AlterRegistryConfig"},
    {"DELETE", "config", delete_config, kAlterConfigs, "AlterRegistryConfig"},
    {"GET", "config/{subject}", get_config},
    {"PUT", "config/{subject}", put_config, kAlterConfigs, "AlterRegistryConfig"},
    {"DELETE", "config/{subject}", delete_config, kAlterConfigs, "AlterRegistryConfig"},
    {"GET", "mode", get_mode},
    {"PUT", "mode", put_mode, kAlterConfigs, "AlterRegistryMode"},
    {"GET", "mode/{subject}", get_mode},
    {"PUT", "mode/{subject}", put_mode, kAlterConfigs, "AlterRegistryMode"},
    {"DELETE", "mode/{subject}", delete_mode, kAlterConfigs, "AlterRegistryMode"},
};

using PathSegments = std::vector<std::string_view>;

// Removes the name of the default context, and rejects the others.
ApiResult<void> remove_context(std::string& subject) {
  if (subject.starts_with(":.:")) subject.erase(0, 3);
  if (!subject.starts_with(":.") && !subject.starts_with(":*:")) return {};
  return reject(ApiCode::kInvalidSubject, fmt::format("invalid subject \"{}\": contexts are not supported", subject));
}

ApiResult<void> check_subject(std::string& subject) {
  WEIR_CHECK(remove_context(subject));
  const bool has_control = std::ranges::any_of(subject, [](unsigned char c) { return c < ' ' || c == 0x7f; });
  if (!subject.empty() && subject.size() <= kSubjectBytesMax && !has_control && http::sanitize_utf8(subject) == subject)
    return {};
  return reject(ApiCode::kInvalidSubject,
                fmt::format("a subject must have 1 to {} bytes of UTF-8 without control characters", kSubjectBytesMax));
}

ApiResult<void> bind_segment(std::string_view placeholder, std::string_view segment, Call& call) {
  const std::optional<std::string> text = codec::percent_decoded(segment);
  if (!text) return reject(ApiCode::kBadRequest, "invalid path: % must be followed by two hexadecimal digits");
  if (placeholder == "{subject}") return check_subject(call.subject = *text);
  if (placeholder == "{id}") {
    call.id = parse_integer<int32_t>(*text).value_or(0);
    if (call.id < 1) return reject(ApiCode::kSchemaNotFound, fmt::format("Schema {} not found", *text));
  } else if (placeholder == "{version}") {
    call.version = *text == "latest" ? kLatestVersion : parse_integer<int32_t>(*text).value_or(0);
    if (call.version < 1 && call.version != kLatestVersion)
      return reject(ApiCode::kInvalidVersion,
                    fmt::format("invalid version \"{}\": expected a positive integer or \"latest\"", *text));
  }
  return {};
}

ApiResult<void> parse_path(std::string_view method, std::string_view path, Call& call) {
  // Omits empty segments: clients differ in how they join their base URL and a path.
  const PathSegments segments = nonempty_parts(path, "/");
  const auto matches = [](std::string_view part, std::string_view segment) { return part.starts_with('{') || part == segment; };
  bool has_other_method = false;
  for (const ApiRoute& route : kApiRoutes) {
    const PathSegments pattern = nonempty_parts(route.pattern, "/");
    if (!std::ranges::equal(pattern, segments, matches)) continue;
    has_other_method = true;
    if (route.method != (method == "HEAD" ? "GET" : method)) continue;
    call.route = &route;
    for (size_t i = 0; i < pattern.size(); ++i) WEIR_CHECK(bind_segment(pattern[i], segments[i], call));
    return {};
  }
  if (has_other_method) return reject(ApiCode::kMethodNotAllowed, fmt::format("{} does not support {}", path, method));
  return reject(ApiCode::kNoSuchPath, fmt::format("{} not found; docs/schema-registry.md lists the supported paths", path));
}

// Like Confluent's registry, this ignores unknown parameters: newer clients send them with their default values.
ApiResult<void> parse_parameters(std::string_view query, Call& call) {
  auto parameters = http::parse_query(query);
  if (!parameters) return reject(ApiCode::kBadRequest, "invalid query string: % must be followed by two hexadecimal digits");
  call.parameters = std::move(*parameters);
  for (http::Field& parameter : call.parameters) {
    const std::string_view name = parameter.name;
    std::string& value = parameter.value;
    std::string_view expected;
    if (value.empty()) continue;
    if (name == "subject" || name == "subjectPrefix") {
      if (value.starts_with(":*:")) value.erase(0, 3);  // all contexts
      WEIR_CHECK(remove_context(value));
    } else if (name == "offset" || name == "limit") {
      const std::optional<int32_t> number = parse_integer<int32_t>(value);
      if (!number) expected = "an integer";
      if (number && *number >= 0) (name == "offset" ? call.offset : call.limit) = static_cast<size_t>(*number);
    } else if (name == "format") {
      if (!is_one_of(value, {"default", "serialized", "resolved"})) expected = "default, serialized or resolved";
      if (value != "default") call.format = value == "resolved" ? SchemaFormat::kResolved : SchemaFormat::kSerialized;
    } else if (is_one_of(name, {"deleted", "deletedOnly", "latestOnly", "permanent", "normalize", "verbose", "force",
                                "defaultToGlobal", "fetchMaxId"})) {
      value = ascii_lower(value);
      if (value != "true" && value != "false") expected = "true or false";
    } else if (is_one_of(name, {"findTags", "ruleType"})) {
      return reject(ApiCode::kUnprocessable, fmt::format("the parameter {} is not supported", name));
    }
    if (!expected.empty())
      return reject(ApiCode::kBadRequest, fmt::format("invalid {} \"{}\": expected {}", name, value, expected));
  }
  return {};
}

ApiResult<void> parse_body(const http::Request& request, Call& call) {
  const std::string* const header = request.field("Content-Type");
  const std::string type = header == nullptr ? "" : http::media_type(*header);
  if (!is_one_of(type, {"application/vnd.schemaregistry.v1+json", "application/vnd.schemaregistry+json", "application/json",
                        "application/octet-stream"}))
    return reject(ApiCode::kUnsupportedMediaType, fmt::format("unsupported content type \"{}\"; use application/json", type));
  // The parsed body is kept while the request waits for the topic. A reference takes four values.
  constexpr size_t kBodyValuesMax = 10'000;
  if (schema::count_json_values(request.body) > kBodyValuesMax)
    return reject(ApiCode::kUnprocessable, fmt::format("the body exceeds the limit of {} JSON values", kBodyValuesMax));
  Result<codec::JsonValue> body = codec::parse_json(request.body);
  if (!body) return reject(ApiCode::kBadRequest, "invalid JSON: " + body.error().message());
  if (body->kind != codec::JsonValue::Kind::kObject) return reject(ApiCode::kBadRequest, "the body must be a JSON object");
  call.body = std::move(*body);
  const auto operation = call.route->evaluate;
  for (const codec::JsonField& member : call.body.fields) {
    const std::string_view name = member.name;
    // A version from a GET response may be posted unchanged.
    const bool is_known = operation == put_mode ? name == "mode"
                          : operation == put_config
                              ? is_one_of(name, {"compatibility", "normalize"})
                              : is_one_of(name, {"schema", "schemaType", "references", "id", "version", "subject", "guid", "ts"});
    if (is_unset(member.value)) continue;
    if (!is_known) return reject(ApiCode::kUnprocessable, fmt::format("\"{}\" is not supported", name));
    if (is_one_of(name, {"id", "version"}) && !int_member(call.body, name))
      return reject(ApiCode::kUnprocessable, fmt::format("\"{}\" must be a 32-bit integer", name));
  }
  if (request.method != "POST") return {};
  Result<SchemaSource> source = read_source(call.body);
  if (!source) return reject(ApiCode::kInvalidSchema, "Invalid schema: " + source.error().message());
  call.source = std::move(*source);
  for (SchemaReference& reference : call.source.references) WEIR_CHECK(check_subject(reference.subject));
  return {};
}

ApiResult<void> require_permission(const Call& call, auth::Permission permission, std::string_view subject) {
  const std::string_view topic = topic_of_subject(subject);
  if (call.permissions->allows(permission, topic)) return {};
  const std::string_view name = permission == kDescribe ? "DESCRIBE"
                                : permission == kWrite  ? "WRITE"
                                : permission == kDelete ? "DELETE"
                                                        : "ALTER_CONFIGS";
  if (subject.empty())
    return reject(ApiCode::kForbidden, fmt::format("permission denied: this requires {} on the cluster", name));
  return reject(ApiCode::kForbidden,
                fmt::format("permission denied for subject \"{}\": this requires {} on topic \"{}\"", subject, name, topic));
}

}  // namespace

std::string_view topic_of_subject(std::string_view subject) {
  for (const std::string_view suffix : {"-key", "-value"}) {
    if (subject.size() > suffix.size() && subject.ends_with(suffix)) return subject.substr(0, subject.size() - suffix.size());
  }
  return subject;
}

bool Permissions::can_describe(std::string_view subject) const { return allows(kDescribe, topic_of_subject(subject)); }

std::string_view Call::parameter(std::string_view name) const {
  const std::string* const value = http::find_field(parameters, name);
  return value == nullptr ? std::string_view() : std::string_view(*value);
}

bool Call::flag(std::string_view name) const { return parameter(name) == "true"; }

ApiResult<Call> parse_call(const http::Request& request, std::string_view target, const Permissions& permissions) {
  Call call;
  call.permissions = &permissions;
  const size_t question = std::min(target.find('?'), target.size());
  WEIR_CHECK(parse_path(request.method, target.substr(0, question), call));
  WEIR_CHECK(parse_parameters(target.substr(std::min(question + 1, target.size())), call));
  if (request.method == "POST" || request.method == "PUT") WEIR_CHECK(parse_body(request, call));
  return call;
}

ApiResult<void> authorize(const Call& call) {
  const ApiRoute& route = *call.route;
  if (call.subject.empty() && route.permission == kDescribe) return {};
  // IMPORT mode lets a client choose IDs, which all subjects share.
  const bool is_global = route.evaluate == put_mode || route.evaluate == delete_mode;
  WEIR_CHECK(require_permission(call, route.permission, is_global ? std::string_view() : std::string_view(call.subject)));
  for (const SchemaReference& reference : call.source.references)
    WEIR_CHECK(require_permission(call, kDescribe, reference.subject));
  return {};
}

}  // namespace weir::registry
