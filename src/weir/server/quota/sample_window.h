// A rate measured over samples of equal length, and the throttle time that brings it back to a limit. It follows Kafka's Rate, so
// the same traffic gets the same throttle time.
//
// Owner: a quota account. Time is passed as an argument and must not decrease.
//
// Invariants:
// - The window holds at most WindowConfig::samples + 1 samples.
// - A sample that was not updated for a whole window is ignored.
#pragma once

#include <cstdint>
#include <vector>

#include "weir/base/time.h"

namespace weir::server {

// The number and length of samples (quota.window.num and quota.window.size.seconds).
struct WindowConfig {
  int32_t samples = 11;
  Duration length = 1s;
  Duration total_length() const { return length * samples; }
};

class SampleWindow {
 public:
  static constexpr Duration kThrottleMax = std::chrono::milliseconds(INT32_MAX);

  // Adds `amount` to the current sample. A negative amount undoes an earlier one.
  void record(double amount, MonoTime now, const WindowConfig& config);
  // Returns the throttle time, rounded to milliseconds. It is zero while the rate is at most `limit` per second.
  Duration throttle_time(double limit, MonoTime now, const WindowConfig& config);

 private:
  struct Sample {
    double amount = 0;
    MonoTime began;
    MonoTime last;  // time of the last update
  };
  std::vector<Sample> samples_;
  size_t current_ = 0;
};

}  // namespace weir::server
