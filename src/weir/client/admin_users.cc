#include "weir/client/admin_users.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/auth/principal.h"
#include "weir/base/amounts.h"
#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/client/admin.h"
#include "weir/protocol/alter_user_scram_credentials.h"
#include "weir/protocol/describe_user_scram_credentials.h"

namespace weir::client {
namespace {

using protocol::AlterUserScramCredentialsRequest;

// `number` is Kafka's mechanism code.
struct ScramKind {
  int8_t number;
  auth::Hash hash;
};
constexpr ScramKind kScramKinds[] = {{1, auth::Hash::kSha256}, {2, auth::Hash::kSha512}};

// Returns the number of delegation tokens that the last user in the request has left.
Task<Result<std::optional<int32_t>>> alter_users(Cluster& cluster, AlterUserScramCredentialsRequest request, Patience patience) {
  std::optional<int32_t> tokens_left;
  WEIR_CO_TRY(const protocol::AlterUserScramCredentialsResponse response,
              co_await cluster.call_any(std::move(request), patience));
  for (const auto& result : response.results) {
    if (result.error_code != ErrorCode::kNone) co_return fail(response_error(result.error_code, result.error_message));
    if (result.weir_tokens_left >= 0) tokens_left = result.weir_tokens_left;
  }
  co_return tokens_left;
}

// Empty without an authorizer.
Task<Result<std::vector<AclBinding>>> acls_of_user(Cluster& cluster, std::string user, Patience patience) {
  AclFilter filter;
  filter.principal = auth::Principal{.name = std::move(user)}.text();
  Result<std::vector<AclBinding>> acls = co_await describe_acls(cluster, std::move(filter), patience);
  if (acls || acls.error().code() != ErrorCode::kSecurityDisabled) co_return acls;
  co_return std::vector<AclBinding>();
}

// Whether `other` applies to every resource to which `acl` applies.
bool covers_resources_of(const AclBinding& other, const AclBinding& acl) {
  constexpr int8_t kPrefixed = 4;
  const auto is_wildcard = [](const AclBinding& one) { return one.pattern_type != kPrefixed && one.resource == "*"; };
  if (other.resource_type != acl.resource_type) return false;
  if (is_wildcard(other) || is_wildcard(acl)) return is_wildcard(other);
  if (other.pattern_type == kPrefixed) return acl.resource.starts_with(other.resource);
  return acl.pattern_type != kPrefixed && acl.resource == other.resource;
}

// The denials that keep the resources of `permissions`, which are all of one principal, from becoming open to everyone.
Task<Result<std::vector<AclBinding>>> closing_denials(Cluster& cluster, std::vector<AclBinding> permissions, Patience patience) {
  WEIR_CO_TRY(const AuthorizerSettings settings, co_await describe_authorizer(cluster, patience));
  std::vector<AclBinding> denials;
  if (!settings.may_allow_without_acl) co_return denials;
  WEIR_CO_TRY(std::vector<AclBinding> others, co_await describe_acls(cluster, AclFilter(), patience));
  std::erase_if(others, [&](const AclBinding& acl) { return std::ranges::binary_search(permissions, acl); });
  for (AclBinding& acl : permissions) {
    if (std::ranges::any_of(others, [&](const AclBinding& other) { return covers_resources_of(other, acl); })) continue;
    acl.permission = kDenyAcl;
    others.push_back(acl);
    denials.push_back(std::move(acl));
  }
  co_return denials;
}

Task<Result<void>> revoke_permissions(Cluster& cluster, std::string principal, std::vector<AclBinding> denials,
                                      Patience patience) {
  if (!denials.empty()) WEIR_CO_CHECK(co_await create_acls(cluster, std::move(denials), patience));
  std::vector<AclFilter> filters(1);
  filters.front().principal = std::move(principal);
  filters.front().permission = kAllowAcl;
  WEIR_CO_CHECK(co_await delete_acls(cluster, std::move(filters), patience));
  co_return Result<void>();
}

}  // namespace

bool UserDirectory::may_have_removed(const std::string& name) const {
  return has_details ? std::ranges::contains(removed, name) : !std::ranges::binary_search(users, name, {}, &User::name);
}

Task<Result<UserDirectory>> describe_users(Cluster& cluster, bool with_keys, Patience patience) {
  protocol::DescribeUserScramCredentialsRequest request;
  request.weir_details = true;
  request.weir_keys = with_keys;
  WEIR_CO_TRY(const protocol::DescribeUserScramCredentialsResponse response,
              co_await cluster.call_any(std::move(request), patience));
  if (response.error_code != ErrorCode::kNone) co_return fail(response_error(response.error_code, response.error_message));
  const auto owned = [](const SharedBytes& bytes) { return Bytes(bytes.view().begin(), bytes.view().end()); };
  UserDirectory directory{.users = {}, .has_details = response.weir_has_details, .removed = response.weir_removed_users};
  for (const std::string& text : response.weir_mirrored_users) directory.mirrored.push_back(MirroredUser::decode(text));
  for (const auto& result : response.results) {
    User& user = directory.users.emplace_back(User{.name = result.user, .mechanisms = {}, .id = result.weir_user});
    for (const auto& credential : result.credential_infos) {
      for (const ScramKind& kind : kScramKinds) {
        if (kind.number != credential.mechanism) continue;
        user.mechanisms.emplace_back(auth::scram_name(kind.hash));
        if (!with_keys || !directory.has_details) continue;
        user.keys[kind.hash] = {owned(credential.weir_salt), owned(credential.weir_stored_key), owned(credential.weir_server_key),
                                credential.iterations};
      }
    }
    std::ranges::sort(user.mechanisms);
  }
  std::ranges::sort(directory.users, {}, &User::name);
  co_return directory;
}

Task<Result<std::vector<User>>> list_users(Cluster& cluster, Patience patience) {
  WEIR_CO_TRY(UserDirectory directory, co_await describe_users(cluster, false, patience));
  co_return std::move(directory.users);
}

Task<Result<std::vector<AclBinding>>> check_new_user(Cluster& cluster, std::string user, bool keeps_acls, Patience patience) {
  WEIR_CO_TRY(std::vector<AclBinding> acls, co_await acls_of_user(cluster, user, patience));
  if (acls.empty()) co_return acls;
  WEIR_CO_TRY(const UserDirectory directory, co_await describe_users(cluster, false, patience));
  if (std::ranges::contains(directory.users, user, &User::name)) co_return std::vector<AclBinding>();
  const auto permissions = static_cast<uint64_t>(std::ranges::count(acls, kAllowAcl, &AclBinding::permission));
  if (keeps_acls || permissions == 0 || !directory.may_have_removed(user)) co_return acls;
  co_return fail(
      ErrorCode::kAlreadyExists,
      fmt::format("the name \"{}\" has {}, possibly of a removed user, which the new user would inherit; delete its ACLs first",
                  user, counted(permissions, "permission")));
}

// A request may name each user only once, so each mechanism needs its own request.
Task<Result<std::optional<int32_t>>> set_password(Cluster& cluster, std::string user, auth::Secret password, Patience patience,
                                                  bool expire_tokens) {
  std::optional<int32_t> tokens_left;
  runtime::Environment& env = cluster.environment();
  for (const ScramKind& kind : kScramKinds) {
    Bytes salt(auth::kSaltBytes);
    env.random.fill(salt);
    const Bytes salted = co_await env.offload.run(env.executor, [&password, &salt, &kind] {
      return auth::salted_password(kind.hash, password.reveal(), salt, auth::kIterationsMin);
    });
    AlterUserScramCredentialsRequest request;
    auto& upsertion = request.upsertions.emplace_back();
    upsertion.name = user;
    upsertion.mechanism = kind.number;
    upsertion.iterations = auth::kIterationsMin;
    upsertion.salt = SharedBytes::copy_of(salt);
    upsertion.salted_password = SharedBytes::copy_of(salted);
    upsertion.weir_ends_tokens = expire_tokens;
    WEIR_CO_TRY(tokens_left, co_await alter_users(cluster, std::move(request), patience));
  }
  co_return tokens_left;
}

Task<Result<void>> restore_user(Cluster& cluster, User user, Patience patience) {
  for (const ScramKind& kind : kScramKinds) {
    const auto keys = user.keys.find(kind.hash);
    if (keys == user.keys.end()) continue;
    AlterUserScramCredentialsRequest request;
    auto& upsertion = request.upsertions.emplace_back();
    upsertion.name = user.name;
    upsertion.mechanism = kind.number;
    upsertion.iterations = 0;  // a controller that ignores the keys must not store the empty salted password
    upsertion.salt = SharedBytes::copy_of(keys->second.salt);
    upsertion.weir_iterations = keys->second.iterations;
    upsertion.weir_stored_key = SharedBytes::copy_of(keys->second.stored_key);
    upsertion.weir_server_key = SharedBytes::copy_of(keys->second.server_key);
    upsertion.weir_user = user.id;
    const Result<std::optional<int32_t>> stored = co_await alter_users(cluster, std::move(request), patience);
    if (!stored) co_return fail(stored.error().within(fmt::format("user \"{}\"", user.name)));
  }
  co_return Result<void>();
}

// The credentials go first: while they exist, leaving a role could lift its denials, and the caller may need the permissions.
Task<Result<RemovedUser>> remove_user(Cluster& cluster, User user, Patience patience) {
  RemovedUser removed;
  WEIR_CO_TRY(const std::vector<AclBinding> acls, co_await acls_of_user(cluster, user.name, patience));
  for (const AclBinding& acl : acls) (acl.permission == kAllowAcl ? removed.permissions : removed.denials).push_back(acl);
  std::vector<AclBinding> closing;
  if (!removed.permissions.empty()) {
    WEIR_CO_TRY(closing, co_await closing_denials(cluster, removed.permissions, patience));
  }
  for (const ScramKind& kind : kScramKinds) {
    if (std::ranges::find(user.mechanisms, auth::scram_name(kind.hash)) == user.mechanisms.end()) continue;
    AlterUserScramCredentialsRequest request;
    request.deletions.push_back({.name = user.name, .mechanism = kind.number});
    WEIR_CO_CHECK(co_await alter_users(cluster, std::move(request), patience));
  }
  if (removed.permissions.empty()) co_return removed;
  removed.denials.insert(removed.denials.end(), closing.begin(), closing.end());
  const Result<void> revoked =
      co_await revoke_permissions(cluster, removed.permissions.front().principal, std::move(closing), patience);
  if (revoked) co_return removed;
  co_return fail(
      ErrorCode::kUnavailable,
      fmt::format("user \"{}\" was removed, but not its ACLs: {}\nanother administrator can delete them with weir acl remove",
                  user.name, revoked.error().describe()));
}

Task<Result<AuthorizerSettings>> describe_authorizer(Cluster& cluster, Patience patience) {
  WEIR_CO_CHECK(co_await cluster.refresh({}, patience));
  if (cluster.brokers().empty()) co_return AuthorizerSettings();
  Admin admin(cluster);
  const Resource broker{ResourceType::kBroker, std::to_string(cluster.brokers().front().id.value())};
  const Result<std::vector<ConfigEntry>> options = co_await admin.describe_configs(broker, patience);
  if (!options && options.error().code() == ErrorCode::kClusterAuthorizationFailed) co_return AuthorizerSettings();
  if (!options) co_return fail(options.error());
  // Apache Kafka lists these options only if they are set, and hides their values.
  AuthorizerSettings settings{.may_allow_without_acl = false};
  for (const ConfigEntry& option : *options) {
    if (option.name == "allow.everyone.if.no.acl.found") settings.may_allow_without_acl = option.value != "false";
    if (option.name != "super.users" || !option.value) continue;
    for (std::string_view rest = *option.value; !rest.empty();) settings.super_users.emplace(trim(take_part(rest, ';')));
  }
  co_return settings;
}

}  // namespace weir::client
