// Work on the rows of a view that nobody reads. A worker does it while the job continues. If the shard needs the rows earlier, it
// does the work itself, or waits for the worker that has begun it.
//
// Owner: shared by the view and its job.
//
// Invariants: the work runs exactly once, and nothing else touches the rows until complete() has returned on the shard.
#pragma once

#include <mutex>

#include "weir/base/callback.h"
#include "weir/base/error.h"
#include "weir/streams/state/spill.h"

namespace weir::streams {

class RowLoan {
 public:
  explicit RowLoan(Callback<> work) : work_(work) {}

  // Safe on any thread. Errors: those of catch_spill_failure().
  const Result<void>& complete() {
    std::call_once(once_, [this] { result_ = catch_spill_failure(work_); });
    return result_;
  }

 private:
  Callback<> work_;
  std::once_flag once_;
  Result<void> result_;
};

}  // namespace weir::streams
