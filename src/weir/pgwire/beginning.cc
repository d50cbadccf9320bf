// A session before its first query: TLS, who comes, what he is told.
#include <fmt/format.h>

#include "weir/auth/token_login.h"
#include "weir/base/sql_state.h"
#include "weir/pgwire/login.h"
#include "weir/pgwire/startup.h"

namespace weir::pgwire {
namespace {

constexpr int32_t kVersion3 = 3 << 16;
constexpr int32_t kCancelCode = 80877102;
constexpr int32_t kSslCode = 80877103;
constexpr int32_t kGssCode = 80877104;

bool is_this_machine(std::string_view address) { return address == "::1" || address.starts_with("127."); }

}  // namespace

Task<void> Startup::limit_beginning(Startup* startup, runtime::StopToken over) {
  runtime::Executor& executor = startup->server_.environment_.executor;
  if (co_await runtime::sleep_until(executor, executor.now() + Server::kLoginMax, over)) startup->close();
}

Task<Result<void>> Startup::refuse_for_good(SqlState state, ErrorCode reason, std::string sentence) {
  const Error error = Error(reason, std::move(sentence)).with(state);
  out_.report("FATAL", error);
  (void)co_await connection_.send();
  co_return fail(error);
}

Task<std::optional<SessionStart>> Startup::run() {
  runtime::StopSource has_begun;
  runtime::TaskGroup limit(server_.environment_.executor);
  limit.spawn(&Startup::limit_beginning, this, has_begun.token());
  const bool is_in = co_await begin();
  is_stranger_ = false;
  has_begun.request_stop();
  (void)co_await limit.join();
  if (!is_in) co_return std::nullopt;
  co_return std::move(start_);
}

// False: the connection was not one for queries, or has ended.
Task<bool> Startup::begin() {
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
      if (!reader.failed()) co_await server_.doorkeeper_.backend().cancel(process, secret);
      co_return false;
    }
    const Result<void> greeted = co_await greet(&*startup);
    co_return greeted.has_value();
  }
}

Task<Result<void>> Startup::encrypt() {
  // What came before the answer came without TLS, and may be from somebody else than what follows.
  if (!connection_.unread().empty()) {
    const Result<void> refused = co_await refuse_for_good(SqlState::kProtocolViolation, ErrorCode::kInvalidRequest,
                                                          "received unencrypted data after SSL request");
    co_return refused;
  }
  const bool can = !is_of_owner_ && server_.doorkeeper_.can_encrypt();
  const auto answer = static_cast<std::byte>(can ? 'S' : 'N');
  const ByteView part(&answer, 1);
  WEIR_CO_CHECK(co_await connection_.stream().write_all({&part, 1}));
  if (can) connection_.wrap_stream([&](auto plain) { return server_.doorkeeper_.encrypt(std::move(plain)); });
  co_return Result<void>();
}

Task<Result<void>> Startup::greet(const Message* startup) {
  Reader reader(startup->fields);
  const int32_t version = reader.i32();
  if (version >> 16 != 3) {
    const Result<void> refused = co_await refuse_for_good(
        SqlState::kFeatureNotSupported, ErrorCode::kUnsupportedVersion,
        fmt::format("unsupported frontend protocol {}.{}: server supports 3.0", version >> 16, version & 0xFFFF));
    co_return refused;
  }
  if (server_.sessions_.size() > Server::kConnectionsMax) {
    const Result<void> refused = co_await refuse_for_good(SqlState::kTooManyConnections, ErrorCode::kUnavailable,
                                                          fmt::format("there are {} sessions already", Server::kConnectionsMax));
    co_return refused;
  }
  std::vector<std::string_view> unknown;
  std::string user;
  for (;;) {
    const std::string_view name = read_text(reader);
    if (name.empty() || reader.failed()) break;
    const std::string_view value = read_text(reader);
    if (name == "user") user = value;
    if (name.starts_with("_pq_."))
      unknown.push_back(name);
    else
      start_.parameters.emplace_back(name, value);
  }
  if (version > kVersion3 || !unknown.empty()) out_.negotiate(kVersion3, unknown);
  co_return co_await let_in(&user);
}

Task<Result<void>> Startup::let_in(std::string* user) {
  const auth::AccessControl* const access_control = server_.doorkeeper_.access_control();
  auth::Caller caller{.who = {}, .host = connection_.stream().peer().host, .is_owner = is_of_owner_};
  if (access_control != nullptr) {
    if (user->empty()) {
      const Result<void> refused =
          co_await refuse_for_good(SqlState::kInvalidAuthorizationSpecification, ErrorCode::kInvalidRequest,
                                   "no PostgreSQL user name specified in startup packet");
      co_return refused;
    }
    if (!is_of_owner_) WEIR_CO_CHECK(co_await log_in(access_control, user));
    caller.who.name = *user;
    start_.is_authenticated = true;
    start_.is_superuser = is_of_owner_ || access_control->may_on_cluster(caller, auth::Permission::kAlter);
  }
  start_.caller = std::move(caller);
  start_.user = *user;
  start_.client_port = connection_.stream().peer().port;
  co_return Result<void>();
}

Task<Result<void>> Startup::log_in(const auth::AccessControl* access_control, std::string* user) {
  const std::string address = connection_.stream().peer().host;
  if (!connection_.stream().is_encrypted() && !is_this_machine(address)) {
    const Result<void> refused = co_await refuse_for_good(
        SqlState::kInvalidAuthorizationSpecification, ErrorCode::kInvalidRequest,
        "no encryption: from another machine passwords are taken over TLS only\nconnect with sslmode=verify-full");
    co_return refused;
  }
  runtime::Environment& environment = server_.environment_;
  const std::string named = *user;
  // Who hangs up and comes again waits for the rest.
  const MonoTime free_at = server_.guesses_.free_at(address, named);
  if (free_at > environment.executor.now())
    (void)co_await runtime::sleep_until(environment.executor, free_at, connection_.closing());
  const bool has_token = auth::is_token_login(*access_control, named);
  Result<bool> is_in = false;
  if (has_token) {
    is_in = co_await ask_token(access_control->provider(), user);
  } else {
    is_in = co_await ask_password(access_control, user);
  }
  if (!is_in) co_return fail(is_in.error());
  access_control->audit_login({.who = {.name = *is_in ? *user : ""}, .host = address}, "SQL", *is_in);
  if (*is_in) {
    server_.guesses_.succeeded(address, named);
    co_return Result<void>();
  }
  const MonoTime now = environment.executor.now();
  (void)co_await runtime::sleep_until(environment.executor, now + server_.guesses_.failed(address, named, now),
                                      connection_.closing());
  const Result<void> refused =
      co_await refuse_for_good(SqlState::kInvalidPassword, ErrorCode::kSaslAuthenticationFailed,
                               has_token ? "the token is not taken here, or has ended"
                                         : fmt::format("password authentication failed for user \"{}\"", named));
  co_return refused;
}

Task<Result<bool>> Startup::ask_password(const auth::AccessControl* access_control, const std::string* user) {
  Bytes nonce(auth::kNonceBytes);
  server_.environment_.random.fill(nonce);
  Login login(access_control->credentials(), *user, connection_.stream().channel_binding(), auth::base64_of(nonce));
  out_.ask_login(login.mechanisms());
  for (;;) {
    WEIR_CO_CHECK(co_await connection_.send());
    WEIR_CO_TRY(const Message message, co_await connection_.read(true, kStartupBytesMax));
    const bool is_login = message.type == static_cast<char>(Request::kPassword);
    const Result<Login::Step> step =
        is_login ? login.take(message.fields) : fail(ErrorCode::kInvalidRequest, "expected a SASL response");
    if (!step && step.error().code() != ErrorCode::kSaslAuthenticationFailed) {
      const Result<void> refused =
          co_await refuse_for_good(SqlState::kProtocolViolation, step.error().code(), step.error().message());
      co_return fail(refused.error());
    }
    if (!step) co_return false;
    out_.login_message(step->reply, step->is_over);
    if (!step->is_over) continue;
    proof_ = login.proof();
    co_return true;
  }
}

// As databases of clouds do it: PostgreSQL's clients have no other place for a token that all of them know. What a token allows
// is over when it ends, but not the session that it began.
Task<Result<bool>> Startup::ask_token(auth::BearerTokenValidator* provider, std::string* user) {
  out_.ask_clear_password();
  WEIR_CO_CHECK(co_await connection_.send());
  WEIR_CO_TRY(const Message message, co_await connection_.read(true, kTokenBytesMax));
  Reader reader(message.fields);
  const std::string token(read_text(reader));
  if (message.type != static_cast<char>(Request::kPassword) || reader.failed()) {
    const Result<void> refused =
        co_await refuse_for_good(SqlState::kProtocolViolation, ErrorCode::kInvalidRequest, "expected a password");
    co_return fail(refused.error());
  }
  auto bearer = co_await auth::check_token(*provider, token, server_.environment_.clock.wall_ms());
  if (!bearer) co_return false;
  *user = std::move(bearer->user);
  co_return true;
}

}  // namespace weir::pgwire
