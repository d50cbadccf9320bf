// A token bucket for bursty operations: it refills at a constant rate and throttles while it is overdrawn. It follows Kafka's
// TokenBucket, so the same operations are throttled.
//
// Owner: a quota account. Time is passed as an argument and must not decrease.
#pragma once

#include <algorithm>
#include <cmath>

#include "weir/server/quota/sample_window.h"

namespace weir::server {

class TokenBucket {
 public:
  // Removes `tokens` from the bucket. A new bucket is full: it holds the tokens of one whole window.
  void take(double tokens, double rate, MonoTime now, const WindowConfig& config) {
    fill(rate, now, config);
    tokens_ = std::min(tokens_ - tokens, capacity(rate, config));
  }
  // The time until the bucket is no longer overdrawn; zero if it is not.
  Duration throttle_time(double rate, MonoTime now, const WindowConfig& config) {
    fill(rate, now, config);
    if (tokens_ >= 0) return 0ms;
    const double throttle_ms = std::round(-tokens_ / rate * 1000);
    return throttle_ms >= static_cast<double>(INT32_MAX) ? SampleWindow::kThrottleMax
                                                         : std::chrono::milliseconds(static_cast<int64_t>(throttle_ms));
  }

 private:
  static double capacity(double rate, const WindowConfig& config) {
    return rate * std::chrono::duration<double>(config.total_length()).count();
  }
  void fill(double rate, MonoTime now, const WindowConfig& config) {
    const double since = is_new_ ? std::chrono::duration<double>(config.total_length()).count()
                                 : std::chrono::duration<double>(now - filled_).count();
    tokens_ = std::min(capacity(rate, config), tokens_ + rate * since);
    filled_ = now;
    is_new_ = false;
  }

  double tokens_ = 0;
  MonoTime filled_;
  bool is_new_ = true;
};

}  // namespace weir::server
