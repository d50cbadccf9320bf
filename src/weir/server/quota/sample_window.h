// How much was used lately, in samples of equal length, and how long to rest until the rate is back at its limit: measured and
// computed as Kafka does it (its Rate), so that the same traffic rests for as long.
//
// Owner    whoever keeps the account. Pure: time comes in as an argument and never goes back.
// Holds    - at most one more sample than the shape says
//          - a sample that nothing was added to for the whole window counts no more
#pragma once

#include <cstdint>
#include <vector>

#include "weir/base/time.h"

namespace weir::server {

// quota.window.num and quota.window.size.seconds.
struct WindowShape {
  int32_t samples = 11;
  Duration length = 1s;
  Duration whole() const { return length * samples; }
};

class SampleWindow {
 public:
  static constexpr Duration kThrottleMax = std::chrono::milliseconds(INT32_MAX);

  // `amount` may be negative: what was counted and did not happen.
  void record(double amount, MonoTime now, const WindowShape& shape);
  // Zero while the rate is at most `limit` a second; whole milliseconds.
  Duration throttle_time(double limit, MonoTime now, const WindowShape& shape);

 private:
  struct Sample {
    double amount = 0;
    MonoTime began;
    MonoTime last;  // added to
  };
  std::vector<Sample> samples_;
  size_t current_ = 0;
};

}  // namespace weir::server
