#include "weir/streams/source/partition_clock.h"

#include <algorithm>

#include "weir/base/assert.h"

namespace weir::streams {

void PartitionClock::advance(TimestampUs time) {
  newest_ = time;
  // Times near the beginning of all time stay above kNoTime.
  late_before_ = time < kNoTime + delay_us_ ? kNoTime + 1 : std::max(time - delay_us_, kNoTime + 1);
}

void PartitionClock::row_ahead(TimestampUs stamp) {
  // Without any earlier row, 0 makes every timestamp count at once.
  if (ahead_since_ == kNoTime) ahead_since_ = newest_ == kNoTime ? 0 : stamp;
  if (ahead_since_ == 0 || stamp - ahead_since_ > kAheadToleranceUs) row(stamp);
}

void PartitionClock::end_heard(std::optional<MonoTime> heard) {
  if (!heard) return read();
  if (!end_since_) end_since_ = heard;
  end_heard_ = *heard;
}

size_t PartitionClocks::add(int64_t delay_us, TimestampUs newest) {
  WEIR_ASSERT(delay_us >= 0, delay_us);
  PartitionClock& clock = clocks_.emplace_back(delay_us);
  if (newest != kNoTime) clock.advance(newest);
  return clocks_.size() - 1;
}

bool PartitionClocks::is_idle_for(Duration duration) const {
  return std::ranges::all_of(clocks_, [duration](const PartitionClock& clock) { return clock.is_idle(duration); });
}

TimestampUs PartitionClocks::advance(bool all_known) {
  TimestampUs least = INT64_MAX;
  TimestampUs newest = kNoTime;
  MonoTime heard = kFarFuture;
  bool all_idle = all_known && !clocks_.empty();
  for (const PartitionClock& clock : clocks_) {
    newest = std::max(newest, clock.time());
    if (clock.is_idle(idle_after_)) {
      heard = std::min(heard, clock.end_heard_);
    } else {
      all_idle = false;
      least = std::min(least, clock.time());
    }
  }
  if (!all_idle) {
    running_from_.reset();
    if (all_known && !clocks_.empty()) watermark_ = std::max(watermark_, least);
    return watermark_;
  }
  // The last one that was active was the newest, whichever was noticed first.
  watermark_ = std::max(watermark_, newest);
  if (watermark_ == kNoTime) return watermark_;
  if (running_from_ && heard > *running_from_) {
    const Duration step = std::min(heard - *running_from_, kStepMax);
    watermark_ += std::chrono::duration_cast<std::chrono::microseconds>(step).count();
  }
  running_from_ = std::max(heard, running_from_.value_or(heard));
  return watermark_;
}

}  // namespace weir::streams
