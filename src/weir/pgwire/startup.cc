// The startup phase of a connection: TLS, protocol negotiation and authentication.
#include <fmt/format.h>

#include "weir/auth/token_login.h"
#include "weir/base/loopback.h"
#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/pgwire/login.h"
#include "weir/pgwire/startup.h"
#include "weir/runtime/peer_account.h"

namespace weir::pgwire {
namespace {

constexpr int32_t kVersion3 = 3 << 16;
constexpr int32_t kCancelCode = 80877102;
constexpr int32_t kSslCode = 80877103;
constexpr int32_t kGssCode = 80877104;

}  // namespace

Task<void> Startup::enforce_timeout(Startup* startup, runtime::StopToken stop) {
  runtime::Executor& executor = startup->server_.environment_.executor;
  if (co_await runtime::sleep_until(executor, executor.now() + Server::kAuthenticationTimeout, stop)) startup->close();
}

Task<Result<void>> Startup::send_fatal(SqlState state, ErrorCode reason, std::string message) {
  const Error error = Error(reason, std::move(message)).with(state);
  out_.report("FATAL", error);
  (void)co_await connection_.send();
  co_return fail(error);
}

Task<std::optional<SessionStart>> Startup::run() {
  runtime::StopSource finished;
  runtime::TaskGroup limit(server_.environment_.executor);
  limit.spawn(&Startup::enforce_timeout, this, finished.token());
  const bool is_accepted = co_await negotiate();
  is_unauthenticated_ = false;
  finished.request_stop();
  (void)co_await limit.join();
  if (!is_accepted) co_return std::nullopt;
  co_return std::move(start_);
}

// Returns false if the connection was rejected, has ended, or carried a CancelRequest.
Task<bool> Startup::negotiate() {
  for (bool may_encrypt = true, may_gss = true;;) {
    const Result<Message> startup = co_await connection_.read(false, kStartupBytesMax);
    if (!startup) co_return false;
    Reader reader(startup->fields);
    const int32_t code = reader.i32();
    if (code == kSslCode && std::exchange(may_encrypt, false)) {
      if (!co_await encrypt()) co_return false;
      continue;
    }
    if (code == kGssCode && std::exchange(may_gss, false)) {
      const std::byte no{'N'};
      const ByteView part(&no, 1);
      if (!co_await connection_.stream().write_all({&part, 1})) co_return false;
      continue;
    }
    if (code == kCancelCode) {
      const int32_t process = reader.i32();
      const int32_t secret = reader.i32();
      if (!reader.failed()) co_await server_.context_.session_runner().cancel(process, secret);
      co_return false;
    }
    const Result<void> handled = co_await handle_startup_message(&*startup);
    co_return handled.has_value();
  }
}

Task<Result<void>> Startup::encrypt() {
  // Bytes received before our response were not encrypted and may have been injected by a third party.
  if (!connection_.unread().empty()) {
    const Result<void> rejected = co_await send_fatal(SqlState::kProtocolViolation, ErrorCode::kInvalidRequest,
                                                      "received unencrypted data after SSL request");
    co_return rejected;
  }
  const bool supports_tls = !is_owner_socket_ && server_.context_.can_encrypt();
  const auto response = static_cast<std::byte>(supports_tls ? 'S' : 'N');
  const ByteView part(&response, 1);
  WEIR_CO_CHECK(co_await connection_.stream().write_all({&part, 1}));
  if (supports_tls) connection_.wrap_stream([&](auto plain) { return server_.context_.encrypt(std::move(plain)); });
  co_return Result<void>();
}

Task<Result<void>> Startup::handle_startup_message(const Message* startup) {
  Reader reader(startup->fields);
  const int32_t version = reader.i32();
  if (version >> 16 != 3) {
    const Result<void> rejected = co_await send_fatal(
        SqlState::kFeatureNotSupported, ErrorCode::kUnsupportedVersion,
        fmt::format("unsupported frontend protocol {}.{}: server supports 3.0", version >> 16, version & 0xFFFF));
    co_return rejected;
  }
  std::vector<std::string_view> unknown;
  std::string user;
  for (;;) {
    const std::string_view name = read_cstring(reader);
    if (name.empty() || reader.failed()) break;
    const std::string_view value = read_cstring(reader);
    if (name == "user") user = value;
    if (name.starts_with("_pq_."))
      unknown.push_back(name);
    else
      start_.parameters.emplace_back(name, value);
  }
  if (version > kVersion3 || !unknown.empty()) out_.negotiate_protocol_version(kVersion3, unknown);
  WEIR_CO_CHECK(co_await identify_client(&user));
  co_return co_await admit();
}

Task<Result<void>> Startup::admit() {
  runtime::FairSemaphore& permits = server_.session_permits_;
  session_permit_ = permits.try_acquire(start_.pool_user());
  if (session_permit_ != nullptr) co_return Result<void>();
  std::string message = permits.available() == 0
                            ? fmt::format("sorry, too many clients already\nThe limit is {} sessions.", Server::kConnectionsMax)
                            : fmt::format(
                                  "too many connections for role \"{}\"\nThe limit is {} sessions. Close some, or raise "
                                  "weir.postgres.max.connections.per.user.",
                                  start_.user, permits.share());
  co_return co_await send_fatal(SqlState::kTooManyConnections, ErrorCode::kUnavailable, std::move(message));
}

Task<Result<void>> Startup::identify_client(std::string* user) {
  const auth::AccessControl* const access_control = server_.context_.access_control();
  auth::Caller caller{.principal = {}, .host = connection_.stream().peer().host, .is_owner = is_owner_socket_};
  if (access_control != nullptr) {
    if (user->empty()) {
      const Result<void> rejected = co_await send_fatal(SqlState::kInvalidAuthorizationSpecification, ErrorCode::kInvalidRequest,
                                                        "no PostgreSQL user name specified in startup packet");
      co_return rejected;
    }
    if (!is_owner_socket_) WEIR_CO_CHECK(co_await authenticate(access_control, user));
    caller.principal.name = *user;
    caller.principal.groups = std::move(groups_);
    start_.is_authenticated = true;
    start_.is_superuser = is_owner_socket_ || access_control->is_allowed_on_cluster(caller, auth::Permission::kAlter);
  } else if (!is_owner_socket_) {
    WEIR_CO_TRY(caller.is_owner, co_await check_without_users(user));
  }
  start_.caller = std::move(caller);
  start_.user = *user;
  start_.client_port = connection_.stream().peer().port;
  co_return Result<void>();
}

// SCRAM does not reveal the token, so it needs no TLS.
Task<Result<bool>> Startup::check_without_users(const std::string* user) {
  const runtime::Stream& stream = connection_.stream();
  if (runtime::peer_account(stream.local(), stream.peer()) == runtime::PeerAccount::kOwner) co_return true;
  const auth::AccessToken* const token = server_.context_.access_token();
  if (token == nullptr ||
      (token->rules().exempts_other_accounts && runtime::is_loopback_connection(stream.local(), stream.peer())))
    co_return false;
  WEIR_CO_TRY(const bool is_accepted, co_await authenticate_scram(token, user));
  if (is_accepted) co_return true;
  const Result<void> rejected = co_await send_fatal(
      SqlState::kInvalidPassword, ErrorCode::kSaslAuthenticationFailed,
      fmt::format(
          "password authentication failed for user \"{}\"\nThe password is the access token, which the server logs at startup.",
          *user));
  co_return fail(rejected.error());
}

Task<Result<void>> Startup::authenticate(const auth::AccessControl* access_control, std::string* user) {
  const std::string address = connection_.stream().peer().host;
  if (!connection_.stream().is_encrypted() && !is_loopback_address(address)) {
    const Result<void> rejected =
        co_await send_fatal(SqlState::kInvalidAuthorizationSpecification, ErrorCode::kInvalidRequest,
                            "no encryption: remote password authentication requires TLS\nConnect with sslmode=verify-full.");
    co_return rejected;
  }
  runtime::Environment& environment = server_.environment_;
  const std::string startup_user = *user;
  // Reconnecting does not avoid the delay after a failed attempt.
  const MonoTime next_attempt_at = server_.login_throttle_.next_attempt_at(address, startup_user);
  if (next_attempt_at > environment.executor.now())
    (void)co_await runtime::sleep_until(environment.executor, next_attempt_at, connection_.closing());
  const bool has_token = auth::is_token_login(*access_control, startup_user);
  Result<bool> is_accepted = false;
  if (has_token) {
    is_accepted = co_await authenticate_token(access_control->provider(), user);
  } else {
    is_accepted = co_await authenticate_scram(&access_control->credentials(), user);
  }
  if (!is_accepted) co_return fail(is_accepted.error());
  access_control->audit_login({.principal = {.name = *is_accepted ? *user : ""}, .host = address}, "SQL", *is_accepted);
  if (*is_accepted) {
    server_.login_throttle_.record_success(address, startup_user);
    co_return Result<void>();
  }
  const MonoTime now = environment.executor.now();
  (void)co_await runtime::sleep_until(
      environment.executor, now + server_.login_throttle_.record_failure(address, startup_user, now), connection_.closing());
  const Result<void> rejected =
      co_await send_fatal(SqlState::kInvalidPassword, ErrorCode::kSaslAuthenticationFailed,
                          has_token ? "token authentication failed: the token is invalid or has expired"
                                    : fmt::format("password authentication failed for user \"{}\"", startup_user));
  co_return rejected;
}

Task<Result<bool>> Startup::authenticate_scram(const auth::Credentials* credentials, const std::string* user) {
  Bytes nonce(auth::kNonceBytes);
  server_.environment_.random.fill(nonce);
  Login login(*credentials, *user, connection_.stream().channel_binding(), base64_encode(nonce));
  out_.request_sasl(login.mechanisms());
  for (;;) {
    WEIR_CO_CHECK(co_await connection_.send());
    WEIR_CO_TRY(const Message message, co_await connection_.read(true, kStartupBytesMax));
    const bool is_login = message.type == static_cast<char>(Request::kPassword);
    const Result<Login::Step> step =
        is_login ? login.handle_message(message.fields) : fail(ErrorCode::kInvalidRequest, "expected SASL response");
    if (!step && step.error().code() != ErrorCode::kSaslAuthenticationFailed) {
      const Result<void> rejected =
          co_await send_fatal(SqlState::kProtocolViolation, step.error().code(), step.error().message());
      co_return fail(rejected.error());
    }
    if (!step) co_return false;
    out_.sasl_message(step->reply, step->is_complete);
    if (!step->is_complete) continue;
    credential_ = login.credential();
    co_return true;
  }
}

// The token is sent as a cleartext password, as with cloud databases, because every PostgreSQL client supports that.
Task<Result<bool>> Startup::authenticate_token(auth::BearerTokenValidator* provider, std::string* user) {
  out_.request_cleartext_password();
  WEIR_CO_CHECK(co_await connection_.send());
  WEIR_CO_TRY(const Message message, co_await connection_.read(true, kTokenBytesMax));
  Reader reader(message.fields);
  const std::string token(read_cstring(reader));
  if (message.type != static_cast<char>(Request::kPassword) || reader.failed()) {
    const Result<void> rejected =
        co_await send_fatal(SqlState::kProtocolViolation, ErrorCode::kInvalidRequest, "expected password response");
    co_return fail(rejected.error());
  }
  auto bearer = co_await auth::check_token(*provider, token, server_.environment_.clock.wall_ms());
  if (!bearer) co_return false;
  *user = std::move(bearer->user);
  groups_ = std::move(bearer->groups);
  start_.token_expires_at = bearer->expires_at;
  co_return true;
}

}  // namespace weir::pgwire
