// Task<T>: a lazy coroutine with one awaiter.
//
// It runs when awaited and hands control back by symmetric transfer, so a chain of finished tasks uses no stack. Await it
// in the expression that makes it, or give it to a TaskGroup; there is no detach. Destroying a Task destroys its frame and,
// through it, every frame below: that is how a node of the simulator crashes.
// Exceptions end the process: operating errors are Results.
#pragma once

#include <coroutine>
#include <exception>
#include <new>
#include <optional>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/error.h"
#include "weir/runtime/frame_pool.h"

namespace weir::runtime {

template <typename T>
class Task;

namespace detail {

struct TaskPromiseBase : PooledFrame {
  std::coroutine_handle<> continuation = std::noop_coroutine();

  struct FinalAwaiter {
    bool await_ready() const noexcept { return false; }
    template <typename Promise>
    std::coroutine_handle<> await_suspend(std::coroutine_handle<Promise> done) const noexcept {
      return done.promise().continuation;
    }
    void await_resume() const noexcept {}
  };

  std::suspend_always initial_suspend() const noexcept { return {}; }
  FinalAwaiter final_suspend() const noexcept { return {}; }
  [[noreturn]] void unhandled_exception() const noexcept { std::terminate(); }
};

// Out of line, because every co_await checks it.
[[noreturn, gnu::cold, gnu::noinline]] inline void fail_task_misuse() noexcept {
  WEIR_UNREACHABLE("a Task must be awaited once, and must return a value");
}

// The result is in a union, because std::optional would be instantiated for every result type, which slows the build.
template <typename T>
struct TaskPromise : TaskPromiseBase {
  bool has_value = false;
  union {
    T value;
  };

  TaskPromise() noexcept {}
  ~TaskPromise() {
    if (has_value) value.~T();
  }

  Task<T> get_return_object() noexcept;
  template <typename U>
  void return_value(U&& result) noexcept {
    ::new (static_cast<void*>(&value)) T(static_cast<U&&>(result));
    has_value = true;
  }
  [[gnu::noinline]] void return_value(PropagatedError failure) noexcept { return_value(fail(std::move(failure.error))); }
  T take() noexcept {
    if (!has_value) fail_task_misuse();
    return static_cast<T&&>(value);
  }
};

template <>
struct TaskPromise<void> : TaskPromiseBase {
  Task<void> get_return_object() noexcept;
  void return_void() const noexcept {}
  void take() const noexcept {}
};

}  // namespace detail

template <typename T = void>
class [[nodiscard]] Task {
 public:
  using promise_type = detail::TaskPromise<T>;
  using Handle = std::coroutine_handle<promise_type>;

  explicit Task(Handle handle) noexcept : handle_(handle) {}
  Task(Task&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
  Task& operator=(Task&& other) noexcept {
    std::swap(handle_, other.handle_);
    return *this;
  }
  ~Task() {
    if (handle_) handle_.destroy();
  }

  struct Awaiter {
    Handle handle;
    bool await_ready() const noexcept { return false; }
    std::coroutine_handle<> await_suspend(std::coroutine_handle<> awaiting) noexcept {
      handle.promise().continuation = awaiting;
      return handle;
    }
    T await_resume() noexcept { return handle.promise().take(); }
  };
  // The Task must stay alive until the await is over; it does when awaited in the expression that makes it.
  Awaiter operator co_await() && noexcept {
    if (!handle_ || handle_.done()) detail::fail_task_misuse();
    return Awaiter{handle_};
  }

 private:
  Handle handle_;
};

template <typename T>
Task<T> detail::TaskPromise<T>::get_return_object() noexcept {
  return Task<T>(Task<T>::Handle::from_promise(*this));
}
inline Task<void> detail::TaskPromise<void>::get_return_object() noexcept {
  return Task<void>(Task<void>::Handle::from_promise(*this));
}

}  // namespace weir::runtime

namespace weir {
using runtime::Task;
}  // namespace weir
