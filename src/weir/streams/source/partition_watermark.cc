#include "weir/streams/source/partition_watermark.h"

#include <algorithm>

#include "weir/base/assert.h"

namespace weir::streams {

void PartitionWatermark::advance(TimestampUs time) {
  newest_ = time;
  // Saturate, so that the result stays above kNoTime.
  late_before_ = time < kNoTime + delay_us_ ? kNoTime + 1 : std::max(time - delay_us_, kNoTime + 1);
}

void PartitionWatermark::observe_ahead(TimestampUs stamp) {
  // If there was no earlier row, the value 0 makes record timestamps count immediately.
  if (ahead_since_ == kNoTime) ahead_since_ = newest_ == kNoTime ? 0 : stamp;
  if (ahead_since_ == 0 || stamp - ahead_since_ > kAheadToleranceUs) observe(stamp);
}

void PartitionWatermark::set_at_end(std::optional<MonoTime> confirmed_at) {
  if (!confirmed_at) return record_read();
  if (!end_since_) end_since_ = confirmed_at;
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
  if (!all_idle && running_from_) {
    running_from_.reset();
    for (PartitionWatermark& partition : partitions_) partition.end_since_.reset();
    return advance(all_known);
  }
  if (!all_idle) {
    if (all_known && !partitions_.empty()) watermark_ = std::max(watermark_, least);
    return watermark_;
  }
  // Use the newest partition, regardless of the order in which the partitions became idle.
  watermark_ = std::max(watermark_, newest);
  if (watermark_ == kNoTime) return watermark_;
  if (running_from_ && confirmed_at > *running_from_) {
    const Duration step = std::min(confirmed_at - *running_from_, kStepMax);
    watermark_ += std::chrono::duration_cast<std::chrono::microseconds>(step).count();
  }
  running_from_ = std::max(confirmed_at, running_from_.value_or(confirmed_at));
  return watermark_;
}

}  // namespace weir::streams
