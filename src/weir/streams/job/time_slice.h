// Limits how long a job runs without yielding, so that the readers and timers of its shard are not delayed.
#pragma once

#include "weir/runtime/environment.h"
#include "weir/runtime/wait_queue.h"

namespace weir::streams {

class TimeSlice {
 public:
  static constexpr int64_t kWorkMaxMs = 2;

  explicit TimeSlice(runtime::Environment& env) : env_(env) {}

  // Uses the wall clock, because the monotonic time of a shard does not advance within one turn of its event loop.
  bool is_expired() const {
    const int64_t worked_ms = env_.clock.wall_ms() - began_ms_;
    return worked_ms >= kWorkMaxMs || worked_ms < 0;
  }
  runtime::Task<void> yield_turn() {
    co_await runtime::yield(env_.executor);
    restart();
  }
  void restart() { began_ms_ = env_.clock.wall_ms(); }
  runtime::Task<void> wait(runtime::WaitQueue* queue) { (void)co_await queue->wait(env_.executor); }

 private:
  runtime::Environment& env_;
  int64_t began_ms_ = 0;
};

}  // namespace weir::streams
