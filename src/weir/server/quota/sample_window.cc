#include "weir/server/quota/sample_window.h"

#include <algorithm>
#include <cmath>

#include "weir/base/assert.h"

namespace weir::server {

void SampleWindow::record(double amount, MonoTime now, const WindowConfig& config) {
  WEIR_ASSERT(config.samples > 0 && config.length > 0s, config.samples);
  if (samples_.empty()) samples_.push_back({.began = now, .last = now});
  if (now - samples_[current_].began >= config.length) {
    current_ = (current_ + 1) % (static_cast<size_t>(config.samples) + 1);
    if (current_ >= samples_.size()) samples_.emplace_back();
    samples_[current_] = {.began = now, .last = now};
  }
  samples_[current_].amount += amount;
  samples_[current_].last = now;
}

Duration SampleWindow::throttle_time(double limit, MonoTime now, const WindowConfig& config) {
  WEIR_ASSERT(limit > 0);
  double amount = 0;
  MonoTime oldest = now;
  for (Sample& sample : samples_) {
    if (now - sample.last >= config.total_length()) sample = {.began = now, .last = now};
    amount += sample.amount;
    oldest = std::min(oldest, sample.began);
  }
  // The rate is computed over a full window even if less time has passed, so that a first burst is not overestimated.
  Duration elapsed = now - oldest;
  const int64_t whole_samples = elapsed / config.length;
  const int64_t least_samples = config.samples - 1;
  if (whole_samples < least_samples) elapsed += config.length * (least_samples - whole_samples);
  const double elapsed_ms = std::max(1.0, static_cast<double>(elapsed / 1ms));
  const double rate = amount / elapsed_ms * 1000;
  if (rate <= limit) return 0ms;
  const double throttle_ms = std::round((rate - limit) / limit * elapsed_ms);
  return throttle_ms >= static_cast<double>(INT32_MAX) ? kThrottleMax
                                                       : std::chrono::milliseconds(static_cast<int64_t>(throttle_ms));
}

}  // namespace weir::server
