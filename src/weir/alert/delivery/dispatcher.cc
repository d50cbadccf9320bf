#include "weir/alert/delivery/dispatcher.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/alert/delivery/transfer.h"
#include "weir/alert/firing/redaction.h"
#include "weir/base/assert.h"
#include "weir/runtime/task_group.h"
#include "weir/streams/job/durable_epoch.h"
#include "weir/streams/job/job.h"
#include "weir/streams/job/time_slice.h"

namespace weir::alert {
namespace {

using Kind = SendOutcome::Kind;

// The maximum number of messages in flight per alert, over all servers.
constexpr size_t kInFlightMax = 32 * kServerSendsMax;
// The maximum number of waiting messages that are expired after one failed attempt.
constexpr size_t kExpiredMax = 1000;
// How long a stop waits for the responses to messages that have been transmitted, and then for storing their outcomes.
constexpr Duration kDrainTimeMax = 10s;
constexpr Duration kOutcomeStoreTimeMax = 3s;
constexpr std::string_view kNoRelay = "the job runs on a node without a mail relay; set weir.smtp.url on every node";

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
  Worker(runtime::Executor& executor, AlertDataflow& alert, streams::Job& job, bool requires_relay)
      : alert(alert), job(job), requires_relay(requires_relay), first_epoch(streams::next_epoch_of(job)), tasks(executor) {}

  // Call it after each change of the outbox.
  void on_changed() {
    changed_epoch = streams::next_epoch_of(job);
    job.wake();
  }

  AlertDataflow& alert;
  streams::Job& job;
  const bool requires_relay;
  const uint64_t first_epoch;
  uint64_t changed_epoch = 0;  // includes the latest change of the outbox
  bool waits_for_relay = false;
  DeliveryQueue queue;
  size_t in_flight = 0;
  MonoTime drain_end = kFarFuture;
  runtime::StopSource drain;  // no attempt begins
  runtime::StopSource stop;   // the attempts in flight are abandoned
  runtime::TaskGroup tasks;
};

Dispatcher::Dispatcher(runtime::Environment& env, SenderOptions options)
    : env_(env), has_relay_(!options.smtp_url.empty()), sender_(env, std::move(options)) {}
Dispatcher::~Dispatcher() = default;

void Dispatcher::add(AlertDataflow& alert, streams::Job& job, bool requires_relay) {
  Worker& worker = *workers_.emplace_back(std::make_unique<Worker>(env_.executor, alert, job, requires_relay));
  worker.tasks.spawn(&Dispatcher::run, this, &worker);
}

Dispatcher::Worker* Dispatcher::find_worker(const AlertDataflow& alert) const {
  const auto found = std::ranges::find(workers_, &alert, [](const auto& worker) { return &worker->alert; });
  return found == workers_.end() ? nullptr : found->get();
}

std::optional<Error> Dispatcher::transient_error(const AlertDataflow& alert) const {
  const Worker* const worker = has_relay_ || alert.unsent() == 0 ? nullptr : find_worker(alert);
  if (worker == nullptr || !worker->waits_for_relay) return std::nullopt;
  return Error(ErrorCode::kUnavailable, fmt::format("its e-mails are pending: {}", kNoRelay));
}

void Dispatcher::drain(const AlertDataflow& alert) {
  Worker* const worker = find_worker(alert);
  if (worker == nullptr) return;
  worker->drain_end = std::min(worker->drain_end, env_.executor.now() + kDrainTimeMax);
  worker->drain.request_stop();
}

Task<void> Dispatcher::remove(AlertDataflow& alert) {
  Worker* const worker = find_worker(alert);
  WEIR_ASSERT(worker != nullptr, alert.name());
  drain(alert);
  // A job that has ended could not store the outcomes.
  if (!streams::has_job_ended(worker->job) && !co_await worker->tasks.join(Deadline::at(worker->drain_end)))
    env_.log.warning("alert {}: stopping without the response to {} of its messages", alert.name(), worker->in_flight);
  worker->stop.request_stop();
  (void)co_await worker->tasks.join();
  sender_.close_idle_connections(kFarFuture);  // no other worker may be waiting to close them
  // A job that is still waiting for its inputs has stored no mark.
  if (streams::next_epoch_of(worker->job) > worker->first_epoch) {
    const Deadline deadline = Deadline::at(env_.executor.now() + kOutcomeStoreTimeMax);
    (void)co_await streams::make_epoch_durable(&env_.executor, &worker->job, worker->changed_epoch, deadline, {});
  }
  std::erase_if(workers_, [&](const auto& one) { return one.get() == worker; });
}

Task<void> Dispatcher::run(Dispatcher* self, Worker* worker) {
  Outbox& outbox = worker->alert.outbox();
  runtime::Executor& executor = self->env_.executor;
  streams::TimeSlice slice(self->env_);
  while (!worker->drain.stop_requested()) {
    if (slice.is_expired()) {
      co_await slice.yield_turn();
      continue;
    }
    if (const auto ref = outbox.next()) {
      if (outbox.resolve_doubt(*ref, self->env_.clock.wall_ms() * 1000))
        worker->queue.add({*ref});
      else
        worker->on_changed();
      continue;
    }
    const auto next = worker->in_flight < kInFlightMax ? worker->queue.next(executor.now()) : std::nullopt;
    if (!next) {
      const MonoTime until = std::min(worker->in_flight < kInFlightMax ? worker->queue.next_at() : kFarFuture,
                                      self->sender_.close_idle_connections(executor.now()));
      (void)co_await outbox.ready_signal().wait(executor, Deadline::at(until), worker->drain.token());
      slice.restart();
      continue;
    }
    if (!outbox.is_wanted(next->ref)) continue;
    Message message = outbox.message(next->ref);
    std::string server = server_of(message);
    if (!worker->queue.try_start(server, *next, executor.now())) continue;
    ++worker->in_flight;
    worker->tasks.spawn(&Dispatcher::deliver, self, worker, std::move(server), std::move(message), *next);
  }
}

Task<void> Dispatcher::deliver(Dispatcher* self, Worker* worker, std::string server, Message message,
                               DeliveryQueue::Attempt attempt) {
  Outbox& outbox = worker->alert.outbox();
  streams::Job& job = worker->job;
  SendOutcome outcome{.kind = Kind::kRetry, .scope = FailureScope::kServer};
  bool is_wanted = outbox.is_wanted(attempt.ref);
  if (is_wanted && (!message.is_email || self->has_relay_)) {
    outbox.set_sending(attempt.ref, true);
    const runtime::StopToken drain = worker->drain.token();
    const auto marked =
        co_await streams::make_epoch_durable(&self->env_.executor, &job, streams::next_epoch_of(job), Deadline::never(), drain);
    is_wanted = outbox.is_wanted(attempt.ref);
    if (!is_wanted) outbox.set_sending(attempt.ref, false);
    if (marked && is_wanted) outcome = co_await self->sender_.send(std::move(message), worker->stop.token(), {&job, drain});
  } else if (is_wanted && worker->requires_relay) {
    outcome.reason = kNoRelay;
    outcome.retry_time = kMailRetryTime;
    worker->waits_for_relay = true;
  } else {
    outcome = {};  // the inbox is the only receiver
  }
  --worker->in_flight;
  if (streams::has_job_ended(job) || job.replica_status().is_fenced) worker->drain.request_stop();
  // An interrupted attempt is not recorded. If the receiver may have the message, its mark remains for the next run.
  if (!is_wanted)
    worker->queue.postpone(server, self->env_.executor.now());
  else if (outcome.kind != Kind::kRetry || !worker->drain.stop_requested())
    self->record_outcome(*worker, server, outcome, attempt);
  else if (!outcome.is_in_doubt)
    outbox.set_sending(attempt.ref, false);
  worker->on_changed();
  outbox.ready_signal().notify_all();
}

void Dispatcher::record_outcome(Worker& worker, const std::string& server, const SendOutcome& outcome,
                                DeliveryQueue::Attempt attempt) {
  Outbox& outbox = worker.alert.outbox();
  const MonoTime now = env_.executor.now();
  const TimestampUs wall = env_.clock.wall_ms() * 1000;
  const bool is_complete = outbox.record_attempt(attempt.ref, outcome, wall);
  if (outcome.scope != FailureScope::kMessage) {
    if (outcome.is_postponed) {
      worker.queue.postpone(server, now + *outcome.retry_after);
    } else if (worker.queue.mark_unavailable(server, now, outcome.retry_after.value_or(Duration(0)), env_.random.word())) {
      env_.log.warning("alert {}: {} is unavailable: {}", worker.alert.name(), server, without_response(outcome.reason));
    }
    if (!is_complete) worker.queue.wait_for(server, attempt);
    for (size_t i = 0; i < kExpiredMax; ++i) {
      const DeliveryQueue::Attempt* const waiting = worker.queue.first_waiting(server);
      if (waiting == nullptr || !outbox.is_expired(waiting->ref, outcome, wall)) break;
      outbox.fail_expired(waiting->ref, outcome, wall);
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
}

}  // namespace weir::alert
