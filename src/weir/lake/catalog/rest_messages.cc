#include "weir/lake/catalog/rest_messages.h"

#include <utility>

#include <fmt/core.h>

#include "weir/base/parse_prefix.h"
#include "weir/codec/json.h"
#include "weir/codec/json_members.h"
#include "weir/s3/response.h"

namespace weir::lake {
namespace {

using codec::JsonValue;

void apply_catalog_properties(const JsonValue* object, CatalogProperties& properties) {
  if (object == nullptr) return;
  for (const auto& [name, value] : object->fields)
    properties[name] = value.kind == JsonValue::Kind::kBool ? codec::json_text_of(value) : value.text;
}

CatalogProperties scalar_members(const JsonValue* object) {
  CatalogProperties members;
  apply_catalog_properties(object, members);
  return members;
}

std::string with_plain_s3_scheme(std::string url) {
  if (url.starts_with("s3a:") || url.starts_with("s3n:")) url.erase(2, 1);
  return url;
}

ErrorCode classify_catalog_status(int status) {
  if (status == 404) return ErrorCode::kNotFound;
  if (status == 409) return ErrorCode::kAlreadyExists;
  if (status == 401 || status == 403) return ErrorCode::kPermissionDenied;
  // 419 is Iceberg's status for an expired token.
  if (status == 408 || status == 419 || status == 429 || (status >= 500 && status != 501)) return ErrorCode::kUnavailable;
  return ErrorCode::kInvalidConfig;
}

}  // namespace

Result<CatalogProperties> parse_catalog_config(std::string_view json) {
  const Result<JsonValue> root = codec::parse_json(json);
  if (!root || (root->field("defaults") == nullptr && root->field("overrides") == nullptr))
    return fail(ErrorCode::kMalformedFrame, "the response is not the configuration of an Iceberg REST catalog; check its URL");
  CatalogProperties properties = scalar_members(root->field("defaults"));
  apply_catalog_properties(root->field("overrides"), properties);
  return properties;
}

CatalogProperties StorageAccess::at(std::string_view location) const {
  const std::string directory = with_plain_s3_scheme(std::string(location)) + '/';
  CatalogProperties properties;
  // Of two prefixes of one string, the longer one sorts last.
  for (const auto& [prefix, vended] : by_prefix)
    if (directory.starts_with(prefix)) properties = vended;
  const bool has_key = properties.contains("s3.access-key-id");
  for (const auto& property : config)
    if (!has_key || !property.first.starts_with("s3.session-token")) properties.insert(property);
  return properties;
}

Result<StorageAccess> parse_storage_access(std::string_view json) {
  const Result<JsonValue> root = codec::parse_json(json);
  if (!root || root->field("metadata") == nullptr)
    return fail(ErrorCode::kMalformedFrame, "the response of the catalog does not describe a table");
  StorageAccess access{scalar_members(root->field("config")), {}};
  for (const JsonValue& entry : member_or_null(*root, "storage-credentials").items)
    if (const JsonValue* const prefix = entry.field("prefix"))
      access.by_prefix[with_plain_s3_scheme(prefix->text)] = scalar_members(entry.field("config"));
  return access;
}

std::optional<s3::Expiring<s3::Credentials>> vended_credentials(const CatalogProperties& properties) {
  const auto secret = [&](const char* name) { return auth::Secret(text_property(properties, name)); };
  s3::Expiring<s3::Credentials> vended{{secret("s3.access-key-id"), secret("s3.secret-access-key"), secret("s3.session-token")}};
  if (vended.value.access_key_id.empty() || vended.value.secret_access_key.empty()) return std::nullopt;
  const auto expires = parse_prefix<TimestampMs>(text_property(properties, "s3.session-token-expires-at-ms"));
  if (expires > 0) vended.expires = expires;
  return vended;
}

Result<s3::Expiring<auth::Secret>> parse_access_token(std::string_view json, TimestampMs now) {
  const Result<JsonValue> root = codec::parse_json(json);
  const CatalogProperties members = scalar_members(root ? &*root : nullptr);
  s3::Expiring<auth::Secret> token{auth::Secret(text_property(members, "access_token"))};
  if (token.value.empty()) return fail(ErrorCode::kMalformedFrame, "the response has no access_token");
  const int64_t seconds = parse_prefix<uint32_t>(text_property(members, "expires_in"));
  if (seconds > 0) token.expires = now + seconds * 1000;
  return token;
}

Error catalog_error(const http::Response& response) {
  std::string message = fmt::format("HTTP status {}", response.status);
  if (const Result<JsonValue> root = codec::parse_json(response.body)) {
    // Iceberg has {"error": {"type", "message"}}, OAuth {"error"}, and AWS {"message"}.
    CatalogProperties members = scalar_members(&*root);
    apply_catalog_properties(root->field("error"), members);
    const std::string type = members["error"] + members["type"];
    if (!type.empty()) message += fmt::format(" ({})", s3::quotable(type));
    // After a wrong signature, the later lines repeat the session token.
    const std::string& text = members["message"];
    if (!text.empty()) message += ": " + s3::quotable(text.substr(0, text.find('\n')));
  }
  return {classify_catalog_status(response.status), std::move(message)};
}

}  // namespace weir::lake
