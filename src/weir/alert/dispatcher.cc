#include "weir/alert/dispatcher.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/alert/redaction.h"
#include "weir/alert/transfer.h"
#include "weir/base/assert.h"
#include "weir/runtime/task_group.h"
#include "weir/streams/job/job.h"

namespace weir::alert {
namespace {

using runtime::Task;
using Kind = SendOutcome::Kind;

// The maximum number of messages in flight per alert, over all servers.
constexpr size_t kInFlightMax = 32 * kServerSendsMax;
// The maximum number of waiting messages that are expired after one failed attempt.
constexpr size_t kExpiredMax = 1000;

// The name under which a server's availability and concurrency are tracked. Two webhooks of an alert may be different services
// behind one origin, so they are tracked separately.
std::string server_of(const Message& message) {
  if (message.is_email) return "the mail server";
  const size_t number = message.id.find('-');
  const std::string origin = parts_of(message.to).origin();
  return number == std::string::npos ? origin : fmt::format("{} (notification {})", origin, message.id.substr(number + 1));
}

}  // namespace

// The delivery state of one alert.
struct Dispatcher::Worker {
  Worker(runtime::Executor& executor, AlertDataflow& alert, streams::Job& job) : alert(alert), job(job), tasks(executor) {}

  AlertDataflow& alert;
  streams::Job& job;
  DeliveryQueue queue;
  size_t in_flight = 0;
  runtime::StopSource stop;
  runtime::TaskGroup tasks;
};

Dispatcher::Dispatcher(runtime::Environment& env, SenderOptions options) : env_(env), sender_(env, std::move(options)) {}
Dispatcher::~Dispatcher() = default;

void Dispatcher::add(AlertDataflow& alert, streams::Job& job) {
  Worker& worker = *workers_.emplace_back(std::make_unique<Worker>(env_.executor, alert, job));
  worker.tasks.spawn(&Dispatcher::run, this, &worker);
}

Task<void> Dispatcher::remove(AlertDataflow& alert) {
  const auto found = std::ranges::find(workers_, &alert, [](const auto& worker) { return &worker->alert; });
  WEIR_ASSERT(found != workers_.end(), alert.name());
  const std::unique_ptr<Worker> worker = std::move(*found);
  workers_.erase(found);
  worker->stop.request_stop();
  (void)co_await worker->tasks.join();
}

Task<void> Dispatcher::run(Dispatcher* self, Worker* worker) {
  Outbox& outbox = worker->alert.outbox();
  runtime::Executor& executor = self->env_.executor;
  while (!worker->stop.stop_requested()) {
    while (const auto ref = outbox.next()) worker->queue.add({*ref});
    const auto next = worker->in_flight < kInFlightMax ? worker->queue.next(executor.now()) : std::nullopt;
    if (!next) {
      const MonoTime until = worker->in_flight < kInFlightMax ? worker->queue.next_at() : kFarFuture;
      (void)co_await outbox.ready_signal().wait(executor, Deadline::at(until), worker->stop.token());
      continue;
    }
    Message message = outbox.message(next->ref);
    std::string server = server_of(message);
    if (!worker->queue.try_start(server, *next, executor.now())) continue;
    ++worker->in_flight;
    worker->tasks.spawn(&Dispatcher::deliver, self, worker, std::move(server), std::move(message), *next);
  }
}

Task<void> Dispatcher::deliver(Dispatcher* self, Worker* worker, std::string server, Message message,
                               DeliveryQueue::Attempt attempt) {
  const SendOutcome outcome = co_await self->sender_.send(std::move(message), worker->stop.token());
  --worker->in_flight;
  // An attempt that was interrupted by shutdown is not recorded.
  if (outcome.kind != Kind::kRetry || !worker->stop.stop_requested()) self->record_outcome(*worker, server, outcome, attempt);
  worker->alert.outbox().ready_signal().notify_all();
}

void Dispatcher::record_outcome(Worker& worker, const std::string& server, const SendOutcome& outcome,
                                DeliveryQueue::Attempt attempt) {
  Outbox& outbox = worker.alert.outbox();
  const MonoTime now = env_.executor.now();
  const TimestampUs wall = env_.clock.wall_ms() * 1000;
  const bool is_complete = outbox.record_attempt(attempt.ref, outcome, wall);
  if (outcome.is_server_unavailable) {
    if (worker.queue.mark_unavailable(server, now, outcome.retry_after.value_or(Duration(0)), env_.random.word())) {
      env_.log.warning("alert {}: {} is unavailable: {}", worker.alert.name(), server, without_response(outcome.reason));
    }
    if (!is_complete) worker.queue.wait_for(server, attempt);
    for (size_t i = 0; i < kExpiredMax; ++i) {
      const DeliveryQueue::Attempt* const waiting = worker.queue.first_waiting(server);
      if (waiting == nullptr || !outbox.is_expired(waiting->ref, wall)) break;
      outbox.fail_expired(waiting->ref, outcome.reason, wall);
      worker.queue.drop_first_waiting(server);
    }
  } else {
    worker.queue.mark_available(server);
    ++attempt.failures;
    if (!is_complete) worker.queue.add_delayed(attempt, now + retry_backoff(attempt.failures, env_.random.word()));
    if (is_complete && outcome.kind != Kind::kSent) {
      env_.log.warning("alert {}: delivery to {} failed permanently: {}", worker.alert.name(), server,
                       without_response(outcome.reason));
    }
  }
  worker.job.wake();
}

}  // namespace weir::alert
