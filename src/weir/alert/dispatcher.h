// Delivers the messages of alerts and records the outcome of each attempt in the alert's outbox.
//
// Owner: the engine. Call remove() for every alert before destroying it.
//
// Shard: runs on the engine's shard, like the jobs.
//
// Invariants:
// - A message is sent only after the epoch that created it is durable.
// - A temporary failure is retried with exponential backoff for one day. A permanent rejection is recorded immediately.
#pragma once

#include <memory>
#include <vector>

#include "weir/alert/alert_dataflow.h"
#include "weir/alert/delivery_queue.h"
#include "weir/alert/sender.h"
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
  void add(AlertDataflow& alert, streams::Job& job);
  // Stops delivery and waits for the attempts in flight. Unsent messages stay in the alert's outbox.
  runtime::Task<void> remove(AlertDataflow& alert);

 private:
  struct Worker;
  static runtime::Task<void> run(Dispatcher* self, Worker* worker);
  static runtime::Task<void> deliver(Dispatcher* self, Worker* worker, std::string server, Message message,
                                     DeliveryQueue::Attempt attempt);
  void record_outcome(Worker& worker, const std::string& server, const SendOutcome& outcome, DeliveryQueue::Attempt attempt);

  runtime::Environment& env_;
  Sender sender_;
  std::vector<std::unique_ptr<Worker>> workers_;
};

}  // namespace weir::alert
