#include "weir/alert/delivery/dispatcher.h"

#include <algorithm>
#include <utility>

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
// How often an e-mail that waits for a mail server is compared with its retry time. A server is configured only at a start.
constexpr Duration kNoServerCheckInterval = 3600s;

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
    : env_(env),
      has_relay_(!options.smtp_url.empty()),
      delivers_to_inbox_(options.delivers_to_inbox),
      sender_(env, std::move(options)) {}
Dispatcher::~Dispatcher() = default;

void Dispatcher::add(AlertDataflow& alert, streams::Job& job, bool requires_relay) {
  Worker& worker = *workers_.emplace_back(std::make_unique<Worker>(env_.executor, alert, job, requires_relay));
  worker.tasks.spawn(&Dispatcher::run, this, &worker);
}

Dispatcher::Worker* Dispatcher::find_worker(const AlertDataflow& alert) const {
  const auto found = std::ranges::find(workers_, &alert, [](const auto& worker) { return &worker->alert; });
  return found == workers_.end() ? nullptr : found->get();
}

TimestampMs Dispatcher::failing_since_ms(const AlertDataflow& alert) const {
  const Worker* const worker = find_worker(alert);
  return worker == nullptr ? 0 : worker->alert.outbox().failing_since() / 1000;
}

bool Dispatcher::lacks_mail_server(const AlertDataflow& alert) const {
  return failing_since_ms(alert) != 0 && find_worker(alert)->waits_for_relay;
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
    if (message.is_email && !self->has_relay_ && (worker->requires_relay || !self->delivers_to_inbox_)) {
      self->wait_for_mail_server(*worker, server, *next);
      continue;
    }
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
  } else {
    outcome = {};  // the inbox is the only receiver
  }
  --worker->in_flight;
  if (streams::has_job_ended(job) || job.replica_status().is_fenced) worker->drain.request_stop();
  // An interrupted attempt is not recorded. If the receiver may have the message, its mark remains for the next run.
  if (!is_wanted)
    worker->queue.postpone(server, self->env_.executor.now());
  else if (outcome.kind != Kind::kRetry || !worker->drain.stop_requested())
    self->record_outcome(*worker, server, std::move(outcome), attempt);
  else if (!outcome.is_in_doubt)
    outbox.set_sending(attempt.ref, false);
  worker->on_changed();
  outbox.ready_signal().notify_all();
}

void Dispatcher::wait_for_mail_server(Worker& worker, const std::string& server, const DeliveryQueue::Attempt& attempt) {
  const SendOutcome outcome = no_mail_server_outcome();
  if (!std::exchange(worker.waits_for_relay, true))
    env_.log.warning("alert {}: its e-mails are pending: {}", worker.alert.name(), outcome.reason);
  if (!worker.alert.outbox().record_attempt(attempt.ref, outcome, env_.clock.wall_ms() * 1000))
    worker.queue.add_delayed(server, attempt, env_.executor.now() + kNoServerCheckInterval);
  worker.on_changed();
}

void Dispatcher::record_outcome(Worker& worker, const std::string& server, SendOutcome outcome,
                                const DeliveryQueue::Attempt& attempt) {
  Outbox& outbox = worker.alert.outbox();
  DeliveryQueue& queue = worker.queue;
  const MonoTime now = env_.executor.now();
  const TimestampUs wall = env_.clock.wall_ms() * 1000;
  const auto warn = [&](std::string_view what) {
    env_.log.warning("alert {}: {} {}: {}", worker.alert.name(), server, what, without_response(outcome.reason));
  };
  if (outcome.is_suspect && attempt.is_decisive) {
    outcome.kind = Kind::kRejected;
    outcome.reason.insert(0, "rejected again, while other messages were accepted: ");
  }
  const bool is_complete = outbox.record_attempt(attempt.ref, outcome, wall);
  if (outcome.kind == Kind::kSent) return queue.mark_accepted(server, attempt);
  if (outcome.scope != FailureScope::kMessage) {
    if (outcome.is_postponed)
      queue.postpone(server, now + *outcome.retry_after);
    else if (queue.mark_unavailable(server, now, outcome.retry_after.value_or(Duration(0)), env_.random.word()))
      warn("is unavailable");
    if (!is_complete) queue.wait_for(server, attempt);
  } else if (is_complete) {
    queue.mark_available(server);
    warn("did not accept a message, which is not retried");
  } else if (queue.mark_refused(server, attempt, outcome.is_suspect, now, env_.random.word())) {
    warn("did not accept a message, which will be retried");
  }
  if (outcome.kind != Kind::kRetry) return;
  size_t expired = 0;
  queue.remove_held_back(server, [&](const DeliveryQueue::Attempt& waiting) {
    return ++expired <= kExpiredMax && outbox.fail_if_expired(waiting.ref, outcome, wall);
  });
}

}  // namespace weir::alert
