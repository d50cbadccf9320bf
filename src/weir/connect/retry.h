// The retry policy of all connectors: transient errors are retried for ever, after 1 s at first and 60 s at most.
//
//   Retry retry(env, status);
//   for (;;) {
//     const Result<void> done = co_await attempt();  // calls retry.reset() when it has made progress
//     const bool again = co_await retry.after_failure(done.error(), stop);
//     if (!again) break;
//   }
#pragma once

#include <string>

#include "weir/base/error.h"
#include "weir/connect/status.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task.h"

namespace weir::connect {

// Whether the same call may succeed later without a change to the statement. True for kUnavailable, kUnreachable,
// kConnectionClosed, kConnectionRefused, kDeadlineExceeded, kLocked, kNoSpace, kDiskError, Kafka's retriable errors, and the
// SQLSTATEs 08..., 40..., 53..., 57... and 55006. postgres::is_transient() decides for the errors of a PostgreSQL server. A
// connector returns kUnavailable for whatever else should be retried.
bool is_transient(const Error& error);

// The status has one line, but a server's detail and hint have their own.
std::string on_one_line(std::string message);

class Retry {
 public:
  static constexpr Duration kDelayMin = 1s;
  static constexpr Duration kDelayMax = 60s;

  static Duration delay_after(int failures, runtime::Random& random);

  // `subject` is for the log: source "shop". `env` and `status` outlive this object.
  Retry(runtime::Environment& env, Status& status, std::string subject)
      : env_(env), status_(status), subject_(std::move(subject)) {}

  // Records `error` in the status and the log. For a transient error it sets kRetrying, waits, and returns true. For a permanent
  // one it sets kFailed and returns false. After a stop request it returns false and records nothing.
  runtime::Task<bool> after_failure(Error error, runtime::StopToken stop);
  // Restores the shortest delay, and ends the period of failures. The caller sets the state.
  void reset();

 private:
  runtime::Environment& env_;
  Status& status_;
  std::string subject_;
  int failures_ = 0;
};

}  // namespace weir::connect
