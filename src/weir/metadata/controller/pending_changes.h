// Counts the metadata changes in progress, so that the controller can limit them and drain them at shutdown. The count spans
// leader epochs: a change may complete after the epoch in which it began has ended.
//
// Owner: Controller.
//
// Shard: the metadata shard.
//
// Invariants: the count equals the number of live guards; close() cannot be undone.
#pragma once

#include <cstddef>

#include "weir/base/assert.h"
#include "weir/runtime/executor.h"
#include "weir/runtime/task.h"
#include "weir/runtime/wait_queue.h"

namespace weir::metadata {

class PendingChanges {
 public:
  // Requests beyond this limit are rejected. The controller's own changes, such as fencing, are counted but not limited.
  static constexpr size_t kMax = 1'000;

  // Counts one change as pending for the lifetime of the guard.
  class Guard {
   public:
    explicit Guard(PendingChanges& changes) : changes_(changes) { ++changes_.count_; }
    Guard(const Guard&) = delete;
    Guard& operator=(const Guard&) = delete;
    ~Guard() {
      WEIR_ASSERT(changes_.count_ > 0);
      if (--changes_.count_ == 0) changes_.idle_.notify_all();
    }

   private:
    PendingChanges& changes_;
  };

  bool is_full() const { return count_ >= kMax; }
  bool is_closed() const { return is_closed_; }
  // Marks the start of shutdown: no further requests are accepted.
  void close() { is_closed_ = true; }

  // Waits until no change is in progress. close() must have been called.
  runtime::Task<void> drain(runtime::Executor& executor) {
    WEIR_ASSERT(is_closed_);
    while (count_ > 0) (void)co_await idle_.wait(executor);
  }

 private:
  size_t count_ = 0;
  runtime::WaitQueue idle_;
  bool is_closed_ = false;
};

}  // namespace weir::metadata
