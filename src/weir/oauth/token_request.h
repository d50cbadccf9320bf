// Builds token requests and parses their responses (RFC 6749, 7523). Performs no I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/auth/secret.h"
#include "weir/base/time.h"
#include "weir/http/message.h"

namespace weir::oauth {

// The OAuth client and the scope that it requests.
struct ClientCredentials {
  std::string id;
  auth::Secret secret;
  std::string scope;                // may be empty
  bool asserts_user = false;        // the assertion is the authorization grant, not client authentication
  bool url_encodes_header = false;  // percent-encodes the ID and secret in the header, as RFC 6749 requires
  auth::Secret refresh_token = {};  // if set, it is the authorization grant
};

http::Field basic_authorization(const ClientCredentials& client);
// `assertion` is a signed JWT that is sent instead of the client secret.
http::Request token_request(const ClientCredentials& client, const std::optional<auth::Secret>& assertion);

struct Token {
  auth::Secret text;
  std::optional<TimestampMs> expires_at;  // expiry; nullopt if unknown
  auth::Secret id_token = {};             // empty unless the scope includes openid
};

// Errors, with the provider's message: kSaslAuthenticationFailed if the request is rejected; kUnavailable if a retry may succeed.
Result<Token> parse_token_response(const http::Response& response, TimestampMs now);
// The expiry (exp) of a JWT, or nullopt if `token` is not a JWT with an expiry.
std::optional<TimestampMs> expiry_of(std::string_view token);
// An unsigned JWT, for listeners that accept them. `claims` are the members of a JSON object, without braces.
auth::Secret unsigned_token(std::string_view claims, TimestampMs now, Duration lifetime);

}  // namespace weir::oauth
