// Messages of one alert on their way out: what epochs that are on disk owe to somebody, and what became of it.
//
// Owner    AlertPart. Shard    the job's.
// Holds    - a message is given out only when the epoch that made it is durable, and once until the next start
//          - it is owed until it was sent or given up: its firing stays in the store's table, which the epoch log keeps
#pragma once

#include <deque>
#include <optional>

#include "weir/alert/definition.h"
#include "weir/alert/firing_store.h"
#include "weir/alert/sender.h"
#include "weir/runtime/wait_queue.h"

namespace weir::alert {

// Message `number` is sent, or lost for the reason `failure`. `now`: wall clock.
void settle_message(FiringRecord& record, size_t number, const std::optional<std::string>& failure, TimestampUs now);

class Outbox {
 public:
  // What could not be sent for that long is given up.
  static constexpr int64_t kRetryTimeMaxUs = int64_t{24} * 3600 * 1'000'000;

  // Both outlive it.
  Outbox(const Definition& definition, FiringStore& firings) : definition_(definition), firings_(firings) {}

  // `key` has messages since `epoch`.
  void add(const FiringKey& key, uint64_t epoch) { uncommitted_.push_back({epoch, key}); }
  bool waits_for_disk() const { return !uncommitted_.empty(); }
  void durable(uint64_t epoch);
  void restored();

  struct MessageRef {
    FiringKey firing;
    size_t message = 0;
  };
  // The next one to send, the oldest first.
  std::optional<MessageRef> next();
  // Resolves when there may be a next one.
  runtime::WaitQueue& ready_signal() { return ready_signal_; }
  // With the headers that the definition now has for its URL, so that a corrected key counts at once; else with those it had.
  Message message(const MessageRef& ref) const;
  // The same of a record.
  Message message(const FiringRecord& record, size_t number) const;

  // True when it was tried for too long.
  bool is_expired(const MessageRef& ref, TimestampUs now) const;
  // True when the parcel is settled; else it must be tried again. `now`: wall clock.
  bool record_attempt(const MessageRef& ref, const SendOutcome& outcome, TimestampUs now);
  // It is over, and is not tried again: `reason` is why its server is unavailable.
  void give_up(const MessageRef& ref, const std::string& reason, TimestampUs now);
  // True after a change that no epoch has seen.
  bool has_changed() const { return has_changed_; }
  void stored() { has_changed_ = false; }

 private:
  struct Uncommitted {
    uint64_t epoch;
    FiringKey key;
  };
  void release(const FiringKey& key);
  FiringRecord open_record(const MessageRef& ref) const;

  const Definition& definition_;
  FiringStore& firings_;
  std::deque<Uncommitted> uncommitted_;  // of epochs that a crash may take back
  std::deque<MessageRef> ready_;
  runtime::WaitQueue ready_signal_;
  bool has_changed_ = false;
};

}  // namespace weir::alert
