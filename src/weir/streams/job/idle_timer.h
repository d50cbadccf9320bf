// Ends a job's wait between two epochs. Each epoch postpones it, which is cheaper than arming it again.
#pragma once

#include "weir/base/callback.h"
#include "weir/runtime/executor.h"

namespace weir::streams {

class IdleTimer final : public runtime::Timer {
 public:
  IdleTimer(runtime::Executor& executor, Callback<> on_due) : job_executor_(executor), on_due_(on_due) {}

  void set(MonoTime due) {
    due_ = due;
    if (is_armed() && armed_for_ <= due) return;
    armed_for_ = due;
    job_executor_.arm(*this, due);
  }

 private:
  void on_fire() override { armed_for_ < due_ ? set(due_) : on_due_(); }

  runtime::Executor& job_executor_;
  const Callback<> on_due_;
  MonoTime due_;
  MonoTime armed_for_;
};

}  // namespace weir::streams
