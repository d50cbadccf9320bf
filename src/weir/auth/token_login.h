// Logins by HTTP and SQL with a token of an identity provider in the place of a password: their clients know names and passwords.
#pragma once

#include <string_view>

#include "weir/auth/access_control.h"
#include "weir/auth/bearer.h"

namespace weir::auth {

// Whoever has a token comes by this name, and becomes whom the token names.
inline constexpr std::string_view kTokenUser = "token";

// Decided by the name alone: so nobody learns who is a user here. A user of that very name goes on to have a password.
bool is_token_login(const AccessControl& access_control, std::string_view user);

// Errors: kSaslAuthenticationFailed: it is not taken here, or has ended.
runtime::Task<Result<Bearer>> check_token(BearerTokenValidator& provider, std::string_view token, TimestampMs now);

}  // namespace weir::auth
