#include "weir/shell/client.h"

#include <signal.h>
#include <unistd.h>

#include <fmt/format.h>

#include "weir/auth/token_login.h"
#include "weir/base/loopback.h"
#include "weir/command/client_command.h"
#include "weir/runtime/event.h"

namespace weir::shell {
namespace {

constexpr Duration kReconnectTimeout = 5s;

sigset_t set_of(std::initializer_list<int> signals) {
  sigset_t set;
  sigemptyset(&set);
  for (const int signal : signals) sigaddset(&set, signal);
  return set;
}

// Token authentication uses a reserved user name, and the token as the password.
Task<Result<void>> fetch_token(const runtime::Environment* environment, std::shared_ptr<const auth::Identity> identity,
                               ServerAddress* address) {
  if (identity == nullptr || identity->tokens == nullptr) co_return Result<void>();
  identity = auth::bind_identity(*environment, std::move(identity));
  const Deadline soon = Deadline::at(environment->executor.now() + command::kFirstContactTimeout);
  WEIR_CO_TRY(address->password, co_await identity->tokens->next(soon, {}));
  address->user = auth::kTokenUser;
  address->is_token_login = true;
  co_return Result<void>();
}

// A SQL listener on loopback may lack TLS although the Kafka listener, which client.properties describes, has it. SCRAM does not
// send the password, but a token would be sent as it is.
Task<Result<std::unique_ptr<Connection>>> open_session(runtime::Environment* environment, ServerAddress address,
                                                       Deadline deadline) {
  const bool may_lack_tls = address.tls_network != nullptr && !address.is_token_login && is_loopback_address(address.at.host);
  Result<std::unique_ptr<Connection>> opened = co_await Connection::open(environment, address, deadline);
  if (opened || !may_lack_tls || opened.error().code() != ErrorCode::kUnsupportedFeature) co_return opened;
  address.tls_network = nullptr;
  co_return co_await Connection::open(environment, std::move(address), deadline);
}

}  // namespace

struct Client::PendingQuery {
  Connection* connection;
  runtime::RealLoop* loop;
  const std::string* sql;
  ResultHandler* handler;
  std::optional<Duration> timeout;
  bool is_interrupted = false;
  runtime::Event done = {};
  Result<void> outcome = {};

  static Task<void> cancel_on_interrupt(PendingQuery* self, runtime::Signals* signals) {
    for (;;) {
      const Result<int> signal = co_await signals->next();
      if (!signal) co_return;
      if (std::exchange(self->is_interrupted, true)) _exit(command::kInterrupted);
      co_await self->connection->cancel();
    }
  }

  static Task<void> cancel_when_late(PendingQuery* self) {
    const Result<void> waited = co_await self->done.wait(*self->loop, Deadline::at(self->loop->now() + *self->timeout));
    if (!waited) co_await self->connection->cancel();
  }

  static Task<int> run(runtime::Environment& environment, PendingQuery* self) {
    runtime::Signals signals(*self->loop);
    runtime::TaskGroup watching(environment.executor);
    watching.spawn(&cancel_on_interrupt, self, &signals);
    if (self->timeout) watching.spawn(&cancel_when_late, self);
    self->outcome = co_await self->connection->execute(*self->sql, self->handler);
    self->done.set();
    signals.close();
    (void)co_await watching.join();
    co_return 0;
  }
};

Client::Client() : process_({.log_level = LogLevel::kError, .holds_signals = true}) {
  // Block only SIGINT. The other signals terminate the program at any time.
  const sigset_t others = set_of({SIGTERM, SIGHUP});
  pthread_sigmask(SIG_UNBLOCK, &others, nullptr);
}

Client::~Client() = default;

Result<void> Client::use_tls(const tls::Settings& settings) {
  Result<void> done;
  process_.run(
      [](runtime::Environment& environment, const tls::Settings* settings, Client* self, Result<void>* done) -> Task<int> {
        auto opened = co_await tls::CertificateReloader::open(environment, tls::Side::kClient, *settings);
        if (!opened) {
          *done = fail(opened.error());
          co_return 0;
        }
        self->reloader_ = std::move(*opened);
        self->tls_network_ = std::make_unique<tls::Network>(environment, nullptr, self->reloader_.get());
        co_return 0;
      },
      &settings, this, &done);
  return done;
}

Result<void> Client::connect(ServerAddress address, Duration timeout) {
  address.tls_network = tls_network_.get();
  address.application_name = "weir sql";
  address.offloads_scram = false;  // a thread started now would inherit the unblocked SIGINT
  // While connecting, Ctrl-C terminates the program, because no query is running.
  const sigset_t interrupt = set_of({SIGINT});
  pthread_sigmask(SIG_UNBLOCK, &interrupt, nullptr);
  Result<std::unique_ptr<Connection>> opened = fail(ErrorCode::kCancelled);
  process_.run(
      [](runtime::Environment& environment, ServerAddress address, std::shared_ptr<const auth::Identity> identity,
         Duration timeout, Result<std::unique_ptr<Connection>>* opened) -> Task<int> {
        const Result<void> named = co_await fetch_token(&environment, std::move(identity), &address);
        if (!named) {
          *opened = fail(named.error());
          co_return 0;
        }
        *opened = co_await open_session(&environment, std::move(address), Deadline::at(environment.executor.now() + timeout));
        co_return 0;
      },
      address, identity_, timeout, &opened);
  pthread_sigmask(SIG_BLOCK, &interrupt, nullptr);
  if (!opened && opened.error().code() == ErrorCode::kSaslAuthenticationFailed && address.password.empty() &&
      identity_ == nullptr) {
    return fail(ErrorCode::kSaslAuthenticationFailed,
                opened.error().message() +
                    "\nspecify a client.properties file with credentials (see weir user add) with --command-config FILE");
  }
  if (!opened) return fail(opened.error());
  address_ = std::move(address);
  connection_ = std::move(*opened);
  return {};
}

Result<void> Client::execute_once(const std::string& sql, ResultHandler& handler, std::optional<Duration> timeout) {
  PendingQuery query{
      .connection = connection_.get(), .loop = &process_.loop(), .sql = &sql, .handler = &handler, .timeout = timeout};
  process_.run(&PendingQuery::run, &query);
  if (query.is_interrupted) return fail(ErrorCode::kCancelled, "query canceled");
  return query.outcome;
}

Result<void> Client::execute(std::string sql, bool is_read_only, ResultHandler& handler, std::optional<Duration> timeout) {
  Result<void> executed = execute_once(sql, handler, timeout);
  if (executed || executed.error().code() == ErrorCode::kCancelled) return executed;
  const bool may_repeat = is_read_only && !connection_->has_partial_result();
  const Result<void> connected = connect(address_, kReconnectTimeout);
  if (connected && may_repeat) return execute_once(sql, handler, timeout);
  std::string text =
      fmt::format("the connection to {} was lost{}", address_.at.text(),
                  is_read_only ? "" : " before the server responded; the statement may or may not have been executed");
  text += connected ? "\nreconnected" : "\n" + connected.error().message();
  return fail(ErrorCode::kConnectionClosed, std::move(text));
}

bool Client::take_interrupt() {
  const sigset_t interrupt = set_of({SIGINT});
  const timespec at_once{};
  return sigtimedwait(&interrupt, nullptr, &at_once) == SIGINT;
}

}  // namespace weir::shell
