// Delivers the messages of alerts and records the outcome of each attempt in the alert's outbox.
//
// Owner: the engine. Call remove() for every alert before destroying it.
//
// Shard: runs on the engine's shard, like the jobs.
//
// Invariants:
// - An attempt begins only after a durable epoch has marked its message, and proceeds only while this process owns the job. The
//   outcomes of earlier attempts are in that epoch, so a crash leaves at most kServerSendsMax messages per server in doubt.
// - A temporary failure is retried with exponential backoff for its retry time. A permanent rejection is recorded immediately.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "weir/alert/alert_dataflow.h"
#include "weir/alert/delivery/delivery_queue.h"
#include "weir/alert/delivery/sender.h"
#include "weir/runtime/environment.h"

namespace weir::streams {
class Job;
}

namespace weir::alert {

class Dispatcher {
 public:
  Dispatcher(runtime::Environment& env, SenderOptions options);
  ~Dispatcher();

  // Starts delivering the alert's messages. `job` runs the alert and is woken when there is an outcome to store.
  // With `requires_relay`, e-mails stay pending if there is no SMTP server, instead of counting as sent.
  void add(AlertDataflow& alert, streams::Job& job, bool requires_relay = false);
  // Begins no further attempts for the alert. Call it for all alerts of a job before remove(), so that their waits overlap.
  void drain(const AlertDataflow& alert);
  // Why the alert's e-mails cannot be sent from this process, if any are waiting.
  std::optional<Error> transient_error(const AlertDataflow& alert) const;
  // Stops delivery, waits for the attempts in flight, and makes their outcomes durable. Call it before the job stops. Unsent
  // messages stay in the alert's outbox.
  runtime::Task<void> remove(AlertDataflow& alert);

 private:
  struct Worker;
  static runtime::Task<void> run(Dispatcher* self, Worker* worker);
  static runtime::Task<void> deliver(Dispatcher* self, Worker* worker, std::string server, Message message,
                                     DeliveryQueue::Attempt attempt);
  Worker* find_worker(const AlertDataflow& alert) const;
  void record_outcome(Worker& worker, const std::string& server, const SendOutcome& outcome, DeliveryQueue::Attempt attempt);

  runtime::Environment& env_;
  const bool has_relay_;
  Sender sender_;
  std::vector<std::unique_ptr<Worker>> workers_;
};

}  // namespace weir::alert
