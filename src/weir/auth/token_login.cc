#include "weir/auth/token_login.h"

namespace weir::auth {

bool is_token_login(const AccessControl& access_control, std::string_view user) {
  if (user != kTokenUser || access_control.provider() == nullptr) return false;
  const Credentials& credentials = access_control.credentials();
  return !credentials.scram_keys(Hash::kSha256, user) && !credentials.scram_keys(Hash::kSha512, user) &&
         !credentials.plain_password(user);
}

runtime::Task<Result<Bearer>> check_token(BearerTokenValidator& provider, std::string_view token, TimestampMs now) {
  Result<Bearer> found = provider.check(token);
  if (!found && found.error().code() == ErrorCode::kNotFound) {
    co_await provider.refresh_keys();
    found = provider.check(token);
  }
  if (!found || found->expires_at <= now)
    co_return fail(ErrorCode::kSaslAuthenticationFailed, "the token is invalid or has expired");
  co_return found;
}

}  // namespace weir::auth
