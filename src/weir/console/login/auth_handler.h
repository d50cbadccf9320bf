// Who comes over HTTP. Where the node asks that, a caller logs in and is led to what answers him; where it does not, everybody is
// the node's owner.
//
//   open to all     the console's page with its scripts, /healthz, /readyz, and
//     POST   /api/login   {"user":"alice","password":"..."}: a ticket (ticket.h), as a cookie for the console, else as a token
//     GET    /api/login   whose login the console has
//     DELETE /api/login   ends it
//   all the rest    Authorization: Basic, or Bearer with a token of ours or of the identity provider; from the console its cookie
//                   and, as Weir-Login, the key to it
//
// Owner    node. All that it is given outlives it. Shard    the HTTP server's.
// Holds    - a password, a token or a cookie that others could read on the way is not taken
//          - an answer that goes on ends soon after its caller's login
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "weir/auth/access_control.h"
#include "weir/auth/bearer.h"
#include "weir/auth/credential_ref.h"
#include "weir/codec/json_writer.h"
#include "weir/console/assets.h"
#include "weir/console/login/password_verifier.h"
#include "weir/console/login/revoked_logins.h"
#include "weir/console/login/ticket.h"
#include "weir/console/static_pages.h"
#include "weir/http/router.h"

namespace weir::console {

using runtime::Task;

// What lies behind the entrance.
class AuthenticatedHandler {
 public:
  virtual ~AuthenticatedHandler() = default;
  virtual Task<http::Response> handle_as(auth::Caller caller, http::Request request) = 0;
  // The same for all callers.
  virtual http::BodyRule body_rule(const http::Request& head) const = 0;
};

class AuthHandler final : public http::Handler {
 public:
  static constexpr size_t kRevokedMax = 10'000;  // logins that were ended here, until they would have ended by themselves

  // `plain` answers /healthz and /readyz. `provider`: whose tokens are taken, too. `ended`: what other nodes ended, and are told
  // of. Both may be null.
  AuthHandler(runtime::Environment& env, const auth::AccessControl& access_control, http::CsrfGuard guard,
              AuthenticatedHandler& inner, http::Handler& plain, auth::BearerTokenValidator* provider = nullptr,
              RevokedLogins* revoked = nullptr, std::span<const Asset> assets = built_assets());

  Task<http::Response> handle(http::Request request) override;
  http::BodyRule body_rule(const http::Request& head) const override;
  void request_stop() { passwords_.request_stop(); }

 private:
  // Somebody who was let in, and for how long.
  struct Identity {
    auth::Caller caller;
    TimestampMs until = INT64_MAX;
    Bytes fingerprint;          // mark_of_password
    std::string login;          // Tickets::name_of; none: the request had the password
    auth::CredentialRef token;  // a delegation token, which outlives the password
  };
  class RevocableBody;
  // What is open to all goes this way when it is not: programs ask for / too.
  struct Fallback final : http::Handler {
    explicit Fallback(AuthHandler& handler) : handler(handler) {}
    Task<http::Response> handle(http::Request request) override { return handler.dispatch(std::move(request)); }
    AuthHandler& handler;
  };

  Task<http::Response> log_in(http::Request request);
  Task<http::Response> current_user(http::Request request);
  Task<http::Response> log_out(http::Request request);
  Task<http::Response> health(http::Request request);
  Task<http::Response> dispatch(http::Request request);
  Result<void> check_host(const http::Request& request) const;
  // Once it is known who sent it.
  Task<Result<void>> read_body(http::Request* request) const;

  // Errors: kSaslAuthenticationFailed, kPermissionDenied, kUnavailable.
  // Errors: kSaslAuthenticationFailed.
  Task<Result<auth::Caller>> check(std::string user, std::string password, std::string host);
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
  std::map<std::string, TimestampMs, std::less<>> revoked_locally_;  // logins, until when
  RevokedLogins* revoked_;
  Fallback fallback_{*this};
  StaticPages pages_;
  http::Router open_;
};

}  // namespace weir::console
