// Carries the messages of alerts out of the process, and tells the alerts what became of them.
//
// Owner    engine. Shard    the engine's, which is that of the jobs.
// Holds    - a message leaves only when the epoch that made it is on disk
//          - what fails is tried again with growing pauses, for a day; what is refused for good is told at once
//          - remove() every alert before this is destroyed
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

  // From now on its messages go out. `job` carries the alert, and is woken when something is to be stored.
  void add(AlertDataflow& alert, streams::Job& job);
  // Nothing of it is under way after this; what was not sent stays in its outbox.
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
