// A question for a token, and what comes back (RFC 6749, 7523: client credentials). Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/auth/secret.h"
#include "weir/base/time.h"
#include "weir/http/message.h"

namespace weir::oauth {

// Who asks for a token, and for which.
struct ClientCredentials {
  std::string id;
  auth::Secret secret;
  std::string scope;                // may be empty
  bool asserts_user = false;        // the assertion is for whom the token is to be, and not for who asks
  bool url_encodes_header = false;  // id and secret are percent-encoded before they are put together, as the RFC has it
};

// `assertion`: a signed text in the place of the secret; none: the secret counts.
http::Request token_request(const ClientCredentials& client, const std::optional<auth::Secret>& assertion);

struct Token {
  auth::Secret text;
  std::optional<TimestampMs> until;  // none: it does not say
};

// Errors: kSaslAuthenticationFailed: the provider refuses; kUnavailable: it may give one later. With what it says.
Result<Token> parse_token_response(const http::Response& response, TimestampMs now);
// When a web token ends (exp), nothing when it is none.
std::optional<TimestampMs> expiry_of(std::string_view token);
// A token that nobody signs, for listeners that take them: `claims` are members of a JSON object.
auth::Secret unsigned_token(std::string_view claims, TimestampMs now, Duration lasts);

}  // namespace weir::oauth
