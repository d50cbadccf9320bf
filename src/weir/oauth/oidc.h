// The messages of OpenID Connect's authorization code flow with PKCE (RFC 7636), for a relying party. Performs no I/O.
//
// Errors: kSaslAuthenticationFailed unless noted. Messages are shown to the user, and contain no code, token or secret.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/bytes.h"
#include "weir/codec/json.h"
#include "weir/http/outbound_proxy.h"
#include "weir/oauth/token_request.h"
#include "weir/tls/settings.h"

namespace weir::oauth {

// The weir.http.oidc.* options.
struct OidcSettings {
  std::string issuer;
  ClientCredentials client;  // a public client has no secret
  std::string user_claim;
  bool logs_out = false;  // logging out also ends the session at the provider
  tls::Settings trust;
  http::OutboundProxy proxy;
  std::string groups_claim = {};  // empty: none
};

// True for an https URL, or an http URL on loopback, without credentials or a fragment.
bool is_protected_url(std::string_view url);

// The provider's discovery document. All of its URLs are protected.
struct OidcMetadata {
  std::string authorization_url;
  std::string token_url;
  std::string keys_url;
  std::string userinfo_url;     // may be empty
  std::string end_session_url;  // empty unless OidcSettings::logs_out
  bool wants_secret_in_body = false;
};

std::string discovery_url(std::string_view issuer);
// Errors: kUnavailable if the provider cannot be used with `settings`.
Result<OidcMetadata> parse_oidc_metadata(std::string_view text, const OidcSettings& settings);

// The parameters of one login. They are derived from the cluster's secret and a handle that only the browser keeps, so nodes
// store nothing, and a response is useless in any other browser.
struct LoginAttempt {
  static constexpr int64_t kLifetimeMinutes = 30;

  static std::string new_handle(ByteView random, TimestampMs now);
  static Result<LoginAttempt> of(std::string_view handle, std::string redirect_uri, ByteView secret, TimestampMs now);

  std::string redirect_uri;
  std::string state;
  std::string nonce;
  std::string verifier;
};

std::string authorization_url(const OidcMetadata& metadata, const OidcSettings& settings, const LoginAttempt& attempt);
// Returns the authorization code in the query string of the redirect.
Result<std::string> parse_authorization_response(std::string_view query, const OidcSettings& settings,
                                                 const LoginAttempt& attempt);
http::Request code_request(const OidcMetadata& metadata, const OidcSettings& settings, const LoginAttempt& attempt,
                           std::string_view code);

// Checks the nonce and the authorized party, and returns the claims. The caller validates the token as a JWT first.
Result<codec::JsonValue> id_token_claims(std::string_view token, const OidcSettings& settings, const LoginAttempt& attempt);
// True if the ID token lacks `claim`, or does not say whether the e-mail address in it is verified.
bool needs_userinfo(const codec::JsonValue& claims, std::string_view claim);
// Returns the claims in the response of the UserInfo endpoint, which must be about `subject`.
Result<codec::JsonValue> userinfo_claims(std::string_view text, std::string_view subject);

inline constexpr size_t kUserNameBytesMax = 1024;  // the session cookie contains the name
// Returns the principal's name.
Result<std::string> user_in_claims(const codec::JsonValue& claims, std::string_view claim);
// Fails if the name comes from the claim "email", and the claims say that the address is not verified.
Result<void> check_email_verified(const codec::JsonValue& claims, std::string_view claim);

// Empty unless OidcSettings::logs_out.
std::string logout_url(const OidcMetadata& metadata, const OidcSettings& settings, std::string_view return_url,
                       std::string_view id_token);

}  // namespace weir::oauth
