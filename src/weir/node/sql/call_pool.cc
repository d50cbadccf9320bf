#include "weir/node/sql/call_pool.h"

#include "weir/runtime/close_timer.h"
#include "weir/runtime/wait_queue.h"

namespace weir::node {

Error sql_process_lost() {
  return Error(ErrorCode::kUnavailable,
               "the SQL process exited before the request completed; a statement that changes something may have been applied")
      .with(SqlState::kCrashShutdown);
}

Task<Result<std::unique_ptr<runtime::Stream>>> CallPool::acquire() {
  // A burst of requests can open streams faster than the other process accepts them.
  constexpr int kRetriesMax = 25;
  constexpr Duration kRetryDelay = 20ms;
  if (idle_.empty()) {
    Result<std::unique_ptr<runtime::Stream>> opened = co_await link_.connect();
    for (int retries = 0; !opened && opened.error().code() == ErrorCode::kUnavailable && retries < kRetriesMax; ++retries) {
      (void)co_await runtime::sleep_until(executor_, executor_.now() + kRetryDelay);
      opened = co_await link_.connect();
    }
    if (!opened && opened.error().code() != ErrorCode::kUnavailable) co_return fail(sql_process_lost());
    co_return opened;
  }
  std::unique_ptr<runtime::Stream> stream = std::move(idle_.back());
  idle_.pop_back();
  co_return stream;
}

void CallPool::release(std::unique_ptr<runtime::Stream> stream) {
  if (idle_.size() < kIdleStreamsMax) idle_.push_back(std::move(stream));
}

Task<Result<std::string>> CallPool::exchange(Bytes request, Deadline deadline, runtime::StopToken stop) {
  WEIR_CO_TRY(std::unique_ptr<runtime::Stream> stream, co_await acquire());
  runtime::CloseTimer timeout(*stream);
  if (deadline.when != kFarFuture) executor_.arm(timeout, deadline.when);
  const CloseOnStop closer(*stream, stop);
  const Result<void> sent = co_await send_frame(stream.get(), request);
  Result<std::string> response = fail(ErrorCode::kConnectionClosed);
  if (sent) response = co_await receive_frame(stream.get());
  timeout.disarm();
  if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled, "the request was canceled");
  if (timeout.has_fired) co_return fail(ErrorCode::kDeadlineExceeded, "the SQL process is not responding");
  if (!response) co_return fail(sql_process_lost());
  release(std::move(stream));
  co_return response;
}

}  // namespace weir::node
