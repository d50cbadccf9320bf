// DescribeDelegationToken 1-3: lists the tokens of the given owners, or of all, with their HMACs.
// - The caller sees the tokens that it owns or may renew, and others with DESCRIBE on the token or DESCRIBE_TOKENS on the owner.
// - DELEGATION_TOKEN_REQUEST_NOT_ALLOWED and DELEGATION_TOKEN_AUTH_DISABLED as in CreateDelegationToken.
#include "weir/protocol/describe_delegation_token.h"

#include <algorithm>

#include "weir/metadata/controller/tokens.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/handlers/token_requests.h"

namespace weir::server {
namespace {

bool is_requested(const protocol::DescribeDelegationTokenRequest& request, const std::string& owner) {
  if (!request.owners) return true;
  return std::ranges::any_of(*request.owners, [&](const auto& one) {
    return auth::Principal{.type = one.principal_type, .name = one.principal_name}.text() == owner;
  });
}

bool may_see(const HandlerContext& context, const std::string& caller, const std::string& id,
             const metadata::DelegationToken& token) {
  using security::Operation;
  using security::ResourceType;
  return token.owner == caller || std::ranges::find(token.renewers, caller) != token.renewers.end() ||
         context.may(Operation::kDescribe, {ResourceType::kDelegationToken, id}) ||
         context.may(Operation::kDescribeTokens, {ResourceType::kUser, token.owner});
}

}  // namespace

Task<protocol::DescribeDelegationTokenResponse> describe_delegation_token(
    HandlerContext& context, const protocol::DescribeDelegationTokenRequest& request) {
  protocol::DescribeDelegationTokenResponse response;
  const auth::Principal caller = caller_of(context);
  const std::string_view key = metadata::token_key(context.services().static_config);
  if (!may_use_tokens(caller))
    response.error_code = ErrorCode::kDelegationTokenRequestNotAllowed;
  else if (key.empty())
    response.error_code = ErrorCode::kDelegationTokenAuthDisabled;
  if (response.error_code != ErrorCode::kNone) co_return response;
  for (const auto& [id, token] : context.image().delegation_tokens) {
    if (!is_requested(request, token.owner) || !may_see(context, caller.text(), id, token)) continue;
    const auth::Principal owner = auth::Principal::parse(token.owner);
    const auth::Principal requester = auth::Principal::parse(token.requester);
    auto& shown = response.tokens.emplace_back();
    shown.principal_type = owner.type;
    shown.principal_name = owner.name;
    if (context.version() >= kFirstVersionWithRequester) {
      shown.token_requester_principal_type = requester.type;
      shown.token_requester_principal_name = requester.name;
    }
    shown.issue_timestamp = token.issue_ms;
    shown.expiry_timestamp = token.expiry_ms;
    shown.max_timestamp = token.max_ms;
    shown.token_id = id;
    shown.hmac = SharedBytes::copy_of(metadata::token_hmac(key, id));
    for (const std::string& renewer : token.renewers) {
      const auth::Principal one = auth::Principal::parse(renewer);
      shown.renewers.push_back({.principal_type = one.type, .principal_name = one.name});
    }
  }
  co_return response;
}

}  // namespace weir::server
