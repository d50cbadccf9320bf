// Raises the watermark of one step within an epoch, from timer to timer up to the idle clock. Silence therefore closes a step
// only as far as the last result that it emits or expires, and records for later times still count when they arrive.
//
// Owner: Graph, for each step and epoch.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "weir/streams/operator.h"

namespace weir::streams {

class IdleRelease {
 public:
  // Call it when `op` has finished at `at`. Returns true if it must finish again.
  bool raise_to_timer(const Operator& op, Frontier& at) {
    if (at.is_held || at.idle_clock <= at.watermark) return false;
    const std::optional<TimestampUs> timer = op.next_watermark_timer();
    if (!timer || *timer <= at.watermark || *timer > at.idle_clock) return false;
    const int64_t stride_us = ++timers_ > kExactTimersMax ? kStrideUs : 0;
    return raise(std::min(*timer, INT64_MAX - stride_us) + stride_us, at);
  }
  // Closes an input of `reader` equally far, so that a late record is reported once, by the first step that it reaches.
  bool follow(const IdleRelease& reader, Frontier& at) { return raise(reader.raised_to_, at); }

 private:
  // With a ttl each row may have its own timer, so further timers of an epoch are released together.
  static constexpr uint32_t kExactTimersMax = 64;
  static constexpr int64_t kStrideUs = 100'000;

  bool raise(TimestampUs time, Frontier& at) {
    time = std::min(time, at.idle_clock);
    if (time <= at.watermark) return false;
    raised_to_ = at.watermark = time;
    return true;
  }

  TimestampUs raised_to_ = kNoTime;
  uint32_t timers_ = 0;
};

}  // namespace weir::streams
