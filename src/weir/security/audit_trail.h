// What is kept of who did what, on its way to the topic __weir_audit: handlers leave entries here, a writer takes them.
//
// Owner    node. Shard    the broker's.
// Bounds   kWaitingMax entries wait, kCountedMax kinds are counted at a time; what is more is lost and counted. Nobody waits, but
//          where no change may be missing in the log (weir.audit.required): there a change is noted before it is made, and made
//          once stored() says that the log has it.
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
  std::string who;      // "User:alice"
  std::string from;     // the address
  std::string did;      // "CreateTopics", "login"
  std::string to;       // "topic orders"; empty where it has no object
  std::string how;      // "retention.ms=60000": never a secret
  std::string outcome;  // empty: done; else why not, "TOPIC_AUTHORIZATION_FAILED"
  uint64_t times = 1;   // within a minute of `at`
};

class AuditTrail {
 public:
  static constexpr size_t kWaitingMax = 20'000;
  static constexpr size_t kCountedMax = 2'000;
  static constexpr int64_t kCountedForMs = 60'000;
  static constexpr size_t kTextMax = 1'000;  // bytes of each text: names are shorter, and a request may be full of others

  static constexpr Duration kStoredWithin = std::chrono::seconds(10);  // else changes are refused; a new leader takes less
  static constexpr const char* kIntentOutcome = "asked";               // the outcome of what is noted before it is done

  explicit AuditTrail(bool is_on, bool is_required = false) : is_on_(is_on), is_required_(is_on && is_required) {}

  bool is_on() const { return is_on_; }
  // No change may be missing in the log.
  bool is_required() const { return is_required_; }
  // A record of its own.
  void note(AuditEntry entry);
  // What may come often (logins, refusals): one record a minute for all that are alike.
  void count(AuditEntry entry);

  // What waits, and what was counted long enough, or all of it. At most kWaitingMax + kCountedMax.
  std::vector<AuditEntry> take(TimestampMs now, bool is_last = false);
  // Woken when there is something to take, or when counting begins.
  runtime::WaitQueue& entries_available() { return available_; }
  bool is_empty() const { return waiting_.empty() && counted_.empty(); }
  uint64_t lost() const { return lost_; }

  // By whoever takes: the log has what take() gave.
  void mark_stored();
  // Nobody takes any more.
  void close();
  // How many were noted and are not in the log yet.
  uint64_t unstored() const { return noted_ - stored_; }
  // The log took nothing for kStoredWithin, or an entry was lost: until it has taken something, stored() fails at once.
  bool is_stuck() const { return is_stuck_; }
  // Resolves when the log has all that was noted before the call. Errors: kPolicyViolation, a sentence for whoever wants to
  // change something; kCancelled.
  runtime::Task<Result<void>> stored(runtime::Executor& executor, runtime::StopToken stop);

 private:
  using Kind = std::tuple<std::string, std::string, std::string, std::string, std::string>;

  bool is_on_;
  bool is_required_;
  bool is_stuck_ = false;
  bool is_closed_ = false;
  uint64_t noted_ = 0;
  uint64_t taken_ = 0;  // of those that were noted
  uint64_t stored_ = 0;
  std::vector<AuditEntry> waiting_;
  std::map<Kind, AuditEntry> counted_;
  uint64_t lost_ = 0;
  runtime::WaitQueue available_;
  runtime::WaitQueue storing_;  // who waits for stored()
};

}  // namespace weir::security
