#include "weir/console/login/auth_handler.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/auth/token_login.h"
#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/console/login/request_credentials.h"
#include "weir/console/login/token_check.h"
#include "weir/http/json_response.h"
#include "weir/http/text.h"

namespace weir::console {
namespace {

constexpr std::string_view kLoginPath = "/api/login";
constexpr std::string_view kSignOnPath = "/api/login/oidc";
constexpr std::string_view kJson[] = {"application/json"};
constexpr std::string_view kNoBody[] = {""};
constexpr size_t kLoginBytesMax = 64 << 10;  // a token is longer than a password
constexpr std::string_view kAuditService = "HTTP";
constexpr std::string_view kAuditSignOn = "OIDC";
constexpr ptrdiff_t kJwtDots = 2;  // a JWT has three parts; a ticket with its key has four or five

bool is_loopback(std::string_view address) {
  return address == "::1" || address.starts_with("127.") || address.starts_with("::ffff:127.");
}
// Whether the request cannot have been read by another machine.
bool is_secure(const http::Request& request) { return request.is_encrypted || is_loopback(request.peer.host); }

// Browsers accept a cookie with the __Host- prefix only over HTTPS, and from no other host. That prefix requires
// Path=/, which would send the cookie to the other applications behind a reverse proxy.
std::string_view cookie_name(const http::Request& request) {
  if (!request.is_encrypted) return "weir";
  return request.base_path.empty() ? "__Host-weir" : "__Secure-weir";
}

http::Field cookie(const http::Request& request, std::string_view ticket, int64_t seconds) {
  return {"Set-Cookie", fmt::format("{}={}; Path={}/; Max-Age={}; HttpOnly; SameSite=Strict{}", cookie_name(request), ticket,
                                    request.base_path, seconds, request.is_encrypted ? "; Secure" : "")};
}

std::string_view cookie_of(const http::Request& request) {
  const std::string* const sent = request.field("Cookie");
  std::string_view rest = sent == nullptr ? std::string_view() : *sent;
  while (!rest.empty()) {
    const std::string_view one = http::trimmed(take_part(rest, ';'));
    const size_t equals = std::min(one.find('='), one.size());
    if (one.substr(0, equals) == cookie_name(request)) return one.substr(std::min(equals + 1, one.size()));
  }
  return {};
}

http::Response authentication_error(const http::Request& request, const Error& why) {
  if (why.code() != ErrorCode::kSaslAuthenticationFailed) return http::json_error(why);
  return with_challenges(request, http::json_error(401, why.message()));
}

std::unexpected<Error> authentication_required() {
  return fail(ErrorCode::kSaslAuthenticationFailed,
              "authentication required; send a user name and password (curl -u USER), or open / in a browser");
}
std::unexpected<Error> session_expired() {
  return fail(ErrorCode::kSaslAuthenticationFailed, "the session has expired or was revoked; log in again");
}
std::unexpected<Error> https_required() {
  return fail(ErrorCode::kPermissionDenied,
              "credentials from remote clients are accepted only over HTTPS; if a reverse proxy terminates TLS, list it in "
              "weir.http.trusted.proxies and send X-Forwarded-Proto");
}

// Null unless the body is an object with this string.
const std::string* login_field(const Result<codec::JsonValue>& body, std::string_view name) {
  const codec::JsonValue* const value = body ? body->field(name) : nullptr;
  return value != nullptr && value->kind == codec::JsonValue::Kind::kText ? &value->text : nullptr;
}

}  // namespace

class AuthHandler::RevocableBody final : public http::BodySource {
 public:
  // A response with `has_lines` ends with an error line.
  RevocableBody(const AuthHandler& handler, Identity identity, std::unique_ptr<http::BodySource> source, bool has_lines)
      : handler_(handler), identity_(std::move(identity)), source_(std::move(source)), has_lines_(has_lines) {}

  Task<std::string> next(runtime::StopToken gone) override {
    if (is_revoked_ || !handler_.is_valid(identity_)) co_return last_piece();
    std::string piece = co_await source_->next(std::move(gone));
    if (!piece.empty() && !handler_.is_valid(identity_)) co_return last_piece();
    is_at_line_start_ = piece.ends_with('\n');
    co_return piece;
  }

 private:
  std::string last_piece() {
    if (std::exchange(is_revoked_, true) || !has_lines_) return "";
    return (is_at_line_start_ ? "" : "\n") + http::json_error(session_expired().error()).body;
  }

  const AuthHandler& handler_;
  Identity identity_;
  std::unique_ptr<http::BodySource> source_;
  const bool has_lines_;
  bool is_at_line_start_ = true;
  bool is_revoked_ = false;
};

class AuthHandler::RevocableReader final : public http::BodyReader {
 public:
  RevocableReader(const AuthHandler& handler, const Identity& identity, http::BodyReader* reader)
      : handler_(handler), identity_(identity), reader_(reader) {}

  Task<Result<std::string>> next() override {
    Result<std::string> piece = co_await reader_->next();
    if (piece && !piece->empty() && !handler_.is_valid(identity_)) co_return session_expired();
    co_return piece;
  }

 private:
  const AuthHandler& handler_;
  const Identity& identity_;
  http::BodyReader* reader_;
};

AuthHandler::AuthHandler(runtime::Environment& env, const auth::AccessControl& access_control, http::CsrfGuard guard,
                         AuthenticatedHandler& inner, http::Handler& plain, auth::BearerTokenValidator* provider,
                         RevokedLogins* revoked, std::span<const Asset> assets, SingleSignOn* sign_on, const http::Limits& limits,
                         const auth::AccessToken* token)
    : env_(env),
      access_control_(access_control),
      inner_(inner),
      plain_(plain),
      provider_(provider),
      guard_(guard),
      tickets_(access_control.credentials()),
      passwords_(env, access_control.credentials()),
      admission_(env.executor, limits),
      revoked_(revoked),
      sign_on_(sign_on),
      token_(token),
      pages_(assets, fallback_),
      public_routes_(std::move(guard), &fallback_) {
  pages_.add_routes(public_routes_);
  public_routes_.add("GET", "/healthz", *this, &AuthHandler::health);
  public_routes_.add("GET", "/readyz", *this, &AuthHandler::health);
  public_routes_.add("GET", kLoginPath, *this, &AuthHandler::current_user);
  public_routes_.add("POST", kLoginPath, *this, &AuthHandler::log_in, {.content_types = kJson, .body_bytes_max = kLoginBytesMax});
  public_routes_.add("DELETE", kLoginPath, *this, &AuthHandler::log_out, {.content_types = kNoBody});
  public_routes_.add("GET", kSignOnPath, *this, &AuthHandler::describe_sign_on);
  public_routes_.add("POST", kSignOnPath, *this, &AuthHandler::start_sign_on, {.content_types = kNoBody});
  public_routes_.add("POST", "/api/login/oidc/session", *this, &AuthHandler::finish_sign_on,
                     {.content_types = kJson, .body_bytes_max = kLoginBytesMax});
}

Task<http::Response> AuthHandler::handle(http::Request request) {
  if (request.connection != nullptr && access_control_.requires_authentication()) request.connection->begin_authentication();
  const bool is_public = public_routes_.has_route_for(request);
  Task<http::Response> handling = is_public ? public_routes_.handle(std::move(request)) : dispatch(std::move(request));
  http::Response response = co_await std::move(handling);
  if (response.source == nullptr && response.permits == nullptr) response.is_for_anybody = true;
  co_return response;
}

http::BodyRule AuthHandler::body_rule(const http::Request& head) const {
  if (public_routes_.has_route_for(head)) return public_routes_.body_rule(head);
  http::BodyRule rule = inner_.body_rule(head);
  rule.in_pieces = true;  // the body is not read until the request has been admitted
  return rule;
}

Task<http::Response> AuthHandler::admit_and_handle(auth::Caller caller, http::Request request) {
  if (request.connection != nullptr && !request.connection->end_authentication())
    co_return http::json_error(503, "too many connections; try again later");
  const http::BodyRule rule = inner_.body_rule(request);
  http::RequestKind kind = rule.is_live ? http::RequestKind::kLive : http::RequestKind::kFinite;
  if (request.path() == "/metrics") kind = http::RequestKind::kMetrics;
  std::string user = caller.is_owner ? std::string() : caller.principal.text();
  Result<std::shared_ptr<void>> permits = co_await admission_.admit(&request, kind, std::move(user));
  if (!permits) co_return http::json_error(permits.error());
  if (request.reader != nullptr && !rule.in_pieces) {
    const Result<void> read = co_await read_body(&request);
    if (!read) co_return http::json_error(read.error());
  }
  http::Response response = co_await inner_.handle_as(std::move(caller), std::move(request));
  response.permits = std::move(*permits);
  co_return response;
}

Task<Result<void>> AuthHandler::read_body(http::Request* request) {
  for (;;) {
    WEIR_CO_TRY(const std::string piece, co_await request->reader->next());
    if (piece.empty()) break;
    WEIR_CO_CHECK(http::reserve_body(*request, request->body.size() + piece.size()));
    request->body += piece;
  }
  request->reader = nullptr;
  co_return Result<void>();
}

// Guards against DNS rebinding, in which a foreign site's name resolves to this machine so that its scripts can read our
// responses.
Result<void> AuthHandler::check_host(const http::Request& request) const {
  const std::string_view path = request.path();
  const bool is_monitoring_path = path == "/metrics" || path == "/healthz" || path == "/readyz";
  return is_monitoring_path || !is_loopback(request.local.host) ? Result<void>() : guard_.check_host(request);
}

Task<http::Response> AuthHandler::health(http::Request request) { return plain_.handle(std::move(request)); }

Task<http::Response> AuthHandler::dispatch(http::Request request) {
  if (!access_control_.requires_authentication()) {
    if (auto rejected = reject_without_token(token_, request)) co_return std::move(*rejected);
    const Result<void> named = check_host(request);
    if (!named) co_return http::json_error(named.error());
    auth::Caller owner{.principal = {}, .host = request.peer.host, .is_owner = true};
    co_return co_await admit_and_handle(std::move(owner), std::move(request));
  }
  Result<Identity> identity = co_await identify(&request);
  if (!identity) co_return authentication_error(request, identity.error());
  RevocableReader reader(*this, *identity, request.reader);
  if (request.reader != nullptr) request.reader = &reader;
  http::Response response = co_await admit_and_handle(identity->caller, std::move(request));
  if (response.source != nullptr) {
    const bool has_lines = response.content_type == "application/x-ndjson";
    response.source = std::make_unique<RevocableBody>(*this, std::move(*identity), std::move(response.source), has_lines);
  }
  co_return response;
}

Task<Result<AuthHandler::Identity>> AuthHandler::identify(const http::Request* request) {
  if (is_from_console(*request)) co_return identity_from_cookie(*request);
  if (const auto token = credentials_of(*request, "Bearer")) {
    if (provider_ != nullptr && std::ranges::count(*token, '.') == kJwtDots)
      co_return co_await identity_from_provider(request, *token);
    const size_t dot = std::min(token->rfind('.'), token->size());
    co_return identity_from_ticket(*request, token->substr(0, dot), token->substr(std::min(dot + 1, token->size())));
  }
  const auto basic = credentials_of(*request, "Basic");
  if (!basic) co_return authentication_required();
  if (!is_secure(*request)) co_return https_required();
  const std::optional<Bytes> decoded = base64_decode(*basic);
  const std::string_view both = decoded ? as_text(*decoded) : std::string_view();
  const size_t colon = both.find(':');
  if (colon == std::string_view::npos) co_return authentication_required();
  std::string user(both.substr(0, colon));
  if (auth::is_token_login(access_control_, user)) co_return co_await identity_from_provider(request, both.substr(colon + 1));
  Bytes fingerprint = password_fingerprint(access_control_.credentials(), user);
  WEIR_CO_TRY(auth::Caller caller, co_await check(user, std::string(both.substr(colon + 1)), request));
  if (caller.principal.by_token) co_return identity_from_token(std::move(caller), std::move(user));
  co_return Identity{.caller = std::move(caller), .fingerprint = std::move(fingerprint), .login = {}};
}

// The identity is valid while the delegation token exists.
AuthHandler::Identity AuthHandler::identity_from_token(auth::Caller caller, std::string id) const {
  const std::optional<auth::TokenLogin> token = access_control_.credentials().token(id);
  return {.caller = std::move(caller),
          .until = token ? token->expires_at : 0,
          .fingerprint = {},
          .login = {},
          .token = {.kind = auth::CredentialRef::Kind::kToken, .name = std::move(id)}};
}

Task<Result<auth::Caller>> AuthHandler::check(std::string user, std::string password, const http::Request* request) {
  Result<auth::Principal> known =
      co_await passwords_.check(std::move(user), auth::Secret(std::move(password)), request->peer.host, request->gone);
  auth::Caller caller{.principal = known ? std::move(*known) : auth::Principal(), .host = request->peer.host};
  access_control_.audit_login(caller, kAuditService, known.has_value());
  if (!known) co_return fail(known.error());
  co_return caller;
}

Result<AuthHandler::Identity> AuthHandler::identity_from_ticket(const http::Request& request, std::string_view ticket,
                                                                std::string_view key) const {
  if (!is_secure(request)) return https_required();
  const std::optional<Tickets::Claims> claims = tickets_.verify(ticket, key, env_.clock.wall_ms());
  std::string login = claims ? Tickets::id_of(claims->user, ticket) : "";
  if (!claims || is_revoked(login)) return session_expired();
  return Identity{.caller = {.principal = {.name = claims->user, .groups = claims->groups}, .host = request.peer.host},
                  .until = claims->until,
                  .fingerprint = password_fingerprint(access_control_.credentials(), claims->user),
                  .login = std::move(login)};
}

Task<Result<AuthHandler::Identity>> AuthHandler::identity_from_provider(const http::Request* request, std::string_view token) {
  if (!is_secure(*request)) co_return https_required();
  const Result<auth::Bearer> found = co_await auth::check_token(*provider_, token, env_.clock.wall_ms());
  auth::Caller caller{.principal = found ? found->principal() : auth::Principal{.name = ""}, .host = request->peer.host};
  if (!found) {
    access_control_.audit_login(caller, kAuditService, false);
    co_return fail(found.error());
  }
  Bytes fingerprint = password_fingerprint(access_control_.credentials(), found->user);
  co_return Identity{.caller = std::move(caller), .until = found->expires_at, .fingerprint = std::move(fingerprint), .login = {}};
}

Result<AuthHandler::Identity> AuthHandler::identity_from_cookie(const http::Request& request) const {
  const std::string_view ticket = cookie_of(request);
  const std::string* const key = request.field(kKeyField);
  if (ticket.empty() || key == nullptr || key->empty()) return authentication_required();
  return identity_from_ticket(request, ticket, *key);
}

bool AuthHandler::is_valid(const Identity& identity) const {
  if (env_.clock.wall_ms() >= identity.until || is_revoked(identity.login)) return false;
  if (identity.token.kind == auth::CredentialRef::Kind::kToken)
    return identity.token.is_still_valid(access_control_.credentials());
  return password_fingerprint(access_control_.credentials(), identity.caller.principal.name) == identity.fingerprint;
}

bool AuthHandler::is_revoked(const std::string& login) const {
  return !login.empty() && (revoked_locally_.contains(login) || (revoked_ != nullptr && revoked_->has(login)));
}

void AuthHandler::revoke_locally(const Identity& identity) {
  const TimestampMs now = env_.clock.wall_ms();
  const auto until = [](const auto& one) { return one.second; };
  if (revoked_locally_.size() >= kRevokedMax) std::erase_if(revoked_locally_, [&](const auto& one) { return one.second <= now; });
  if (revoked_locally_.size() >= kRevokedMax) revoked_locally_.erase(std::ranges::min_element(revoked_locally_, {}, until));
  revoked_locally_[identity.login] = identity.until;
}

// The user, and the permissions that decide which parts of the console are shown.
void AuthHandler::add_user_fields(codec::JsonWriter& json, const auth::Caller& caller) const {
  json.field("user", http::sanitize_utf8(caller.principal.name));
  json.field("sees_node", access_control_.is_allowed_on_cluster(caller, auth::Permission::kDescribe));
  json.field("creates", access_control_.is_allowed_on_cluster(caller, auth::Permission::kCreate));
}

Task<http::Response> AuthHandler::current_user(http::Request request) {
  if (!access_control_.requires_authentication()) {
    if (auto rejected = reject_without_token(token_, request)) co_return std::move(*rejected);
    co_return http::json_response("{\"user\":null,\"sees_node\":true,\"creates\":true}");
  }
  const Result<Identity> identity = co_await identify(&request);
  if (!identity) co_return authentication_error(request, identity.error());
  codec::JsonWriter json;
  add_user_fields(json.begin_object(), identity->caller);
  co_return http::json_response(json.end_object().take());
}

Task<http::Response> AuthHandler::log_in(http::Request request) {
  if (!access_control_.requires_authentication()) co_return http::json_error(400, "authentication is not enabled on this node");
  if (!is_secure(request)) co_return http::json_error(https_required().error());
  const Result<codec::JsonValue> body = codec::parse_json(request.body);
  const std::string* const user = login_field(body, "user");
  const std::string* const password = login_field(body, "password");
  if (user == nullptr || password == nullptr)
    co_return http::json_error(400, "invalid login request: expected {\"user\":\"NAME\",\"password\":\"...\"}");
  if (auth::is_token_login(access_control_, *user)) {
    const Result<Identity> bearer = co_await identity_from_provider(&request, *password);
    if (!bearer) co_return authentication_error(request, bearer.error());
    access_control_.audit_login(bearer->caller, kAuditService, true);
    co_return start_session(request, bearer->caller, bearer->until);
  }
  const Result<auth::Caller> caller = co_await check(*user, *password, &request);
  if (!caller) co_return authentication_error(request, caller.error());
  if (caller->principal.by_token) {
    co_return http::json_error(
        400, "a delegation token cannot start a session; send its id and HMAC as the user name and password with each request");
  }
  co_return start_session(request, *caller);
}

Task<http::Response> AuthHandler::describe_sign_on(http::Request /*request*/) {
  co_return http::json_response(codec::JsonWriter().begin_object().field("enabled", sign_on_ != nullptr).end_object().take());
}

Result<SingleSignOn::Browser> AuthHandler::browser_of(const http::Request& request) const {
  if (sign_on_ == nullptr)
    return fail(ErrorCode::kInvalidRequest, "single sign-on is not enabled on this node; set weir.http.oidc.issuer.url");
  if (!is_secure(request)) return https_required();
  const std::string* const origin = request.field("Origin");
  if (origin == nullptr) return fail(ErrorCode::kInvalidRequest, "single sign-on requires the Origin header");
  return SingleSignOn::Browser{.origin = *origin, .address = request.peer.host};
}

Task<http::Response> AuthHandler::start_sign_on(http::Request request) {
  const Result<SingleSignOn::Browser> browser = browser_of(request);
  if (!browser) co_return http::json_error(browser.error());
  const Result<SingleSignOn::Redirect> redirect = co_await sign_on_->start(*browser);
  if (!redirect) co_return http::json_error(redirect.error());
  codec::JsonWriter json;
  json.begin_object().field("url", redirect->url).field("handle", redirect->handle).end_object();
  http::Response response = http::json_response(json.take());
  response.fields.push_back({"Cache-Control", "no-store"});
  co_return response;
}

Task<http::Response> AuthHandler::finish_sign_on(http::Request request) {
  const Result<SingleSignOn::Browser> browser = browser_of(request);
  if (!browser) co_return http::json_error(browser.error());
  const Result<codec::JsonValue> body = codec::parse_json(request.body);
  const std::string* const handle = login_field(body, "handle");
  const std::string* const query = login_field(body, "query");
  if (handle == nullptr || query == nullptr)
    co_return http::json_error(400, R"(invalid login request: expected {"handle":"...","query":"..."})");
  const Result<SingleSignOn::User> user = co_await sign_on_->finish(*browser, *handle, *query);
  auth::Caller caller{.principal = {.name = user ? user->name : ""}, .host = request.peer.host};
  access_control_.audit_login(caller, kAuditSignOn, user.has_value());
  if (!user) co_return authentication_error(request, user.error());
  caller.principal.groups = user->groups;
  co_return start_session(request, caller, user->until, user->logout_url);
}

http::Response AuthHandler::start_session(const http::Request& request, const auth::Caller& caller, TimestampMs until_max,
                                          std::string_view logout_url) {
  const TimestampMs now = env_.clock.wall_ms();
  const std::vector<std::string> groups = access_control_.groups_with_roles(caller.principal);
  if (!Tickets::can_hold(groups)) {
    return http::json_error(
        403, fmt::format("the names of your groups that have roles exceed {} bytes; grant the roles to fewer groups",
                         Tickets::kGroupsBytesMax));
  }
  const Ticket ticket = tickets_.issue(caller.principal.name, now, env_.random, groups, until_max);
  const bool for_console = is_from_console(request);
  const std::string secret = for_console ? ticket.key : ticket.text + "." + ticket.key;
  codec::JsonWriter json;
  add_user_fields(json.begin_object(), caller);
  if (!logout_url.empty()) json.field("logout_url", logout_url);
  json.field(for_console ? "key" : "token", secret).field("expires_at", ticket.until).end_object();
  http::Response response = http::json_response(json.take());
  response.fields.push_back({"Cache-Control", "no-store"});
  if (for_console) response.fields.push_back(cookie(request, ticket.text, (ticket.until - now) / 1000));
  return response;
}

// Logging out of an expired session succeeds.
Task<http::Response> AuthHandler::log_out(http::Request request) {
  const Result<Identity> identity = co_await identify(&request);
  Result<void> stored;
  if (identity && !identity->login.empty()) {
    revoke_locally(*identity);
    if (revoked_ != nullptr) stored = co_await revoked_->add(identity->login, identity->until);
  }
  http::Response response = stored ? http::json_response("{}") : http::json_error(stored.error());
  if (is_from_console(request)) response.fields.push_back(cookie(request, "", 0));
  co_return response;
}

}  // namespace weir::console
