#include "weir/alert/delivery/sender.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/alert/delivery/libcurl.h"
#include "weir/alert/delivery/mail.h"
#include "weir/alert/delivery/mail_backoff.h"
#include "weir/alert/delivery/transfer.h"
#include "weir/alert/delivery/webhook.h"
#include "weir/base/backoff.h"
#include "weir/http/outbound_dialer.h"
#include "weir/runtime/semaphore.h"
#include "weir/runtime/worker_pool.h"
#include "weir/streams/job/job.h"

namespace weir::alert {
namespace {

constexpr uint64_t kPasswordBytesMax = 16 << 10;  // an access token can have several KiB
constexpr uint64_t kCaFileBytesMax = 2 << 20;
constexpr size_t kMailsPerConnectionMax = 100;
constexpr Duration kConnectionIdleTimeMax = 5s;
// The interval between polls of an idle transfer.
constexpr Backoff kTransferPoll{.first = 1ms, .max = 32ms};

SendOutcome stopped() {
  return {.kind = SendOutcome::Kind::kRetry, .reason = "the process is shutting down", .scope = FailureScope::kServer};
}

SendOutcome outcome_of(const Error& error) {
  const bool is_message = error.code() == ErrorCode::kInvalidArgument;
  return {.kind = is_message ? SendOutcome::Kind::kRejected : SendOutcome::Kind::kRetry,
          .reason = error.message(),
          .scope = is_message ? FailureScope::kMessage : FailureScope::kServer};
}

// The receiver may correct a redirect that cannot be followed.
SendOutcome refused_redirect(std::string reason) { return {.kind = SendOutcome::Kind::kRetry, .reason = std::move(reason)}; }

struct MailConnection {
  std::unique_ptr<TransferSession> session = std::make_unique<TransferSession>();
  size_t mails = 0;
  MonoTime close_at;
};

// A server may close a connection at any time, or limit its number of messages. Before DATA, nothing can have arrived.
bool may_be_caused_by_reuse(const TransferResult& result) {
  return result.stage == MailStage::kSender ||
         (result.stage == MailStage::kRecipient && mail_outcome(result).scope != FailureScope::kMessage);
}

class TransferCanceller final : public runtime::StopCallback {
 public:
  TransferCanceller(Transfer& transfer, const runtime::StopToken& stop) : transfer_(transfer) { attach(stop); }

 private:
  void on_stop() override { transfer_.cancel(); }

  Transfer& transfer_;
};

}  // namespace

SendOutcome no_mail_server_outcome() {
  return {.kind = SendOutcome::Kind::kRetry,
          .reason = "no mail server is configured; set weir.smtp.url on every node, to a server or, for local tests, to inbox",
          .scope = FailureScope::kServer,
          .retry_time = kMailRetryTime,
          .is_postponed = true};
}

struct Sender::State {
  State(runtime::Environment& env, SenderOptions given) : env(env), options(std::move(given)) {
    libcurl();  // now, because a later load could find no free file descriptor
    discard_token();
  }

  void discard_token() {
    if (options.smtp_tokens != nullptr) tokens = options.smtp_tokens->bind(env);
  }

  struct Attempt {
    runtime::StopToken stop;
    SendGuard guard;
    bool may_have_arrived = false;
    bool was_processed = false;  // a webhook has responded with 303
  };
  Task<SendOutcome> send_mail(Message message, Attempt* attempt);
  Task<std::optional<SendOutcome>> log_in_and_submit(TransferRequest request, Attempt* attempt, runtime::StopToken stop);
  Task<SendOutcome> call_webhook(Message message, Attempt* attempt);
  Task<Result<std::string>> password();
  Task<Result<std::string>> ca_certificates();
  Task<Result<TransferRequest>> prepare_mail(Message message);
  Task<std::optional<TransferResult>> submit_mail(TransferRequest request, Attempt* attempt);
  Task<Transfer::Progress> advance(Transfer* running, TransferRequest::Kind kind);
  Task<std::optional<TransferResult>> transfer(TransferRequest request, TransferSession* session, Attempt* attempt);

  runtime::Environment& env;
  SenderOptions options;
  http::OutboundDialer dialer{env, options.outbound};
  runtime::Semaphore mail_permits{kMailsMax};
  MailBackoff mail_backoff;
  std::shared_ptr<auth::TokenSource> tokens;     // null unless Weir requests XOAUTH2 tokens
  std::vector<MailConnection> idle_connections;  // oldest first
  // Null in a simulation.
  std::unique_ptr<runtime::WorkerPool> mail_threads = runtime::make_worker_pool(env, {.threads = kMailsMax});
};

// The file is read on each use, so that the password can be rotated without a restart.
Task<Result<std::string>> Sender::State::password() {
  if (options.smtp_password_file.empty()) co_return std::string();
  const Result<Bytes> bytes = co_await read_file(env.disk, options.smtp_password_file, kPasswordBytesMax);
  if (!bytes) co_return fail(ErrorCode::kInvalidConfig, "cannot read weir.smtp.password.file: " + bytes.error().message());
  std::string password(as_text(*bytes));
  while (password.ends_with('\n') || password.ends_with('\r')) password.pop_back();
  co_return password;
}

Task<Result<std::string>> Sender::State::ca_certificates() {
  if (options.ca_file.empty()) co_return std::string();
  const Result<Bytes> own = co_await read_file(env.disk, options.ca_file, kCaFileBytesMax);
  if (!own) co_return fail(ErrorCode::kInvalidConfig, "cannot read weir.alerts.truststore.location: " + own.error().message());
  std::string certificates(as_text(*own));
  if (const char* const path = system_ca_file()) {
    const Result<Bytes> system = co_await read_file(env.disk, path, kCaFileBytesMax);
    if (system) certificates.append("\n").append(as_text(*system));
  }
  co_return certificates;
}

// libcurl blocks until the server has responded to the end of an e-mail. On the offload pool, that would delay fsync and
// webhooks.
Task<Transfer::Progress> Sender::State::advance(Transfer* running, TransferRequest::Kind kind) {
  if (kind != TransferRequest::Kind::kMail || mail_threads == nullptr)
    co_return co_await env.offload.run(env.executor, [running] { return running->advance(); });
  Transfer::Progress progress = Transfer::Progress::kIdle;
  const auto step = [&] { progress = running->advance(); };
  co_await mail_threads->run(step);
  co_return progress;
}

// Returns nullopt if the attempt was interrupted.
Task<std::optional<TransferResult>> Sender::State::transfer(TransferRequest request, TransferSession* session, Attempt* attempt) {
  const TransferRequest::Kind kind = request.kind;
  auto owned = std::make_unique<Transfer>(std::move(request), options.outbound, *session);
  Transfer* const running = owned.get();
  TransferCanceller canceller(*running, attempt->stop);
  const SendGuard& guard = attempt->guard;
  for (Duration pause = kTransferPoll.first;;) {
    // The process may have been suspended since the previous step.
    const runtime::StopToken& stop = attempt->may_have_arrived ? attempt->stop : guard.drain;
    if (guard.job != nullptr && !co_await guard.job->confirm_ownership(stop)) co_return std::nullopt;
    if (stop.stop_requested() || attempt->stop.stop_requested()) co_return std::nullopt;
    const Transfer::Progress progress = co_await advance(running, kind);
    attempt->may_have_arrived = attempt->was_processed || running->may_have_arrived();
    if (progress == Transfer::Progress::kDone) co_return running->result();
    pause = progress == Transfer::Progress::kProgressed ? kTransferPoll.first : kTransferPoll.next(pause);
    (void)co_await runtime::sleep_until(env.executor, env.executor.now() + pause, attempt->stop);
  }
}

Task<Result<TransferRequest>> Sender::State::prepare_mail(Message message) {
  WEIR_CO_TRY(std::string secret, co_await password());
  WEIR_CO_TRY(std::string certificates, co_await ca_certificates());
  Result<TransferRequest> request = mail_request(message, options, std::move(secret), env.clock.wall_ms() * 1000);
  if (request) request->ca_certificates = std::move(certificates);
  co_return request;
}

// Like transfer(), on an idle connection if there is one.
Task<std::optional<TransferResult>> Sender::State::submit_mail(TransferRequest request, Attempt* attempt) {
  MailConnection connection;
  if (!idle_connections.empty()) {
    // Only the greeting of a new connection tells whether the server supports SMTPUTF8.
    if (!request.needs_utf8) connection = std::move(idle_connections.back());
    idle_connections.pop_back();
  }
  std::optional<TransferResult> result = co_await transfer(request, connection.session.get(), attempt);
  if (result && connection.mails > 0 && !attempt->may_have_arrived && may_be_caused_by_reuse(*result)) {
    connection = {};
    result = co_await transfer(std::move(request), connection.session.get(), attempt);
  }
  if (result && result->is_accepted && attempt->guard.job != nullptr && ++connection.mails < kMailsPerConnectionMax) {
    connection.close_at = env.executor.now() + kConnectionIdleTimeMax;
    idle_connections.push_back(std::move(connection));
  }
  co_return result;
}

// Returns nullopt if the attempt was interrupted.
Task<std::optional<SendOutcome>> Sender::State::log_in_and_submit(TransferRequest request, Attempt* attempt,
                                                                  runtime::StopToken stop) {
  const std::shared_ptr<auth::TokenSource> source = tokens;  // another attempt may replace it
  if (source != nullptr) {
    const Result<auth::Secret> token = co_await source->next(Deadline::at(env.executor.now() + options.timeout), stop);
    if (!token && stop.stop_requested()) co_return std::nullopt;
    if (!token) co_return outcome_of(Error(ErrorCode::kUnavailable, "mail account error: " + token.error().message()));
    request.bearer_token = token->reveal();
  }
  const std::optional<TransferResult> result = co_await submit_mail(std::move(request), attempt);
  if (!result) co_return std::nullopt;
  // A token can be revoked before it expires.
  if (!result->is_accepted && result->stage == MailStage::kLogin && source == tokens) discard_token();
  co_return mail_outcome(*result);
}

Task<SendOutcome> Sender::State::send_mail(Message message, Attempt* attempt) {
  if (options.smtp_url.empty()) co_return options.delivers_to_inbox ? SendOutcome{} : no_mail_server_outcome();
  const runtime::StopToken stop = attempt->guard.job != nullptr ? attempt->guard.drain : attempt->stop;
  const Result<void> permitted = co_await mail_permits.acquire(env.executor, 1, Deadline::never(), stop);
  if (!permitted) co_return stopped();
  const runtime::HeldPermit held(mail_permits);
  Result<TransferRequest> request = co_await prepare_mail(std::move(message));
  if (!request) {
    SendOutcome outcome = outcome_of(request.error());
    outcome.retry_time = mail_backoff.retry_time(env.executor.now());
    co_return outcome;
  }
  using enum MailBackoff::Admission;
  const MailBackoff::Admission admission = attempt->guard.job == nullptr ? kNormal : mail_backoff.admit(env.executor.now());
  if (admission == kPostponed) co_return mail_backoff.postponed_outcome(env.executor.now());
  const std::optional<SendOutcome> outcome = co_await log_in_and_submit(std::move(*request), attempt, stop);
  if (outcome) co_return mail_backoff.finish(admission, *outcome, env.executor.now(), env.random.word());
  mail_backoff.abandon(admission);
  co_return stopped();
}

Task<SendOutcome> Sender::State::call_webhook(Message message, Attempt* attempt) {
  Result<TransferRequest> request = webhook_request(message, options);
  if (!request) co_return outcome_of(request.error());
  if (!options.calls_webhooks) co_return SendOutcome{};
  Result<std::string> certificates = co_await ca_certificates();
  if (!certificates) co_return outcome_of(certificates.error());
  request->ca_certificates = std::move(*certificates);
  for (int redirects = 0; request && redirects <= kRedirectsMax; ++redirects) {
    const UrlParts url = parts_of(request->url);
    const std::optional<runtime::Endpoint> receiver = runtime::Endpoint::parse(url.host + ":" + url.port);
    request->proxy = nullptr;
    if (receiver && options.proxy.applies_to(receiver->host)) {
      const Result<void> allowed = co_await dialer.check_for_proxy(*receiver, Deadline::at(env.executor.now() + kConnectTimeMax));
      if (!allowed) co_return outcome_of(allowed.error());
      request->proxy = &options.proxy;
    }
    TransferSession session;
    const std::optional<TransferResult> result = co_await transfer(*request, &session, attempt);
    if (!result) co_return stopped();
    if (request->proxy != nullptr && result->status == http::kProxyAuthenticationRequired)
      co_return outcome_of(Error(ErrorCode::kUnavailable, http::proxy_rejection(result->status)));
    // Tinyproxy rejects a password with 401, which cannot be told from the receiver's response without TLS.
    const bool may_be_from_proxy = request->proxy != nullptr && url.scheme == "http" && !options.proxy.authorization().empty();
    if (may_be_from_proxy && result->status == 401)
      co_return outcome_of(Error(ErrorCode::kUnavailable, "the receiver or " + http::proxy_rejection(result->status)));
    // The receiver has processed the message, and would process each retry.
    if (attempt->was_processed && result->status >= 400 && result->status < 500)
      co_return SendOutcome{.kind = SendOutcome::Kind::kRejected, .reason = result->reply};
    if (!is_redirect(*result)) co_return webhook_outcome(*result);
    request = make_redirect_request(message, *request, *result);
    attempt->may_have_arrived = attempt->was_processed = request && request->is_get;
  }
  co_return refused_redirect(request ? fmt::format("more than {} redirects", kRedirectsMax) : request.error().message());
}

Sender::Sender(runtime::Environment& env, SenderOptions options) : state_(std::make_unique<State>(env, std::move(options))) {}
Sender::~Sender() = default;

Task<SendOutcome> Sender::send(Message message, runtime::StopToken stop, SendGuard guard) {
  const MonoTime began = state_->env.executor.now();
  State::Attempt attempt{std::move(stop), std::move(guard)};
  const bool is_repeatable_webhook = !message.is_email && !message.skips_on_doubt;
  Task<SendOutcome> sending =
      message.is_email ? state_->send_mail(std::move(message), &attempt) : state_->call_webhook(std::move(message), &attempt);
  SendOutcome outcome = co_await std::move(sending);
  outcome.is_in_doubt = outcome.kind == SendOutcome::Kind::kRetry && attempt.may_have_arrived;
  // The receiver is reachable, and may time out or crash only on this message.
  if (outcome.is_in_doubt && is_repeatable_webhook && !outcome.retry_after) outcome.scope = FailureScope::kMessage;
  outcome.elapsed = state_->env.executor.now() - began;
  co_return outcome;
}

MonoTime Sender::close_idle_connections(MonoTime now) {
  std::vector<MailConnection>& idle = state_->idle_connections;
  std::erase_if(idle, [&](const MailConnection& connection) { return connection.close_at <= now; });
  return idle.empty() ? kFarFuture : idle.front().close_at;
}

}  // namespace weir::alert
