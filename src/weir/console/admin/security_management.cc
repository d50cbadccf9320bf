// The handlers for SCRAM users, ACLs and quotas.
#include <cstdlib>
#include <span>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/client/admin_acls.h"
#include "weir/client/admin_quotas.h"
#include "weir/client/admin_users.h"
#include "weir/codec/json_writer.h"
#include "weir/console/admin/management_call.h"

namespace weir::console {
namespace {

// Kafka's codes, from kFirstAclCode on. The lower codes mean UNKNOWN and ANY.
using AclCodeNames = std::span<const std::string_view>;
constexpr int kFirstAclCode = 2;
constexpr std::string_view kAclPermissionNames[] = {"deny", "allow"};
constexpr std::string_view kAclTypeNames[] = {"Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User"};
constexpr std::string_view kAclOperationNames[] = {"All",
                                                   "Read",
                                                   "Write",
                                                   "Create",
                                                   "Delete",
                                                   "Alter",
                                                   "Describe",
                                                   "ClusterAction",
                                                   "DescribeConfigs",
                                                   "AlterConfigs",
                                                   "IdempotentWrite",
                                                   "CreateTokens",
                                                   "DescribeTokens",
                                                   "TwoPhaseCommit"};
constexpr int8_t kLiteralAclPattern = 3;
constexpr int8_t kPrefixedAclPattern = 4;

std::string_view acl_code_name(AclCodeNames names, int8_t code) {
  const auto index = static_cast<size_t>(code - kFirstAclCode);
  return index < names.size() ? names[index] : "unknown";
}

Result<int8_t> acl_code_named(AclCodeNames names, std::string_view what, std::string_view name) {
  std::string supported;
  for (size_t i = 0; i < names.size(); ++i) {
    if (equals_ignore_case(names[i], name)) return static_cast<int8_t>(i + kFirstAclCode);
    supported.append(i == 0 ? "" : ", ").append(names[i]);
  }
  return fail(ErrorCode::kInvalidArgument, fmt::format("invalid {} \"{}\"; supported values: {}", what, name, supported));
}

Result<client::AclBinding> acl_of_arguments(const ManagementCall& call, std::string_view operation) {
  client::AclBinding acl;
  WEIR_TRY(const std::string permission, call.text("permission"));
  WEIR_TRY(const std::string type, call.text("type"));
  WEIR_TRY(const bool is_prefix, call.flag("prefix"));
  WEIR_TRY(acl.permission, acl_code_named(kAclPermissionNames, "permission", permission));
  WEIR_TRY(acl.resource_type, acl_code_named(kAclTypeNames, "resource type", type));
  WEIR_TRY(acl.operation, acl_code_named(kAclOperationNames, "operation", operation));
  WEIR_TRY(acl.resource, call.text("name", equals_ignore_case(type, "Cluster") ? "kafka-cluster" : nullptr));
  WEIR_TRY(acl.principal, call.text("principal"));
  WEIR_TRY(acl.host, call.text("host", "*"));
  acl.pattern_type = is_prefix ? kPrefixedAclPattern : kLiteralAclPattern;
  return acl;
}

// Errors: kNotFound.
runtime::Task<Result<client::User>> find_scram_user(const ManagementCall* call, std::string name) {
  WEIR_CO_TRY(const std::vector<client::User> users, co_await client::list_users(call->cluster, call->patience));
  for (const client::User& user : users) {
    if (user.name == name) co_return user;
  }
  co_return fail(ErrorCode::kNotFound, fmt::format("user \"{}\" does not exist", name));
}

ManagementResult store_scram_password(const ManagementCall* call, std::string name, bool is_new) {
  WEIR_CO_TRY(std::string password, call->text("password"));
  WEIR_CO_TRY(const bool expires_tokens, call->flag("expire_tokens"));
  const Result<client::User> user = co_await find_scram_user(call, name);
  if (user && is_new) co_return fail(ErrorCode::kAlreadyExists, fmt::format("user \"{}\" already exists", name));
  if (!user && !(is_new && user.error().code() == ErrorCode::kNotFound)) co_return fail(user.error());
  if (is_new) {
    WEIR_CO_TRY(const bool keeps_acls, call->flag("keep_acls"));
    WEIR_CO_CHECK(co_await client::check_new_user(call->cluster, name, keeps_acls, call->patience));
  }
  WEIR_CO_TRY(
      const std::optional<int32_t> tokens,
      co_await client::set_password(call->cluster, name, auth::Secret(std::move(password)), call->patience, expires_tokens));
  co_return codec::JsonWriter().begin_object().field("user", name).field("tokens", tokens).end_object().take();
}

}  // namespace

ManagementResult get_users(const ManagementCall* call) {
  WEIR_CO_TRY(const std::vector<client::User> users, co_await client::list_users(call->cluster, call->patience));
  codec::JsonWriter json;
  json.begin_object().key("users").begin_array();
  for (const client::User& user : users)
    json.begin_object().field("name", user.name).key("mechanisms").array(user.mechanisms).end_object();
  co_return json.end_array().end_object().take();
}

ManagementResult post_user(const ManagementCall* call) {
  WEIR_CO_TRY(std::string name, call->text("name"));
  if (name == "*" || name.contains(':')) {
    co_return fail(ErrorCode::kInvalidArgument,
                   fmt::format("invalid user name \"{}\": \"*\" and \":\" have a special meaning in ACLs", name));
  }
  co_return co_await store_scram_password(call, std::move(name), true);
}

ManagementResult patch_user(const ManagementCall* call) {
  return store_scram_password(call, call->request.path_value("name"), false);
}

ManagementResult delete_user(const ManagementCall* call) {
  WEIR_CO_TRY(client::User user, co_await find_scram_user(call, call->request.path_value("name")));
  WEIR_CO_CHECK(co_await client::remove_user(call->cluster, std::move(user), call->patience));
  co_return "{}";
}

ManagementResult get_acls(const ManagementCall* call) {
  const Result<std::vector<client::AclBinding>> acls = co_await client::describe_acls(call->cluster, {}, call->patience);
  if (!acls && acls.error().code() == ErrorCode::kSecurityDisabled) co_return R"({"enabled":false,"acls":[]})";
  if (!acls) co_return fail(acls.error());
  codec::JsonWriter json;
  json.begin_object().field("enabled", true).key("acls").begin_array();
  for (const client::AclBinding& acl : *acls) {
    json.begin_object().field("permission", acl_code_name(kAclPermissionNames, acl.permission)).field("principal", acl.principal);
    json.field("host", acl.host).field("operation", acl_code_name(kAclOperationNames, acl.operation));
    json.field("type", acl_code_name(kAclTypeNames, acl.resource_type)).field("name", acl.resource);
    json.field("prefix", acl.pattern_type == kPrefixedAclPattern).end_object();
  }
  co_return json.end_array().end_object().take();
}

ManagementResult post_acls(const ManagementCall* call) {
  const codec::JsonValue* const operations = call->arguments.field("operations");
  if (operations == nullptr || operations->items.empty())
    co_return fail(ErrorCode::kInvalidArgument, "\"operations\" must be an array with at least one operation");
  std::vector<client::AclBinding> acls;
  for (const codec::JsonValue& operation : operations->items) {
    WEIR_CO_TRY(client::AclBinding acl, acl_of_arguments(*call, operation.text));
    acls.push_back(std::move(acl));
  }
  WEIR_CO_CHECK(co_await client::create_acls(call->cluster, std::move(acls), call->patience));
  co_return "{}";
}

ManagementResult delete_acl(const ManagementCall* call) {
  WEIR_CO_TRY(const std::string operation, call->text("operation"));
  WEIR_CO_TRY(const client::AclBinding acl, acl_of_arguments(*call, operation));
  std::vector<client::AclFilter> filters;
  filters.push_back({acl.resource_type, acl.resource, acl.pattern_type, acl.principal, acl.host, acl.operation, acl.permission});
  WEIR_CO_TRY(const auto deleted, co_await client::delete_acls(call->cluster, std::move(filters), call->patience));
  if (deleted.empty()) co_return fail(ErrorCode::kNotFound, "the ACL does not exist");
  co_return "{}";
}

ManagementResult get_quotas(const ManagementCall* call) {
  WEIR_CO_TRY(const std::vector<client::QuotaEntry> entries, co_await client::describe_quotas(call->cluster, call->patience));
  codec::JsonWriter json;
  json.begin_object().key("quotas").begin_array();
  for (const client::QuotaEntry& entry : entries) {
    json.begin_object().key("entity").begin_object();
    for (const auto& [type, name] : entry.entity) json.field(type, name);
    json.end_object().key("quotas").begin_object();
    for (const auto& [name, limit] : entry.quotas) json.field(name, limit);
    json.end_object().end_object();
  }
  co_return json.end_array().end_object().take();
}

ManagementResult patch_quotas(const ManagementCall* call) {
  using enum codec::JsonValue::Kind;
  WEIR_CO_TRY(const codec::JsonValue* const names, call->object("entity"));
  WEIR_CO_TRY(const codec::JsonValue* const limits, call->object("quotas"));
  if (names->fields.empty() || limits->fields.empty())
    co_return fail(ErrorCode::kInvalidArgument, "\"entity\" and \"quotas\" must each have at least one field");
  client::QuotaEntity entity;
  for (const auto& [type, name] : names->fields) {
    if (name.kind != kText && !name.is_null())
      co_return fail(ErrorCode::kInvalidArgument, fmt::format("entity \"{}\" must be a string, or null for the default", type));
    entity.emplace_back(type, name.is_null() ? std::nullopt : std::optional(name.text));
  }
  std::vector<std::pair<std::string, std::optional<double>>> quotas;
  for (const auto& [name, limit] : limits->fields) {
    if (limit.kind != kNumber && !limit.is_null())
      co_return fail(ErrorCode::kInvalidArgument, fmt::format("quota \"{}\" must be a number, or null to delete it", name));
    quotas.emplace_back(name, limit.is_null() ? std::nullopt : std::optional(std::strtod(limit.text.c_str(), nullptr)));
  }
  WEIR_CO_CHECK(co_await client::alter_quotas(call->cluster, std::move(entity), std::move(quotas), call->patience));
  co_return "{}";
}

}  // namespace weir::console
