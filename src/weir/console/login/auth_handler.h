// Authenticates HTTP requests and passes them to an AuthenticatedHandler. With authentication off, every caller that passes
// token_check.h has the permissions of the node's owner.
//
// These routes are public:
// - The console's page and scripts, /healthz and /readyz.
// - POST /api/login, with {"user":"alice","password":"..."}, issues a ticket (ticket.h): as a cookie for the console, otherwise
//   as a token.
// - GET /api/login returns the current user, and DELETE /api/login logs out.
// - /api/login/oidc and /api/login/oidc/session issue the same ticket after single sign-on (single_sign_on.h).
//
// All other routes need Basic credentials, or a Bearer token from this cluster or from the identity provider. The console sends
// its cookie instead, with the cookie's key in the Weir-Login header.
//
// Owner: the node. All constructor arguments must outlive it.
//
// Shard: runs on the HTTP server's shard.
//
// Invariants:
// - Passwords, tokens and cookies are accepted only over TLS or loopback.
// - A session does not outlive the identity provider's token with which it began.
// - A streamed request or response ends soon after the caller's session ends.
#pragma once

#include <map>
#include <span>
#include <string>

#include "weir/auth/access_control.h"
#include "weir/auth/access_token.h"
#include "weir/auth/bearer.h"
#include "weir/auth/credential_ref.h"
#include "weir/codec/json_writer.h"
#include "weir/console/assets.h"
#include "weir/console/login/password_verifier.h"
#include "weir/console/login/revoked_logins.h"
#include "weir/console/login/single_sign_on.h"
#include "weir/console/login/ticket.h"
#include "weir/console/static_pages.h"
#include "weir/http/admission.h"
#include "weir/http/router.h"

namespace weir::console {

// Handles requests after authentication.
class AuthenticatedHandler {
 public:
  virtual ~AuthenticatedHandler() = default;
  virtual Task<http::Response> handle_as(auth::Caller caller, http::Request request) = 0;
  // Returns the rule for the request's body, which must be the same for all callers.
  virtual http::BodyRule body_rule(const http::Request& head) const = 0;
};

class AuthHandler final : public http::Handler {
 public:
  static constexpr size_t kRevokedMax = 10'000;  // sessions revoked on this node, kept until they expire

  // `plain` serves /healthz and /readyz. `provider` validates the identity provider's tokens. `revoked` shares logouts with the
  // other nodes. The pointers may be null.
  AuthHandler(runtime::Environment& env, const auth::AccessControl& access_control, http::CsrfGuard guard,
              AuthenticatedHandler& inner, http::Handler& plain, auth::BearerTokenValidator* provider = nullptr,
              RevokedLogins* revoked = nullptr, std::span<const Asset> assets = built_assets(), SingleSignOn* sign_on = nullptr,
              const http::Limits& limits = {}, const auth::AccessToken* token = nullptr);

  Task<http::Response> handle(http::Request request) override;
  http::BodyRule body_rule(const http::Request& head) const override;
  void request_stop() {
    passwords_.request_stop();
    admission_.request_stop();
  }

 private:
  // An authenticated caller, and the conditions under which it stays valid.
  struct Identity {
    auth::Caller caller;
    TimestampMs until = INT64_MAX;
    Bytes fingerprint;          // password_fingerprint at the time of authentication
    std::string login;          // the ID from Tickets::id_of(); empty if the request had no ticket
    auth::CredentialRef token;  // a delegation token, which outlives a password change
  };
  class RevocableBody;
  class RevocableReader;
  // Authenticates requests that a public route declines, such as / from a client that is not a browser.
  struct Fallback final : http::Handler {
    explicit Fallback(AuthHandler& handler) : handler(handler) {}
    Task<http::Response> handle(http::Request request) override { return handler.dispatch(std::move(request)); }
    AuthHandler& handler;
  };

  Task<http::Response> log_in(http::Request request);
  Task<http::Response> describe_sign_on(http::Request request);
  Task<http::Response> start_sign_on(http::Request request);
  Task<http::Response> finish_sign_on(http::Request request);
  Result<SingleSignOn::Browser> browser_of(const http::Request& request) const;
  http::Response start_session(const http::Request& request, const auth::Caller& caller, TimestampMs until_max = INT64_MAX,
                               std::string_view logout_url = "");
  Task<http::Response> current_user(http::Request request);
  Task<http::Response> log_out(http::Request request);
  Task<http::Response> health(http::Request request);
  Task<http::Response> dispatch(http::Request request);
  Result<void> check_host(const http::Request& request) const;
  Task<http::Response> admit_and_handle(auth::Caller caller, http::Request request);
  static Task<Result<void>> read_body(http::Request* request);

  // Errors: kSaslAuthenticationFailed; kUnavailable after too many failures.
  Task<Result<auth::Caller>> check(std::string user, std::string password, const http::Request* request);
  Task<Result<Identity>> identify(const http::Request* request);
  Result<Identity> identity_from_ticket(const http::Request& request, std::string_view ticket, std::string_view key) const;
  Task<Result<Identity>> identity_from_provider(const http::Request* request, std::string_view token);
  Identity identity_from_token(auth::Caller caller, std::string id) const;
  Result<Identity> identity_from_cookie(const http::Request& request) const;
  bool is_valid(const Identity& identity) const;
  bool is_revoked(const std::string& login) const;
  void revoke_locally(const Identity& identity);
  void add_user_fields(codec::JsonWriter& json, const auth::Caller& caller) const;

  runtime::Environment& env_;
  const auth::AccessControl& access_control_;
  AuthenticatedHandler& inner_;
  http::Handler& plain_;
  auth::BearerTokenValidator* provider_;
  const http::CsrfGuard guard_;
  Tickets tickets_;
  PasswordVerifier passwords_;
  http::Admission admission_;
  std::map<std::string, TimestampMs, std::less<>> revoked_locally_;  // the expiry time of each revoked session
  RevokedLogins* revoked_;
  SingleSignOn* sign_on_;
  const auth::AccessToken* token_;
  Fallback fallback_{*this};
  StaticPages pages_;
  http::Router public_routes_;
};

}  // namespace weir::console
