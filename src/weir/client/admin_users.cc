#include "weir/client/admin_users.h"

#include <algorithm>

#include "weir/auth/principal.h"
#include "weir/auth/scram.h"
#include "weir/client/admin.h"
#include "weir/client/admin_acls.h"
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

Task<Result<void>> remove_from_roles(Cluster& cluster, std::string principal, Patience patience) {
  const Result<std::vector<AclBinding>> memberships = co_await describe_memberships(cluster, std::move(principal), patience);
  if (!memberships && memberships.error().code() == ErrorCode::kSecurityDisabled) co_return Result<void>();
  if (!memberships) co_return fail(memberships.error());
  if (memberships->empty()) co_return Result<void>();
  std::vector<AclFilter> filters;
  for (const AclBinding& acl : *memberships)
    filters.push_back(
        {acl.resource_type, acl.resource, acl.pattern_type, acl.principal, acl.host, acl.operation, acl.permission});
  WEIR_CO_CHECK(co_await delete_acls(cluster, std::move(filters), patience));
  co_return Result<void>();
}

}  // namespace

Task<Result<std::vector<User>>> list_users(Cluster& cluster, Patience patience) {
  WEIR_CO_TRY(const protocol::DescribeUserScramCredentialsResponse response,
              co_await cluster.call_any(protocol::DescribeUserScramCredentialsRequest(), patience));
  if (response.error_code != ErrorCode::kNone) co_return fail(response_error(response.error_code, response.error_message));
  std::vector<User> users;
  for (const auto& result : response.results) {
    User& user = users.emplace_back(User{.name = result.user, .mechanisms = {}});
    for (const auto& credential : result.credential_infos) {
      for (const ScramKind& kind : kScramKinds) {
        if (kind.number == credential.mechanism) user.mechanisms.emplace_back(auth::scram_name(kind.hash));
      }
    }
    std::ranges::sort(user.mechanisms);
  }
  std::ranges::sort(users, {}, &User::name);
  co_return users;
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

// The credentials go last, so that a failed call can be repeated.
Task<Result<void>> remove_user(Cluster& cluster, User user, Patience patience) {
  const auth::Principal principal{.name = user.name};
  WEIR_CO_CHECK(co_await remove_from_roles(cluster, principal.text(), patience));
  for (const ScramKind& kind : kScramKinds) {
    if (std::ranges::find(user.mechanisms, auth::scram_name(kind.hash)) == user.mechanisms.end()) continue;
    AlterUserScramCredentialsRequest request;
    request.deletions.push_back({.name = user.name, .mechanism = kind.number});
    WEIR_CO_CHECK(co_await alter_users(cluster, std::move(request), patience));
  }
  co_return Result<void>();
}

}  // namespace weir::client
