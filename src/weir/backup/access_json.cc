// The text of access.json. Pure.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/backup/access.h"
#include "weir/base/parse_prefix.h"
#include "weir/base/text.h"
#include "weir/codec/json_members.h"
#include "weir/codec/json_writer.h"

namespace weir::backup {
namespace {

void write_saved_user(codec::JsonWriter& json, const client::User& user) {
  json.begin_object().field("name", user.name).field("id", user.id.text()).key("credentials").begin_array();
  for (const auto& [hash, keys] : user.keys) {
    json.begin_object().field("mechanism", auth::scram_name(hash)).field("iterations", keys.iterations);
    json.field("salt", base64_encode(keys.salt)).field("stored_key", base64_encode(keys.stored_key));
    json.field("server_key", base64_encode(keys.server_key)).end_object();
  }
  json.end_array().end_object();
}

void write_saved_acl(codec::JsonWriter& json, const client::AclBinding& acl) {
  json.begin_object().field("resource_type", acl.resource_type).field("resource", acl.resource);
  json.field("pattern_type", acl.pattern_type).field("principal", acl.principal).field("host", acl.host);
  json.field("operation", acl.operation).field("permission", acl.permission).end_object();
}

void write_saved_quota(codec::JsonWriter& json, const client::QuotaEntry& quota) {
  json.begin_object().key("entity").begin_object();
  for (const auto& [type, name] : quota.entity) json.field(type, name);
  json.end_object().key("values").begin_object();
  for (const auto& [name, value] : quota.quotas) json.field(name, value);
  json.end_object().end_object();
}

// Remembers the first member that is missing or invalid.
class AccessParser {
 public:
  Result<Access> parse(const codec::JsonValue& from) && {
    Access to;
    to.has_authorizer = member(from, "authorizer", Kind::kBool).flag;
    for (const codec::JsonValue& one : list(from, "super_users")) to.super_users.insert(one.text);
    for (const codec::JsonValue& one : list(from, "users")) to.directory.users.push_back(user(one));
    to.directory.has_details = member(from, "knows_removed_users", Kind::kBool).flag;
    for (const codec::JsonValue& one : list(from, "removed_users")) to.directory.removed.push_back(one.text);
    for (const codec::JsonValue& one : list(from, "acls")) to.acls.push_back(acl(one));
    for (const codec::JsonValue& one : list(from, "quotas")) to.quotas.push_back(quota(one));
    std::ranges::sort(to.acls);
    if (invalid_.empty()) return to;
    return fail(ErrorCode::kMalformedFile, fmt::format("{}: \"{}\" is missing or invalid", kAccessFile, invalid_));
  }

 private:
  using Kind = codec::JsonValue::Kind;

  void require(bool is_valid, std::string_view name) {
    if (!is_valid && invalid_.empty()) invalid_ = name;
  }
  const codec::JsonValue& member(const codec::JsonValue& from, std::string_view name, Kind kind) {
    const codec::JsonValue& value = codec::member_or_null(from, name);
    require(value.kind == kind, name);
    return value;
  }
  const std::vector<codec::JsonValue>& list(const codec::JsonValue& from, std::string_view name) {
    return member(from, name, Kind::kArray).items;
  }
  std::string text(const codec::JsonValue& from, std::string_view name) { return member(from, name, Kind::kText).text; }
  template <typename Integer>
  Integer integer(const codec::JsonValue& from, std::string_view name) {
    const std::optional<int64_t> value = member(from, name, Kind::kNumber).whole;
    require(value && std::in_range<Integer>(*value), name);
    return static_cast<Integer>(value.value_or(0));
  }
  Bytes bytes(const codec::JsonValue& from, std::string_view name) {
    const std::optional<Bytes> value = base64_decode(text(from, name));
    require(value.has_value(), name);
    return value.value_or(Bytes());
  }

  client::User user(const codec::JsonValue& from) {
    const std::optional<Uuid> id = Uuid::parse(text(from, "id"));
    require(id.has_value(), "id");
    client::User to{.name = text(from, "name"), .mechanisms = {}, .id = id.value_or(Uuid())};
    for (const codec::JsonValue& one : list(from, "credentials")) {
      const std::optional<auth::Hash> hash = auth::scram_hash(text(one, "mechanism"));
      require(hash.has_value(), "mechanism");
      if (!hash) continue;
      to.keys[*hash] = {bytes(one, "salt"), bytes(one, "stored_key"), bytes(one, "server_key"),
                        integer<int32_t>(one, "iterations")};
    }
    return to;
  }

  client::AclBinding acl(const codec::JsonValue& from) {
    return {.resource_type = integer<int8_t>(from, "resource_type"),
            .resource = text(from, "resource"),
            .pattern_type = integer<int8_t>(from, "pattern_type"),
            .principal = text(from, "principal"),
            .host = text(from, "host"),
            .operation = integer<int8_t>(from, "operation"),
            .permission = integer<int8_t>(from, "permission")};
  }

  client::QuotaEntry quota(const codec::JsonValue& from) {
    client::QuotaEntry to;
    for (const codec::JsonField& part : member(from, "entity", Kind::kObject).fields)
      to.entity.emplace_back(part.name, part.value.is_null() ? std::nullopt : std::optional(part.value.text));
    for (const codec::JsonField& value : member(from, "values", Kind::kObject).fields) {
      require(value.value.kind == Kind::kNumber, value.name);
      to.quotas.emplace_back(value.name, parse_prefix<double>(value.value.text));
    }
    std::ranges::sort(to.entity);
    return to;
  }

  std::string invalid_;
};

}  // namespace

std::string access_text(const Access& access) {
  codec::JsonWriter json;
  json.begin_object().field("authorizer", access.has_authorizer).key("super_users").array(access.super_users);
  json.key("users").begin_array();
  for (const client::User& user : access.directory.users) write_saved_user(json, user);
  json.end_array().field("knows_removed_users", access.directory.has_details);
  json.key("removed_users").array(access.directory.removed).key("acls").begin_array();
  for (const client::AclBinding& acl : access.acls) write_saved_acl(json, acl);
  json.end_array().key("quotas").begin_array();
  for (const client::QuotaEntry& quota : access.quotas) write_saved_quota(json, quota);
  return json.end_array().end_object().take_line();
}

Result<Access> parse_access(std::string_view text) {
  const Result<codec::JsonValue> parsed = codec::parse_json(text);
  if (!parsed) return fail(ErrorCode::kMalformedFile, fmt::format("{}: {}", kAccessFile, parsed.error().message()));
  return AccessParser().parse(*parsed);
}

}  // namespace weir::backup
