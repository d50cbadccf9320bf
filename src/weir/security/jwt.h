// Validation of JSON Web Tokens and parsing of their signing keys (RFC 7515, 7517, 7519), as needed for OAUTHBEARER. Pure
// functions.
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

// Parses a JWK set, skipping encryption keys and unsupported key types. Errors: kInvalidArgument if it has no usable key.
Result<std::vector<SigningKey>> parse_signing_keys(std::string_view text);

// Validates a token. Errors: kSaslAuthenticationFailed, with a log message that reveals no part of the token; kNotFound if the
// signing key is not in `keys`.
Result<auth::Bearer> check_jwt(std::string_view token, const std::vector<SigningKey>& keys, const auth::BearerRules& rules,
                               TimestampMs now);

}  // namespace weir::security
