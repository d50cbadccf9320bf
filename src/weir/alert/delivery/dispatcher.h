// Delivers the messages of alerts and records the outcome of each attempt in the alert's outbox.
//
// Owner: the engine. Call remove() for every alert before destroying it.
//
// Shard: runs on the engine's shard, like the jobs.
//
// Invariants:
// - An attempt begins only after a durable epoch has marked its message, and proceeds only while this process owns the job. The
//   outcomes of earlier attempts are in that epoch, so a crash leaves at most kServerSendsMax messages per server in doubt.
// - A failure is retried with exponential backoff for its retry time, unless it is a permanent rejection or the message is blamed
//   (streams/sink/delivery_rule.h).
#pragma once

#include <memory>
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
  // With `requires_relay`, the inbox does not count as the delivery of an e-mail, even if the operator has chosen it.
  void add(AlertDataflow& alert, streams::Job& job, bool requires_relay = false);
  // Begins no further attempts for the alert. Call it for all alerts of a job before remove(), so that their waits overlap.
  void drain(const AlertDataflow& alert);
  // The wall clock time since which a pending message of the alert has been failing, or 0.
  TimestampMs failing_since_ms(const AlertDataflow& alert) const;
  // Whether e-mails of the alert are pending because this process has no mail server.
  bool lacks_mail_server(const AlertDataflow& alert) const;
  // Stops delivery, waits for the attempts in flight, and makes their outcomes durable. Call it before the job stops. Unsent
  // messages stay in the alert's outbox.
  runtime::Task<void> remove(AlertDataflow& alert);

 private:
  struct Worker;
  static runtime::Task<void> run(Dispatcher* self, Worker* worker);
  static runtime::Task<void> deliver(Dispatcher* self, Worker* worker, std::string server, Message message,
                                     DeliveryQueue::Attempt attempt);
  Worker* find_worker(const AlertDataflow& alert) const;
  void wait_for_mail_server(Worker& worker, const std::string& server, const DeliveryQueue::Attempt& attempt);
  void record_outcome(Worker& worker, const std::string& server, SendOutcome outcome, const DeliveryQueue::Attempt& attempt);

  runtime::Environment& env_;
  const bool has_relay_;
  const bool delivers_to_inbox_;
  Sender sender_;
  std::vector<std::unique_ptr<Worker>> workers_;
};

}  // namespace weir::alert
