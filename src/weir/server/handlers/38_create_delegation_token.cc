// CreateDelegationToken 1-3: creates an expiring credential for programs that act for a user. Forwarded to the controller
// (metadata/controller/tokens.h).
// - DELEGATION_TOKEN_REQUEST_NOT_ALLOWED if the caller is anonymous or authenticated with a token.
// - DELEGATION_TOKEN_AUTHORIZATION_FAILED for another owner, unless the caller has CREATE_TOKENS on that user.
// - DELEGATION_TOKEN_AUTH_DISABLED without delegation.token.secret.key.
#include "weir/protocol/create_delegation_token.h"

#include <algorithm>

#include "weir/server/handlers/handlers.h"
#include "weir/server/handlers/token_requests.h"

namespace weir::server {

Task<protocol::CreateDelegationTokenResponse> create_delegation_token(HandlerContext& context,
                                                                      const protocol::CreateDelegationTokenRequest& request) {
  protocol::CreateDelegationTokenResponse rejected;
  const auth::Principal caller = caller_of(context);
  auth::Principal owner = caller;
  if (request.owner_principal_name && !request.owner_principal_name->empty()) {
    owner = {.type = request.owner_principal_type.value_or(""), .name = *request.owner_principal_name};
  }
  rejected.principal_type = owner.type;
  rejected.principal_name = owner.name;
  if (context.version() >= kFirstVersionWithRequester) {
    rejected.token_requester_principal_type = caller.type;
    rejected.token_requester_principal_name = caller.name;
  }
  rejected.issue_timestamp_ms = rejected.expiry_timestamp_ms = rejected.max_timestamp_ms = -1;
  const std::string owner_text = owner.text();
  const security::Resource as_resource{security::ResourceType::kUser, owner_text};
  const auto is_user = [](const auto& renewer) { return renewer.principal_type == auth::kUser; };
  if (!may_use_tokens(caller)) {
    rejected.error_code = ErrorCode::kDelegationTokenRequestNotAllowed;
  } else if (owner != caller && !context.may(security::Operation::kCreateTokens, as_resource)) {
    rejected.error_code = ErrorCode::kDelegationTokenAuthorizationFailed;
  } else if (!std::ranges::all_of(request.renewers, is_user)) {
    rejected.error_code = ErrorCode::kInvalidPrincipalType;
  }
  if (rejected.error_code != ErrorCode::kNone) co_return rejected;
  protocol::CreateDelegationTokenResponse made = co_await forward_token_request(context, request);
  made.token_requester_principal_type = rejected.token_requester_principal_type;
  made.token_requester_principal_name = rejected.token_requester_principal_name;
  co_return made;
}

}  // namespace weir::server
