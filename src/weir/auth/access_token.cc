#include "weir/auth/access_token.h"

#include <utility>

#include "weir/auth/digest.h"

namespace weir::auth {

bool AccessToken::is_well_formed(std::string_view text) {
  constexpr std::string_view kUnreserved = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";
  return text.size() >= kLengthMin && text.size() <= kLengthMax && text.find_first_not_of(kUnreserved) == std::string_view::npos;
}

AccessToken::AccessToken(Secret token, Bytes salt, AccessTokenRules rules)
    : token_(std::move(token)), keys_(make_scram_keys(Hash::kSha256, token_, std::move(salt), kIterationsMin)), rules_(rules) {}

bool AccessToken::matches(std::string_view presented) const {
  return constant_time_equal(as_bytes(presented), as_bytes(token_.reveal()));
}

std::optional<ScramKeys> AccessToken::scram_keys(Hash hash, std::string_view /*user*/) const {
  return hash == Hash::kSha256 ? std::optional(keys_) : std::nullopt;
}

}  // namespace weir::auth
