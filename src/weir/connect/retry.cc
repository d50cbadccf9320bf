#include "weir/connect/retry.h"

#include <algorithm>

#include "weir/base/backoff.h"
#include "weir/base/sql_state.h"
#include "weir/postgres/server_error.h"
#include "weir/rpc/jitter.h"
#include "weir/runtime/wait_queue.h"

namespace weir::connect {

bool is_transient(const Error& error) {
  if (!postgres::sqlstate_of(error).empty()) return postgres::is_transient(error);
  if (error.sql_state() != SqlState::kNone) {
    const std::string_view code = code_of(error.sql_state());
    if (code.starts_with("08") || code.starts_with("40") || code.starts_with("53") || code.starts_with("57") || code == "55006")
      return true;
  }
  switch (error.code()) {
    case ErrorCode::kUnavailable:
    case ErrorCode::kUnreachable:
    case ErrorCode::kConnectionClosed:
    case ErrorCode::kConnectionRefused:
    case ErrorCode::kDeadlineExceeded:
    case ErrorCode::kLocked:
    case ErrorCode::kNoSpace:
    case ErrorCode::kDiskError: return true;
    default: return is_retriable(error.code());
  }
}

std::string on_one_line(std::string message) {
  for (size_t end = message.find('\n'); end != std::string::npos; end = message.find('\n')) message.replace(end, 1, "; ");
  return message;
}

Duration Retry::delay_after(int failures, runtime::Random& random) {
  constexpr int kFailuresMax = 16;  // the delay has long reached its maximum
  return std::min(rpc::jittered(Backoff{kDelayMin, kDelayMax}.after(std::min(failures, kFailuresMax)), random), kDelayMax);
}

runtime::Task<bool> Retry::after_failure(Error error, runtime::StopToken stop) {
  if (stop.stop_requested()) co_return false;
  const std::string message = on_one_line(error.message().empty() ? error.describe() : error.message());
  const bool is_repeated = failures_ > 0 && message == status_.last_error;
  status_.last_error = message;
  status_.last_error_ms = env_.clock.wall_ms();
  ++status_.errors;
  if (status_.failing_since_ms == 0) status_.failing_since_ms = status_.last_error_ms;
  if (!is_transient(error)) {
    status_.state = State::kFailed;
    env_.log.error("{} has stopped: {}", subject_, message);
    co_return false;
  }
  status_.state = State::kRetrying;
  if (!is_repeated) env_.log.warning("{} is retrying: {}", subject_, message);
  const Duration delay = delay_after(++failures_, env_.random);
  const Result<void> slept = co_await runtime::sleep_until(env_.executor, env_.executor.now() + delay, stop);
  co_return slept.has_value();
}

void Retry::reset() {
  if (failures_ > 0) env_.log.info("{} has recovered", subject_);
  failures_ = 0;
  status_.failing_since_ms = 0;
}

}  // namespace weir::connect
