#include "weir/endpoints/token_cache.h"

#include <cstdlib>

#include "weir/auth/token_login.h"

namespace weir::endpoints {

runtime::Task<Result<TokenPtr>> TokenCache::check(std::string text, TimestampMs now) {
  if (const auto found = valid_.find(text); found != valid_.end()) {
    const Token& token = *found->second;
    if (now < token.expires_at && std::abs(now - token.validated_at) < kRememberedTimeMax / 1ms) co_return found->second;
  }
  WEIR_CO_TRY(auth::Bearer bearer, co_await auth::check_token(validator_, text, now));
  WEIR_CO_TRY(codec::JsonValue claims, codec::parse_json(bearer.claims));
  const TokenPtr token = std::make_shared<const Token>(Token{std::move(bearer.user), bearer.expires_at, std::move(claims), now});
  bytes_ += text.size();
  if (bytes_ > kBytesMax) {
    valid_.clear();
    bytes_ = text.size();
  }
  valid_[std::move(text)] = token;
  co_return token;
}

}  // namespace weir::endpoints
