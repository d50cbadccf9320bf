// JSON Web Tokens and the keys that sign them (RFC 7515, 7517, 7519), as far as OAUTHBEARER needs them. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/auth/bearer.h"
#include "weir/auth/signature.h"

namespace weir::security {

struct SigningKey {
  std::string id;  // "kid"; may be empty
  auth::PublicKey key;
};

// The keys of a set that we can use; others are left out, as are those for encryption. Errors: kInvalidArgument: no key set.
Result<std::vector<SigningKey>> signing_keys_in(std::string_view text);

// Errors: kSaslAuthenticationFailed with a sentence for the log, which holds nothing of the token; kNotFound: signed with a key
// that is not among `keys`.
Result<auth::Bearer> check_jwt(std::string_view token, const std::vector<SigningKey>& keys, const auth::BearerRules& rules,
                               TimestampMs now);

}  // namespace weir::security
