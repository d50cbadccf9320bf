// Validates the tokens of callers. It remembers valid ones, because a signature costs more than a lookup.
//
// Owner: Handler.
//
// Invariants: a token is validated again after kRememberedTimeMax, so the removal of its key takes effect.
#pragma once

#include <memory>
#include <string>
#include <unordered_map>

#include "weir/auth/bearer.h"
#include "weir/codec/json.h"

namespace weir::endpoints {

struct Token {
  std::string subject;
  TimestampMs expires_at = 0;
  codec::JsonValue claims;
  TimestampMs validated_at = 0;
};
using TokenPtr = std::shared_ptr<const Token>;

class TokenCache {
 public:
  static constexpr Duration kRememberedTimeMax = 10s;
  static constexpr size_t kBytesMax = 4 << 20;  // of the texts of the tokens

  // `validator` outlives the cache.
  explicit TokenCache(auth::BearerTokenValidator& validator) : validator_(validator) {}

  // Errors: kSaslAuthenticationFailed, with a message for the caller.
  runtime::Task<Result<TokenPtr>> check(std::string text, TimestampMs now);

 private:
  auth::BearerTokenValidator& validator_;
  std::unordered_map<std::string, TokenPtr> valid_;
  size_t bytes_ = 0;
};

}  // namespace weir::endpoints
