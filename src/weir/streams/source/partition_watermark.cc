#include "weir/streams/source/partition_watermark.h"

#include <algorithm>

#include "weir/streams/ops/time/event_time.h"

namespace weir::streams {

void SilenceTimer::confirm(std::optional<MonoTime> at) {
  if (at && confirmed_at_) {
    if (*at <= *confirmed_at_) return;
    elapsed_ += std::min(*at - *confirmed_at_, kStepMax);
  }
  confirmed_at_ = at;
}

TimestampUs PartitionWatermark::plausible_time(TimestampUs time, TimestampUs record_time, TimestampUs now) {
  const TimestampUs arrival = record_time == kNoTime ? now : std::min(record_time, now);
  return time > shifted_time(arrival, kAheadToleranceUs) ? arrival : time;
}

void PartitionWatermark::restore(TimestampUs time) {
  if (time == kNoTime) return;
  time_ = newest_ = oldest_ = time;
  is_dormant_ = false;
}

void PartitionWatermark::observe(TimestampUs time, TimestampUs record_time, TimestampUs now) {
  const TimestampUs plausible = plausible_time(time, record_time, now);
  if (plausible == time) return observe({1, time, time, record_time}, now);
  is_dormant_ = is_dormant_ && plausible < now - kDormantAgeUs;
  future_arrivals_.oldest = std::min(future_arrivals_.oldest, plausible);
  future_arrivals_.newest = std::max(future_arrivals_.newest, plausible);
}

void PartitionWatermark::observe(const Times& times, TimestampUs now) {
  if (times.count == 0) return;
  is_dormant_ = is_dormant_ && std::max(times.record_time, times.newest) < now - kDormantAgeUs;
  future_arrivals_ = {};
  oldest_ = std::min(oldest_, times.oldest);
  newest_ = std::max(newest_, std::min(times.newest, now));
  time_ = std::max(time_, shifted_time(newest_, -kBacklogLagMaxUs));
  block_.oldest = std::min({block_.oldest, times.oldest, now});
  block_.count += times.count;
  if (block_.count < kBacklogTimes) return;
  time_ = std::max(time_, block_.oldest);
  block_ = {};
}

void PartitionWatermark::on_records_read(MonoTime now) {
  silence_ = {};
  read_at_ = now;
  has_new_records_ = true;
  is_dormant_ = is_dormant_ && !has_reached_end_;
}

void PartitionWatermark::set_position(Offset next, Offset end, TimestampUs now) {
  if (next == kNoOffset || end == kNoOffset) return;
  if (next >= end) return end_backlog();
  if (backlog_end_ && next < backlog_end_->offset) return;
  // A busy partition may never be read to its end. The records that remain have arrived after the previous end was known.
  if (backlog_end_) time_ = std::max(time_, std::min(newest_, backlog_end_->known_at));
  backlog_end_ = {end, now};
}

void PartitionWatermark::end_backlog() {
  time_ = newest_;
  backlog_end_.reset();
  has_reached_end_ = true;
}

TimestampUs PartitionWatermark::time(Duration patience, TimestampUs now) const {
  const Times& future = future_arrivals_;
  if (future.newest == kNoTime) return time_;
  const int64_t patience_us = patience / 1us;
  const bool has_only_future_times = newest_ == kNoTime
                                         ? now >= shifted_time(future.oldest, std::min(patience_us, kAheadToleranceUs))
                                         : future.newest > shifted_time(future.oldest, std::max(patience_us, kAheadToleranceUs));
  return has_only_future_times ? std::max(time_, future.newest) : time_;
}

}  // namespace weir::streams
