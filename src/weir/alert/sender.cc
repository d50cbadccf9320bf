#include "weir/alert/sender.h"

#include <algorithm>

#include <curl/curl.h>
#include <fmt/core.h>

#include "weir/alert/mail.h"
#include "weir/alert/transfer.h"
#include "weir/alert/webhook.h"
#include "weir/runtime/semaphore.h"

namespace weir::alert {
namespace {

using runtime::Task;

constexpr uint64_t kPasswordBytesMax = 4096;
// The interval between polls of an idle transfer.
constexpr Duration kPollIntervalMin = 1ms;
constexpr Duration kPollIntervalMax = 32ms;

SendOutcome stopped() {
  return {.kind = SendOutcome::Kind::kRetry, .reason = "the process is shutting down", .is_server_unavailable = true};
}

SendOutcome outcome_of(const Error& error) {
  const bool is_message = error.code() == ErrorCode::kInvalidArgument;
  return {.kind = is_message ? SendOutcome::Kind::kRejected : SendOutcome::Kind::kRetry,
          .reason = error.message(),
          .is_server_unavailable = !is_message};
}

}  // namespace

struct Sender::State {
  State(runtime::Environment& env, SenderOptions given) : env(env), options(std::move(given)) {
    curl_global_init(CURL_GLOBAL_DEFAULT);
  }
  ~State() { curl_global_cleanup(); }

  Task<SendOutcome> send_mail(Message message, runtime::StopToken stop);
  Task<SendOutcome> call_webhook(Message message, runtime::StopToken stop);
  Task<Result<std::string>> password();
  Task<Result<TransferResult>> transfer(TransferRequest request, runtime::StopToken stop);

  runtime::Environment& env;
  SenderOptions options;
  runtime::Semaphore mail_permits{kMailsMax};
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

// libcurl runs on the offload pool in short, non-blocking steps, because the broker uses the same pool for fsync.
Task<Result<TransferResult>> Sender::State::transfer(TransferRequest request, runtime::StopToken stop) {
  auto owned = std::make_unique<Transfer>(std::move(request), options.outbound);
  Transfer* const running = owned.get();
  Transfer::Progress progress = Transfer::Progress::kProgressed;
  for (Duration pause = kPollIntervalMin; progress != Transfer::Progress::kDone;) {
    if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
    progress = co_await env.offload.run(env.executor, [running] { return running->advance(); });
    if (progress == Transfer::Progress::kDone) break;
    pause = progress == Transfer::Progress::kProgressed ? kPollIntervalMin : std::min(2 * pause, kPollIntervalMax);
    const Result<void> slept = co_await runtime::sleep_until(env.executor, env.executor.now() + pause, stop);
    if (!slept) co_return fail(ErrorCode::kCancelled);
  }
  co_return owned->result();
}

Task<SendOutcome> Sender::State::send_mail(Message message, runtime::StopToken stop) {
  if (options.smtp_url.empty()) co_return SendOutcome{};
  const Result<void> permitted = co_await mail_permits.acquire(env.executor, 1, Deadline::never(), stop);
  if (!permitted) co_return stopped();
  const runtime::HeldPermit held(mail_permits);
  Result<std::string> secret = co_await password();
  if (!secret) co_return outcome_of(secret.error());
  const Result<TransferRequest> request = mail_request(message, options, std::move(*secret), env.clock.wall_ms() * 1000);
  if (!request) co_return outcome_of(request.error());
  const Result<TransferResult> result = co_await transfer(*request, stop);
  co_return result ? mail_outcome(*result) : stopped();
}

Task<SendOutcome> Sender::State::call_webhook(Message message, runtime::StopToken stop) {
  Result<TransferRequest> request = webhook_request(message, options);
  for (int redirects = 0; request && redirects <= kRedirectsMax; ++redirects) {
    const Result<TransferResult> result = co_await transfer(*request, stop);
    if (!result) co_return stopped();
    if (!is_redirect(*result)) co_return webhook_outcome(*result);
    request = make_redirect_request(message, *request, *result);
  }
  if (!request) co_return outcome_of(request.error());
  co_return SendOutcome{.kind = SendOutcome::Kind::kRejected, .reason = fmt::format("more than {} redirects", kRedirectsMax)};
}

Sender::Sender(runtime::Environment& env, SenderOptions options) : state_(std::make_unique<State>(env, std::move(options))) {}
Sender::~Sender() = default;

Task<SendOutcome> Sender::send(Message message, runtime::StopToken stop) {
  const MonoTime began = state_->env.executor.now();
  Task<SendOutcome> sending =
      message.is_email ? state_->send_mail(std::move(message), stop) : state_->call_webhook(std::move(message), stop);
  SendOutcome outcome = co_await std::move(sending);
  outcome.elapsed = state_->env.executor.now() - began;
  co_return outcome;
}

}  // namespace weir::alert
