#include "weir/alert/courier.h"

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

// Messages of one alert under way, to all of its servers.
constexpr size_t kUnderWayMax = 32 * kServerSendsMax;
// Given up at one time because their day is over.
constexpr size_t kGivenUpMax = 1000;

// What is away or slow for one message is so for all others to it. Two webhooks of an alert may be different services behind one
// origin.
std::string server_of(const Message& message) {
  if (message.is_email) return "the mail server";
  const size_t number = message.id.find('-');
  const std::string origin = parts_of(message.to).origin();
  return number == std::string::npos ? origin : fmt::format("{} (notification {})", origin, message.id.substr(number + 1));
}

}  // namespace

// One alert's.
struct Courier::Round {
  Round(runtime::Executor& executor, AlertPart& alert, streams::Job& job) : alert(alert), job(job), tasks(executor) {}

  AlertPart& alert;
  streams::Job& job;
  DeliveryQueue queue;
  size_t under_way = 0;
  runtime::StopSource stop;
  runtime::TaskGroup tasks;
};

Courier::Courier(runtime::Environment& env, SenderOptions options) : env_(env), sender_(env, std::move(options)) {}
Courier::~Courier() = default;

void Courier::add(AlertPart& alert, streams::Job& job) {
  Round& round = *rounds_.emplace_back(std::make_unique<Round>(env_.executor, alert, job));
  round.tasks.spawn(&Courier::go, this, &round);
}

Task<void> Courier::remove(AlertPart& alert) {
  const auto found = std::ranges::find(rounds_, &alert, [](const auto& round) { return &round->alert; });
  WEIR_ASSERT(found != rounds_.end(), alert.name());
  const std::unique_ptr<Round> round = std::move(*found);
  rounds_.erase(found);
  round->stop.request_stop();
  (void)co_await round->tasks.join();
}

Task<void> Courier::go(Courier* self, Round* round) {
  Outbox& outbox = round->alert.outbox();
  runtime::Executor& executor = self->env_.executor;
  while (!round->stop.stop_requested()) {
    while (const auto parcel = outbox.next()) round->queue.add({*parcel});
    const auto next = round->under_way < kUnderWayMax ? round->queue.next(executor.now()) : std::nullopt;
    if (!next) {
      const MonoTime until = round->under_way < kUnderWayMax ? round->queue.next_at() : kFarFuture;
      (void)co_await outbox.news().wait(executor, Deadline::at(until), round->stop.token());
      continue;
    }
    Message message = outbox.message(next->parcel);
    std::string server = server_of(message);
    if (!round->queue.may_go(server, *next, executor.now())) continue;
    ++round->under_way;
    round->tasks.spawn(&Courier::deliver, self, round, std::move(server), std::move(message), *next);
  }
}

Task<void> Courier::deliver(Courier* self, Round* round, std::string server, Message message, DeliveryQueue::Try attempt) {
  const SendOutcome outcome = co_await self->sender_.send(std::move(message), round->stop.token());
  --round->under_way;
  // A send that the end cut short says nothing about the message.
  if (outcome.kind != Kind::kTryAgain || !round->stop.stop_requested()) self->take(*round, server, outcome, attempt);
  round->alert.outbox().news().notify_all();
}

void Courier::take(Round& round, const std::string& server, const SendOutcome& outcome, DeliveryQueue::Try attempt) {
  Outbox& outbox = round.alert.outbox();
  const MonoTime now = env_.executor.now();
  const TimestampUs wall = env_.clock.wall_ms() * 1000;
  const bool is_settled = outbox.tried(attempt.parcel, outcome, wall);
  if (outcome.is_server_away) {
    if (round.queue.away(server, now, outcome.retry_after.value_or(Duration(0)), env_.random.word())) {
      env_.log.warning("alert {}: {} does not take messages: {}", round.alert.name(), server, without_response(outcome.reason));
    }
    if (!is_settled) round.queue.wait_for(server, attempt);
    for (size_t i = 0; i < kGivenUpMax; ++i) {
      const DeliveryQueue::Try* const waiting = round.queue.first_waiting(server);
      if (waiting == nullptr || !outbox.is_over(waiting->parcel, wall)) break;
      outbox.give_up(waiting->parcel, outcome.reason, wall);
      round.queue.drop_first_waiting(server);
    }
  } else {
    round.queue.answered(server);
    ++attempt.failures;
    if (!is_settled) round.queue.add_later(attempt, now + pause_after(attempt.failures, env_.random.word()));
    if (is_settled && outcome.kind != Kind::kSent) {
      env_.log.warning("alert {}: a message to {} is given up: {}", round.alert.name(), server, without_response(outcome.reason));
    }
  }
  round.job.wake();
}

}  // namespace weir::alert
