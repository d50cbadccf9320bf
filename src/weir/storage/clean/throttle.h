// Limits the read and write rate of compaction (log.cleaner.io.max.bytes.per.second).
//
// Owner: the Cleaner, which shares it with the running pass.
#pragma once

#include "weir/runtime/executor.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task.h"

namespace weir::storage {

class Throttle {
 public:
  // Takes effect immediately, even for a caller that is already waiting.
  void set_rate(double bytes_per_second) { rate_ = bytes_per_second; }

  // Counts `bytes` that were read or written, and sleeps while the rate limit is exceeded. Errors: kCancelled.
  runtime::Task<Result<void>> maybe_throttle(runtime::Executor& executor, size_t bytes, runtime::StopToken stop) {
    excess_bytes_ += static_cast<double>(bytes);
    for (;;) {
      const MonoTime now = executor.now();
      const std::chrono::duration<double> passed = now - std::exchange(last_, now);
      excess_bytes_ = std::max(0.0, excess_bytes_ - passed.count() * rate_);
      if (excess_bytes_ <= rate_ * std::chrono::duration<double>(kBurst).count()) co_return Result<void>();
      WEIR_CO_CHECK(co_await runtime::sleep_until(executor, now + kBurst, stop));
    }
  }

 private:
  static constexpr Duration kBurst = 50ms;
  double rate_ = 1e18;
  double excess_bytes_ = 0;
  MonoTime last_;
};

}  // namespace weir::storage
