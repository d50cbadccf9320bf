#include "weir/streams/source/partition_watermark.h"

#include <algorithm>

#include "weir/base/assert.h"

namespace weir::streams {

void PartitionWatermark::advance(TimestampUs time) {
  newest_ = time;
  // Saturate, so that the result stays above kNoTime.
  late_before_ = time < kNoTime + delay_us_ ? kNoTime + 1 : std::max(time - delay_us_, kNoTime + 1);
}

void PartitionWatermark::observe_future_time(TimestampUs record_time) {
  // If there was no earlier row, the value 0 makes record timestamps count immediately.
  if (future_times_since_ == kNoTime) future_times_since_ = newest_ == kNoTime ? 0 : record_time;
  if (future_times_since_ == 0 || record_time - future_times_since_ > kAheadToleranceUs) observe(record_time);
}

void PartitionWatermark::set_log_end_confirmed(std::optional<MonoTime> confirmed_at) {
  if (!confirmed_at) return on_records_read();
  if (!at_log_end_since_) at_log_end_since_ = confirmed_at;
  end_confirmed_at_ = *confirmed_at;
}

size_t SourceWatermark::add(int64_t delay_us, TimestampUs newest) {
  WEIR_ASSERT(delay_us >= 0, delay_us);
  PartitionWatermark& partition = partitions_.emplace_back(delay_us);
  if (newest != kNoTime) partition.advance(newest);
  return partitions_.size() - 1;
}

bool SourceWatermark::is_idle_for(Duration duration) const {
  return std::ranges::all_of(partitions_,
                             [duration](const PartitionWatermark& partition) { return partition.is_idle(duration); });
}

void SourceWatermark::reset_idleness() {
  idle_confirmed_until_.reset();
  for (PartitionWatermark& partition : partitions_) partition.at_log_end_since_.reset();
}

TimestampUs SourceWatermark::advance(bool all_known) {
  TimestampUs least = INT64_MAX;
  TimestampUs newest = kNoTime;
  MonoTime confirmed_at = kFarFuture;
  bool all_idle = all_known && !partitions_.empty();
  for (const PartitionWatermark& partition : partitions_) {
    newest = std::max(newest, partition.time());
    if (partition.is_idle(idle_after_)) {
      confirmed_at = std::min(confirmed_at, partition.end_confirmed_at_);
    } else {
      all_idle = false;
      least = std::min(least, partition.time());
    }
  }
  if (!all_idle && idle_confirmed_until_) {
    reset_idleness();
    return advance(all_known);
  }
  if (!all_idle) {
    if (all_known && !partitions_.empty()) watermark_ = std::max(watermark_, least);
    return watermark_;
  }
  // Use the newest partition, regardless of the order in which the partitions became idle.
  watermark_ = std::max(watermark_, newest);
  if (watermark_ == kNoTime) return watermark_;
  if (idle_confirmed_until_ && confirmed_at > *idle_confirmed_until_) {
    const Duration step = std::min(confirmed_at - *idle_confirmed_until_, kStepMax);
    watermark_ += std::chrono::duration_cast<std::chrono::microseconds>(step).count();
  }
  idle_confirmed_until_ = std::max(confirmed_at, idle_confirmed_until_.value_or(confirmed_at));
  return watermark_;
}

}  // namespace weir::streams
