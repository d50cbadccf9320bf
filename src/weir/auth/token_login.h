// Token authentication for HTTP and PostgreSQL clients, which only support a user name and a password. The token of an identity
// provider is sent as the password.
#pragma once

#include <string_view>

#include "weir/auth/access_control.h"
#include "weir/auth/bearer.h"

namespace weir::auth {

// The user name for token logins. The session's principal is the token's subject.
inline constexpr std::string_view kTokenUser = "token";

// Returns whether `user` selects token authentication. The result depends only on the name, so that it does not reveal which
// users exist. A real user named "token" still logs in with a password.
bool is_token_login(const AccessControl& access_control, std::string_view user);

// Errors: kSaslAuthenticationFailed if the token is invalid or has expired.
runtime::Task<Result<Bearer>> check_token(BearerTokenValidator& provider, std::string_view token, TimestampMs now);

}  // namespace weir::auth
