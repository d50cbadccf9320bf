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
#include "weir/console/assets.h"
#include "weir/console/login/ended_logins.h"
#include "weir/console/login/passwords.h"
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
  static constexpr size_t kEndedMax = 10'000;  // logins that were ended here, until they would have ended by themselves

  // `plain` answers /healthz and /readyz. `provider`: whose tokens are taken, too. `ended`: what other nodes ended, and are told
  // of. Both may be null.
  AuthHandler(runtime::Environment& env, const auth::AccessControl& gate, http::CsrfGuard guard, AuthenticatedHandler& inside,
              http::Handler& plain, auth::BearerTokenValidator* provider = nullptr, EndedLogins* ended = nullptr,
              std::span<const Asset> assets = built_assets());

  Task<http::Response> handle(http::Request request) override;
  http::BodyRule body_rule(const http::Request& head) const override;
  void request_stop() { passwords_.request_stop(); }

 private:
  // Somebody who was let in, and for how long.
  struct Pass {
    auth::Caller caller;
    TimestampMs until = INT64_MAX;
    Bytes mark;                 // mark_of_password
    std::string login;          // Tickets::name_of; none: the request had the password
    auth::CredentialRef token;  // a delegation token, which outlives the password
  };
  class EndingBody;
  // What is open to all goes this way when it is not: programs ask for / too.
  struct Rest final : http::Handler {
    explicit Rest(AuthHandler& entrance) : entrance(entrance) {}
    Task<http::Response> handle(http::Request request) override { return entrance.let_in(std::move(request)); }
    AuthHandler& entrance;
  };

  Task<http::Response> log_in(http::Request request);
  Task<http::Response> who(http::Request request);
  Task<http::Response> log_out(http::Request request);
  Task<http::Response> health(http::Request request);
  Task<http::Response> let_in(http::Request request);
  Result<void> check_host(const http::Request& request) const;
  // Once it is known who sent it.
  Task<Result<void>> read_body(http::Request* request) const;

  // Errors: kSaslAuthenticationFailed, kPermissionDenied, kUnavailable.
  // Errors: kSaslAuthenticationFailed.
  Task<Result<auth::Caller>> check(std::string user, std::string password, std::string host);
  Task<Result<Pass>> identify(const http::Request* request);
  Result<Pass> holder_of(const http::Request& request, std::string_view ticket, std::string_view key) const;
  Task<Result<Pass>> holder_at_provider(const http::Request* request, std::string_view token);
  Pass holder_of_token(auth::Caller caller, std::string id) const;
  Result<Pass> holder_of_cookie(const http::Request& request) const;
  bool holds(const Pass& pass) const;
  bool was_ended(const std::string& login) const;
  void end_here(const Pass& pass);
  std::string about(const auth::Caller& caller) const;

  runtime::Environment& env_;
  const auth::AccessControl& gate_;
  AuthenticatedHandler& inside_;
  http::Handler& plain_;
  auth::BearerTokenValidator* provider_;
  const http::CsrfGuard guard_;
  Tickets tickets_;
  Passwords passwords_;
  std::map<std::string, TimestampMs, std::less<>> ended_here_;  // logins, until when
  EndedLogins* ended_;
  Rest rest_{*this};
  StaticPages pages_;
  http::Router open_;
};

}  // namespace weir::console
