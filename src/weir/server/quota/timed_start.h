// `co_await timed_start(task(), quotas, busy)` awaits the task and adds its CPU time up to the first suspension to `*busy`. For
// most requests that is all of their work. If `busy` is null, nothing is measured.
//
// Shard: runs on the awaiting coroutine's shard.
#pragma once

#include "weir/runtime/task.h"
#include "weir/server/quota/client_quotas.h"

namespace weir::server {

template <typename T>
class [[nodiscard]] TimedStart {
 public:
  TimedStart(runtime::Task<T>::Awaiter task, const ClientQuotas& quotas, Duration* cpu_time)
      : task_(task), quotas_(quotas), cpu_time_(cpu_time) {}

  bool await_ready() const noexcept { return false; }
  std::coroutine_handle<> await_suspend(std::coroutine_handle<> awaiting) {
    if (cpu_time_ == nullptr) return task_.await_suspend(awaiting);
    // The continuation is not set yet, so a task that completes without suspending returns here.
    const Duration before = quotas_.thread_cpu_time();
    task_.handle.resume();
    *cpu_time_ += quotas_.thread_cpu_time() - before;
    if (task_.handle.done()) return awaiting;
    task_.handle.promise().continuation = awaiting;
    return std::noop_coroutine();
  }
  T await_resume() { return task_.await_resume(); }

 private:
  runtime::Task<T>::Awaiter task_;
  const ClientQuotas& quotas_;
  Duration* cpu_time_;
};

// `task` must outlive the await, which it does when it is created in the same expression.
template <typename T>
TimedStart<T> timed_start(runtime::Task<T>&& task, const ClientQuotas& quotas, Duration* cpu_time) {
  return TimedStart<T>(std::move(task).operator co_await(), quotas, cpu_time);
}

}  // namespace weir::server
