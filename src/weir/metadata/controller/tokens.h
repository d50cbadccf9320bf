// Delegation tokens: expiring credentials that a user creates for programs that act on the user's behalf. KIP-48, 373, 900.
//
// A token's password is not stored. It is the HMAC of the token ID, which every node computes with delegation.token.secret.key.
// The broker has already checked that the caller may use tokens (server/handlers/token_requests.h).
#pragma once

#include <string_view>

#include "weir/auth/principal.h"
#include "weir/metadata/controller/decision.h"
#include "weir/protocol/create_delegation_token.h"
#include "weir/protocol/expire_delegation_token.h"
#include "weir/protocol/renew_delegation_token.h"

namespace weir::metadata {

inline constexpr size_t kTokenRemovalsPerPass = 1'000;

// Returns the value of delegation.token.secret.key. If it is empty, tokens are disabled.
std::string_view token_key(const StaticConfig& config);
Bytes token_hmac(std::string_view key, std::string_view id);

// Errors are returned in the response. All three requests can fail with kDelegationTokenAuthDisabled. Creation can also fail with
// kInvalidPrincipalType; renewal and expiry with kDelegationTokenNotFound, kDelegationTokenOwnerMismatch or
// kDelegationTokenExpired.
//
// The owner of a new token is the one in the request, or the caller by default.
Decision<protocol::CreateDelegationTokenResponse> create_delegation_token(const ControllerContext& context,
                                                                          const auth::Principal& caller,
                                                                          const protocol::CreateDelegationTokenRequest& request);
Decision<protocol::RenewDelegationTokenResponse> renew_delegation_token(const ControllerContext& context,
                                                                        const auth::Principal& caller,
                                                                        const protocol::RenewDelegationTokenRequest& request);
// A negative expiry period removes the token immediately.
Decision<protocol::ExpireDelegationTokenResponse> expire_delegation_token(const ControllerContext& context,
                                                                          const auth::Principal& caller,
                                                                          const protocol::ExpireDelegationTokenRequest& request);

// remove_expired_tokens() returns removal records for at most kTokenRemovalsPerPass expired tokens. remove_tokens_of() returns
// removal records for all tokens that `user` owns or requested.
std::vector<MetadataRecord> remove_expired_tokens(const ControllerContext& context);
std::vector<MetadataRecord> remove_tokens_of(const MetadataImage& image, std::string_view user);

}  // namespace weir::metadata
