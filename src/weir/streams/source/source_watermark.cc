#include "weir/streams/source/source_watermark.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/ops/time/event_time.h"

namespace weir::streams {

Duration SourceWatermark::timeout_of(std::optional<int64_t> idle_timeout_us, IdleDefault reader) {
  if (!idle_timeout_us) return reader == IdleDefault::kLong ? kLongTimeout : kShortTimeout;
  if (*idle_timeout_us < Duration::max() / 1us) return *idle_timeout_us * 1us;
  return reader == IdleDefault::kAlert ? kLongTimeout : Duration::max();
}

SourceWatermark::SourceWatermark(int64_t delay_us, std::optional<int64_t> idle_timeout_us) : delay_us_(delay_us) {
  WEIR_ASSERT(delay_us >= 0, delay_us);
  for (size_t reader = 0; reader < clocks_.size(); ++reader) {
    clocks_[reader].timeout = timeout_of(idle_timeout_us, static_cast<IdleDefault>(reader));
    clocks_[reader].skips_dormant = !idle_timeout_us;
  }
}

size_t SourceWatermark::add(PartitionIndex partition) {
  partitions_.emplace_back(partition, !has_started_);
  for (Clock& clock : clocks_) clock.woken_at.emplace_back();
  return partitions_.size() - 1;
}

void SourceWatermark::remove_partitions() {
  partitions_.clear();
  for (Clock& clock : clocks_) clock.woken_at.clear();
}

// Saturates above kNoTime.
TimestampUs SourceWatermark::delayed(TimestampUs time) const {
  return time == kNoTime ? kNoTime : std::max(shifted_time(time, -delay_us_), kNoTime + 1);
}

void SourceWatermark::restore(const Stored& stored) {
  restored_ = stored;
  const TimestampUs newest = stored.newest == kNoTime ? stored.at : std::min(stored.newest, stored.at);
  for (Clock& clock : clocks_) {
    clock.oldest = clock.time.watermark = clock.time.idle_clock = std::min(stored.clock, delayed(newest));
    clock.skips_dormant = clock.skips_dormant && stored.newest == kNoTime;
  }
}

TimestampUs SourceWatermark::stored_clock(IdleDefault reader) const { return std::max(time(reader).idle_clock, restored_.clock); }

void SourceWatermark::on_records_read() {
  silence_ = {};
  restored_ = {};
  for (Clock& clock : clocks_) {
    const bool wakes_all = std::exchange(clock.was_idle, false);
    clock.skips_dormant = clock.skips_dormant && !wakes_all;
    for (size_t i = 0; i < partitions_.size(); ++i) {
      if (wakes_all || partitions_[i].has_new_records_) clock.woken_at[i] = partitions_[i].silence_.elapsed();
    }
  }
}

void SourceWatermark::advance(const Moment& at) {
  is_current_ = at.may_advance && !at.is_catching_up && !at.are_producers_delayed;
  if (!at.may_advance) return;
  has_started_ = true;
  if (std::ranges::any_of(partitions_, &PartitionWatermark::has_new_records_)) on_records_read();
  std::optional<MonoTime> confirmed_at = at.now;
  for (PartitionWatermark& partition : partitions_) {
    partition.has_new_records_ = false;
    if (at.are_producers_delayed) partition.silence_.confirm(std::nullopt);
    const std::optional<MonoTime> own = partition.silence_.confirmed_at();
    const std::optional<MonoTime> heard_at = std::max(own, partition.read_at_);
    confirmed_at = std::min(confirmed_at, own);  // nullopt is the least value
    is_current_ = is_current_ && heard_at && at.now - *heard_at <= SilenceTimer::kStepMax;
  }
  silence_.confirm(confirmed_at);
  for (Clock& clock : clocks_) advance(clock, at);
}

bool SourceWatermark::is_idle(const Clock& clock, size_t number) const {
  const PartitionWatermark& partition = partitions_[number];
  const Duration timeout = clock.skips_dormant && partition.is_dormant_ ? kShortTimeout : clock.timeout;
  return partition.silence_.confirmed_at() && partition.silence_.elapsed() - clock.woken_at[number] >= timeout;
}

void SourceWatermark::advance(Clock& clock, const Moment& at) const {
  const Duration patience = clock.timeout == Duration::max() ? kLongTimeout : clock.timeout;
  SourceTime& result = clock.time;
  result.partition = -1;
  TimestampUs least = INT64_MAX;
  TimestampUs newest = kNoTime;
  TimestampUs first = INT64_MAX;
  for (size_t i = 0; i < partitions_.size(); ++i) {
    const TimestampUs time = delayed(std::min(partitions_[i].time(patience, at.wall), at.wall));
    newest = std::max(newest, time);
    first = std::min(first, partitions_[i].oldest_);
    if (time >= least || is_idle(clock, i)) continue;
    least = time;
    result.partition = partitions_[i].index_.value();
  }
  // A topic that does not exist is like an empty partition.
  result.is_idle = partitions_.empty() ? clock.skips_dormant || silence() >= clock.timeout : result.partition < 0;
  clock.was_idle = clock.was_idle || result.is_idle;
  result.watermark = std::max(result.watermark, std::min(least, newest));
  result.idle_clock = result.is_idle ? idle_clock(result.watermark, at.wall) : result.watermark;
  clock.oldest = std::min(least, result.idle_clock);

  const TimestampUs held_at = result.watermark != kNoTime ? result.watermark : std::max(delayed(first), kNoTime + 1);
  result.held_back_us = newest > held_at ? shifted_time(newest, -held_at) : 0;
  const bool lags = result.held_back_us >= kStalledLagUs && !at.is_catching_up;
  clock.lags_since = lags ? std::optional(clock.lags_since.value_or(at.now)) : std::nullopt;
  result.is_stalled = clock.lags_since && at.now - *clock.lags_since >= kStalledAfter;
}

TimestampUs SourceWatermark::idle_clock(TimestampUs watermark, TimestampUs wall) const {
  TimestampUs time = shifted_time(std::max(watermark, restored_.clock), std::max(silence() - kTransitTime, Duration()) / 1us);
  // The time since the stored epoch was silent too, unless producers are about to send what they buffered during the outage.
  if (silence() >= kLongTimeout) time = std::max(time, shifted_time(restored_.clock, wall - restored_.at - kTransitTime / 1us));
  return std::max(watermark, std::min(time, delayed(wall)));
}

}  // namespace weir::streams
