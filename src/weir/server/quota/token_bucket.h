// An allowance that fills up at a steady rate, for changes that come in bursts: nothing is allowed while it is overdrawn. As
// Kafka's TokenBucket, so that the same changes are refused.
//
// Owner    whoever keeps the account. Pure: time comes in as an argument and never goes back.
#pragma once

#include <algorithm>
#include <cmath>

#include "weir/server/quota/sample_window.h"

namespace weir::server {

class TokenBucket {
 public:
  // A new one is full: the whole window's worth at once.
  void take(double tokens, double rate, MonoTime now, const WindowShape& shape) {
    fill(rate, now, shape);
    tokens_ = std::min(tokens_ - tokens, capacity(rate, shape));
  }
  // Until nothing is overdrawn; zero when nothing is.
  Duration throttle_time(double rate, MonoTime now, const WindowShape& shape) {
    fill(rate, now, shape);
    if (tokens_ >= 0) return 0ms;
    const double throttle_ms = std::round(-tokens_ / rate * 1000);
    return throttle_ms >= static_cast<double>(INT32_MAX) ? SampleWindow::kThrottleMax
                                                         : std::chrono::milliseconds(static_cast<int64_t>(throttle_ms));
  }

 private:
  static double capacity(double rate, const WindowShape& shape) {
    return rate * std::chrono::duration<double>(shape.whole()).count();
  }
  void fill(double rate, MonoTime now, const WindowShape& shape) {
    const double since =
        is_new_ ? std::chrono::duration<double>(shape.whole()).count() : std::chrono::duration<double>(now - filled_).count();
    tokens_ = std::min(capacity(rate, shape), tokens_ + rate * since);
    filled_ = now;
    is_new_ = false;
  }

  double tokens_ = 0;
  MonoTime filled_;
  bool is_new_ = true;
};

}  // namespace weir::server
