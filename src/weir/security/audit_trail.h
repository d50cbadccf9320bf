// The queue of audit entries for the topic __weir_audit. Handlers add entries, and a writer task takes them.
//
// Callers do not wait for the write. The exception is weir.audit.required: a change is then recorded first and applied only after
// flush() succeeds.
//
// Owner: the node.
//
// Shard: runs on the broker shard.
//
// Bounds: kQueuedMax queued entries and kAggregatesMax aggregated ones. Further entries are dropped and counted.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/runtime/wait_queue.h"

namespace weir::security {

struct AuditEntry {
  TimestampMs at = 0;
  std::string principal;  // for example "User:alice"
  std::string address;    // the client's address
  std::string action;     // for example "CreateTopics" or "login"
  std::string resource;   // for example "topic orders"; may be empty
  std::string details;    // for example "retention.ms=60000"; never contains secrets
  std::string outcome;    // empty on success, otherwise the error: "TOPIC_AUTHORIZATION_FAILED"
  uint64_t count = 1;     // occurrences within a minute of `at`
};

class AuditTrail {
 public:
  static constexpr size_t kQueuedMax = 20'000;
  static constexpr size_t kAggregatesMax = 2'000;
  static constexpr int64_t kAggregationWindowMs = 60'000;
  static constexpr size_t kTextMax = 1'000;  // bytes per string; longer than any valid name

  static constexpr Duration kFlushTimeout = std::chrono::seconds(10);  // longer than a leader failover
  static constexpr const char* kIntentOutcome = "asked";               // marks an entry written before its change

  explicit AuditTrail(bool is_enabled, bool is_required = false)
      : is_enabled_(is_enabled), is_required_(is_enabled && is_required) {}

  bool is_enabled() const { return is_enabled_; }
  // Whether every change must be in the log (weir.audit.required).
  bool is_required() const { return is_required_; }
  // Queues an entry without aggregating it.
  void append(AuditEntry entry);
  // Aggregates frequent events, such as logins and denials: equal entries become one record per minute.
  void aggregate(AuditEntry entry);

  // Removes and returns the queued entries and the aggregates whose window has ended, or all aggregates if `is_final`. The result
  // has at most kQueuedMax + kAggregatesMax entries.
  std::vector<AuditEntry> take(TimestampMs now, bool is_final = false);
  // Notified when an entry is queued or a new aggregate begins.
  runtime::WaitQueue& entries_available() { return available_; }
  bool is_empty() const { return queue_.empty() && aggregates_.empty(); }
  uint64_t dropped() const { return dropped_; }

  // Called by the writer when the entries from take() are in the log.
  void mark_flushed();
  // Called when the writer has stopped permanently.
  void close();
  // The number of entries from append() that are not yet in the log.
  uint64_t unflushed() const { return appended_ - flushed_; }
  // True after a flush has timed out or an entry was dropped. flush() then fails immediately until a write succeeds.
  bool is_unwritable() const { return is_unwritable_; }
  // Waits until all entries from earlier append() calls are in the log. Errors: kPolicyViolation, with a message for the client;
  // kCancelled.
  runtime::Task<Result<void>> flush(runtime::Executor& executor, runtime::StopToken stop);

 private:
  using AggregateKey = std::tuple<std::string, std::string, std::string, std::string, std::string>;

  bool is_enabled_;
  bool is_required_;
  bool is_unwritable_ = false;
  bool is_closed_ = false;
  uint64_t appended_ = 0;
  uint64_t taken_ = 0;  // number of entries from append() that take() has returned
  uint64_t flushed_ = 0;
  std::vector<AuditEntry> queue_;
  std::map<AggregateKey, AuditEntry> aggregates_;
  uint64_t dropped_ = 0;
  runtime::WaitQueue available_;
  runtime::WaitQueue flush_waiters_;  // callers of flush()
};

}  // namespace weir::security
