// Delegation tokens: logins that a user makes for programs that run for him, with an end. KIP-48, 373, 900.
//
// Only the id of a token is stored; its password is an HMAC of that id, which every node computes from
// delegation.token.secret.key. Whether the caller may ask for tokens at all was looked at before
// (server/handlers/token_requests.h).
#pragma once

#include <string_view>

#include "weir/auth/principal.h"
#include "weir/metadata/controller/decision.h"
#include "weir/protocol/create_delegation_token.h"
#include "weir/protocol/expire_delegation_token.h"
#include "weir/protocol/renew_delegation_token.h"

namespace weir::metadata {

inline constexpr size_t kTokensPerSweep = 1'000;

// delegation.token.secret.key; empty: there are no tokens.
std::string_view token_key(const StaticConfig& config);
Bytes token_hmac(std::string_view key, std::string_view id);

// Errors of all three, in the answer: kDelegationTokenAuthDisabled. Of the latter two: kDelegationTokenNotFound,
// kDelegationTokenOwnerMismatch, kDelegationTokenExpired.
// For the owner that is named, else for the caller. Errors: kInvalidPrincipalType.
Decision<protocol::CreateDelegationTokenResponse> create_delegation_token(const ControllerContext& context,
                                                                          const auth::Principal& caller,
                                                                          const protocol::CreateDelegationTokenRequest& request);
Decision<protocol::RenewDelegationTokenResponse> renew_delegation_token(const ControllerContext& context,
                                                                        const auth::Principal& caller,
                                                                        const protocol::RenewDelegationTokenRequest& request);
// A negative time ends it now.
Decision<protocol::ExpireDelegationTokenResponse> expire_delegation_token(const ControllerContext& context,
                                                                          const auth::Principal& caller,
                                                                          const protocol::ExpireDelegationTokenRequest& request);

// Take away what has ended, at most kTokensPerSweep; and all that a user who is gone had or made.
std::vector<MetadataRecord> sweep_tokens(const ControllerContext& context);
std::vector<MetadataRecord> remove_tokens_of(const MetadataImage& image, std::string_view user);

}  // namespace weir::metadata
