// Runs a session's calls to the engine, subject to cancellation and the statement timeout.
//
// Owner: Session, which calls begin() for each statement and join() before destroying this object.
#pragma once

#include <memory>
#include <utility>

#include "weir/pgwire/backend.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/event.h"
#include "weir/runtime/task_group.h"

namespace weir::pgwire {

class EngineCalls {
 public:
  EngineCalls(runtime::Executor& executor, std::unique_ptr<Backend> backend)
      : executor_(executor), backend_(std::move(backend)), tasks_(executor) {}

  Backend& backend() { return *backend_; }
  // Starts a statement. `limit` is the statement timeout.
  void begin(Duration limit);
  // Returns a token that is stopped when the current statement is cancelled or times out.
  runtime::StopToken token() const { return cancelled_.token(); }
  Deadline deadline() const { return deadline_; }
  void cancel() { cancelled_.request_stop(); }
  // Cancels the current statement and all later ones.
  void cancel_all();
  // Errors: kCancelled if the statement was cancelled or has timed out.
  Result<void> check();
  Task<void> join() { (void)co_await tasks_.join(); }
  // Closes the cursor in the background, discarding its remaining rows.
  void close_cursor(uint64_t cursor);

  // For read-only calls: a cancellation returns immediately, and the call finishes in the background.
  // Errors: propagates errors from `task` and check().
  template <typename T>
  Task<Result<T>> wait_for(Task<Result<T>> task) {
    WEIR_CO_CHECK(check());
    const auto call = start(std::move(task));
    call->is_abandoned = !co_await call->done.wait(executor_, deadline_, token());
    if (call->is_abandoned) co_return fail(interrupt());
    co_return with_cancel_reason(std::move(call->result));
  }
  // For calls that may write: the engine decides whether a cancellation arrived in time, so that a change that was applied is
  // never reported as failed.
  template <typename T>
  Task<Result<T>> wait_for_outcome(Task<Result<T>> task) {
    WEIR_CO_CHECK(check());
    const auto call = start(std::move(task));
    if (!co_await call->done.wait(executor_, deadline_, token())) (void)interrupt();
    (void)co_await call->done.wait(executor_);
    co_return with_cancel_reason(std::move(call->result));
  }

 private:
  template <typename T>
  struct Call {
    runtime::Event done;
    bool is_abandoned = false;
    Result<T> result = fail(ErrorCode::kCancelled);
  };
  template <typename T>
  std::shared_ptr<Call<T>> start(Task<Result<T>> task) {
    auto call = std::make_shared<Call<T>>();
    tasks_.spawn(
        [](Backend* backend, Task<Result<T>> task, std::shared_ptr<Call<T>> call) -> Task<void> {
          call->result = co_await std::move(task);
          call->done.set();
          if constexpr (std::is_same_v<T, engine::FetchedRows>) {
            const bool is_open = call->is_abandoned && call->result && call->result->cursor != 0;
            if (is_open) co_await backend->close_cursor(call->result->cursor);
          }
        },
        backend_.get(), std::move(task), call);
    return call;
  }
  // Replaces the engine's kCancelled with an error that names the cause: a timeout or a user request.
  template <typename T>
  Result<T> with_cancel_reason(Result<T> result) {
    if (!result && result.error().code() == ErrorCode::kCancelled && cancelled_.stop_requested()) return fail(interrupt());
    return result;
  }
  // Stops token(), and returns the error for the client.
  Error interrupt();

  runtime::Executor& executor_;
  std::unique_ptr<Backend> backend_;
  runtime::StopSource cancelled_;
  Deadline deadline_ = Deadline::never();
  bool has_timed_out_ = false;
  bool is_all_cancelled_ = false;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::pgwire
