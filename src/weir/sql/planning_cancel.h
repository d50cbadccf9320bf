// Lets another thread cancel planning, which is synchronous and therefore cannot receive a stop request.
//
// Owner: the caller of prepare(). A scope must not span a co_await.
//
// Invariants: the flag is never cleared, so a caller that finds it unset after planning knows that no result was affected.
#pragma once

#include <atomic>
#include <utility>

#include "weir/base/error.h"
#include "weir/base/work_scope.h"

namespace weir::sql {

class PlanningCancelScope {
 public:
  // While the scope exists, prepare() on this thread fails soon after `is_cancelled` is set. The flag outlives the scope.
  explicit PlanningCancelScope(const std::atomic<bool>& is_cancelled)
      : outer_(std::exchange(current_, &is_cancelled)), is_wanted_{&is_cancelled} {}
  PlanningCancelScope(const PlanningCancelScope&) = delete;
  PlanningCancelScope& operator=(const PlanningCancelScope&) = delete;
  ~PlanningCancelScope() { current_ = outer_; }

  // Errors: kCancelled if the flag of this thread's innermost scope is set, or if its work is interrupted.
  static Result<void> check() {
    if (charge_work(kUnitsPerCheck) && (current_ == nullptr || !current_->load(std::memory_order_relaxed))) return {};
    return fail(ErrorCode::kCancelled, "canceling statement due to user request");
  }

 private:
  struct IsWanted {
    bool operator()(uint64_t) const { return !is_cancelled->load(std::memory_order_relaxed); }
    const std::atomic<bool>* is_cancelled;
  };

  static constexpr uint64_t kUnitsPerCheck = 50;
  static constinit inline thread_local const std::atomic<bool>* current_ = nullptr;
  const std::atomic<bool>* outer_;
  const IsWanted is_wanted_;
  const WorkScope constants_{is_wanted_};
};

}  // namespace weir::sql
