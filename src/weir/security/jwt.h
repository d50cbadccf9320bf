// Validation of JSON Web Tokens and parsing of their signing keys (RFC 7515, 7517, 7519), as needed for OAUTHBEARER. Pure
// functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/auth/bearer.h"
#include "weir/auth/signature.h"
#include "weir/codec/json.h"

namespace weir::security {

struct SigningKey {
  std::string id;  // "kid"; may be empty
  auth::PublicKey key;
};

// Parses a JWK set, skipping encryption keys and unsupported key types. Errors: kInvalidArgument if it has no usable key.
Result<std::vector<SigningKey>> parse_signing_keys(std::string_view text);

inline constexpr size_t kGroupsMax = 500;
inline constexpr size_t kGroupBytesMax = 512;

// The sorted groups in `claim`, a string or an array of strings; none if it is unnamed, missing or null. An invalid claim fails
// the login, because omitting a group could omit a denial. Errors: kSaslAuthenticationFailed.
Result<std::vector<std::string>> groups_in_claims(const codec::JsonValue& claims, std::string_view claim);

// Validates a token. Errors: kSaslAuthenticationFailed, with a log message that reveals no part of the token; kNotFound if the
// signing key is not in `keys`.
Result<auth::Bearer> check_jwt(std::string_view token, const std::vector<SigningKey>& keys, const auth::BearerRules& rules,
                               TimestampMs now);

}  // namespace weir::security
