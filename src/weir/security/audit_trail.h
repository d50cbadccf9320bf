// The queue of audit entries for the topic __weir_audit. Handlers add entries, and a writer task takes them.
//
// Callers do not wait, except with weir.audit.required: a change is then recorded first, and made only once stored() resolves.
//
// Owner: the node.
//
// Shard: the broker shard.
//
// Bounds: kWaitingMax queued entries and kCountedMax aggregated ones. Further entries are dropped and counted.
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
  std::string who;      // the principal: "User:alice"
  std::string from;     // the client's address
  std::string did;      // the action: "CreateTopics", "login"
  std::string to;       // the resource, if any: "topic orders"
  std::string how;      // details, never secrets: "retention.ms=60000"
  std::string outcome;  // empty on success, otherwise the error: "TOPIC_AUTHORIZATION_FAILED"
  uint64_t times = 1;   // occurrences within a minute of `at`
};

class AuditTrail {
 public:
  static constexpr size_t kWaitingMax = 20'000;
  static constexpr size_t kCountedMax = 2'000;
  static constexpr int64_t kCountedForMs = 60'000;
  static constexpr size_t kTextMax = 1'000;  // bytes per string; longer than any valid name

  static constexpr Duration kStoredWithin = std::chrono::seconds(10);  // longer than a leader failover
  static constexpr const char* kIntentOutcome = "asked";               // marks an entry written before its change

  explicit AuditTrail(bool is_on, bool is_required = false) : is_on_(is_on), is_required_(is_on && is_required) {}

  bool is_on() const { return is_on_; }
  // Whether every change must be in the log (weir.audit.required).
  bool is_required() const { return is_required_; }
  // Queues an entry as a record of its own.
  void note(AuditEntry entry);
  // Aggregates frequent events, such as logins and denials: equal entries become one record per minute.
  void count(AuditEntry entry);

  // Returns the queued entries and the aggregates whose minute has passed, or all aggregates if `is_last`. The result has at most
  // kWaitingMax + kCountedMax entries.
  std::vector<AuditEntry> take(TimestampMs now, bool is_last = false);
  // Notified when an entry is queued or a new aggregate begins.
  runtime::WaitQueue& entries_available() { return available_; }
  bool is_empty() const { return waiting_.empty() && counted_.empty(); }
  uint64_t lost() const { return lost_; }

  // Called by the writer when the entries from take() are in the log.
  void mark_stored();
  // Called when the writer has stopped for good.
  void close();
  // The number of entries from note() that are not yet in the log.
  uint64_t unstored() const { return noted_ - stored_; }
  // True after a wait of kStoredWithin timed out or an entry was dropped. stored() then fails immediately until a write succeeds.
  bool is_stuck() const { return is_stuck_; }
  // Resolves when all entries from earlier note() calls are in the log. Errors: kPolicyViolation, with a message for the client;
  // kCancelled.
  runtime::Task<Result<void>> stored(runtime::Executor& executor, runtime::StopToken stop);

 private:
  using Kind = std::tuple<std::string, std::string, std::string, std::string, std::string>;

  bool is_on_;
  bool is_required_;
  bool is_stuck_ = false;
  bool is_closed_ = false;
  uint64_t noted_ = 0;
  uint64_t taken_ = 0;  // entries from note() only
  uint64_t stored_ = 0;
  std::vector<AuditEntry> waiting_;
  std::map<Kind, AuditEntry> counted_;
  uint64_t lost_ = 0;
  runtime::WaitQueue available_;
  runtime::WaitQueue storing_;  // callers of stored()
};

}  // namespace weir::security
