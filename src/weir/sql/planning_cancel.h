// Lets another thread cancel planning, which is synchronous and therefore cannot receive a stop request.
//
// Owner: the caller of prepare(). A scope must not span a co_await.
//
// Invariants: the flag is never cleared, so a caller that finds it unset after planning knows that no result was affected.
#pragma once

#include <atomic>
#include <utility>

#include "weir/base/error.h"

namespace weir::sql {

class PlanningCancelScope {
 public:
  // While the scope exists, prepare() on this thread fails soon after `is_cancelled` is set. The flag outlives the scope.
  explicit PlanningCancelScope(const std::atomic<bool>& is_cancelled) : outer_(std::exchange(current_, &is_cancelled)) {}
  PlanningCancelScope(const PlanningCancelScope&) = delete;
  PlanningCancelScope& operator=(const PlanningCancelScope&) = delete;
  ~PlanningCancelScope() { current_ = outer_; }

  // Errors: kCancelled if the flag of this thread's innermost scope is set.
  static Result<void> check() {
    if (current_ == nullptr || !current_->load(std::memory_order_relaxed)) return {};
    return fail(ErrorCode::kCancelled, "canceling statement due to user request");
  }

 private:
  static constinit inline thread_local const std::atomic<bool>* current_ = nullptr;
  const std::atomic<bool>* outer_;
};

}  // namespace weir::sql
