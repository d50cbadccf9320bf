#include "weir/alert/alert_clock.h"

#include <algorithm>
#include <utility>

#include "weir/alert/metadata_table.h"
#include "weir/streams/source/source_watermark.h"

namespace weir::alert {
namespace {

constexpr std::string_view kOffsetKey = "clock offset";
constexpr std::string_view kClockTimeKey = "clock time";
constexpr int64_t kClockStepMaxUs = streams::SilenceTimer::kStepMax / 1us;
// Differences of times within this bound cannot overflow.
constexpr TimestampUs kClockTimeMax = INT64_MAX / 4;

bool is_clock_time(TimestampUs time) { return time >= -kClockTimeMax && time <= kClockTimeMax; }

}  // namespace

void AlertClock::on_restored(TimestampUs tick) {
  time_ = std::max(tick, find_metadata(metadata_, kClockTimeKey).value_or(tick));
  offset_us_ = find_metadata(metadata_, kOffsetKey);
  is_resuming_ = offset_us_.has_value();
}

TimestampUs AlertClock::advance(const streams::Frontier& at) {
  if (at.is_held) return streams::kNoTime;
  const bool has_records = std::exchange(has_records_, false);
  if (has_records) {
    idle_us_ = 0;
    is_resuming_ = false;
  }
  streams::Watermark sources;
  for (const streams::Watermark& input : at.inputs) sources.merge(input);
  record_watermark_ = at.inputs.empty() ? at.watermark : sources.for_alert_windows();
  idle_clock_ = at.watermark;
  const TimestampUs before = std::exchange(source_time_, at.watermark);
  const bool has_advanced = !has_records && is_clock_time(before) && is_clock_time(at.watermark) && at.watermark > before;
  if (has_advanced) idle_us_ += std::min(at.watermark - before, kTickUs);
  if (is_resuming_ && offset_us_ && has_advanced && is_idle())
    idle_clock_ = std::max(idle_clock_, at.now + std::min(*offset_us_, -delay_us_));

  const int64_t elapsed_us = std::clamp<int64_t>(at.now - std::exchange(now_, at.now).value_or(at.now), 0, kClockStepMaxUs);
  if (!at.inputs.empty() && is_clock_time(time_) && sources.is_current_before(time_)) {
    // Punctual records overtake this limit, and then determine event time again.
    const TimestampUs limit = at.now - delay_us_ - streams::SourceWatermark::kTransitTime / 1us;
    time_ = std::max(time_, std::min(time_ + elapsed_us, limit));
  }
  time_ = std::max(time_, idle_clock_);
  if (!is_clock_time(time_)) return time_;
  // These records are stored for the next tick, which the sources alone would not reach after a restart.
  if (has_records && time_ > at.watermark) put_metadata(metadata_, kClockTimeKey, time_);
  const int64_t offset_us = time_ - at.now;
  if (!offset_us_ || offset_us - *offset_us_ >= kTickUs || (has_records && *offset_us_ - offset_us >= kTickUs)) store(offset_us);
  return time_;
}

void AlertClock::resume_at(int64_t offset_us, TimestampUs now) {
  idle_clock_ = std::max(idle_clock_, now + offset_us);
  time_ = std::max(time_, idle_clock_);
  if (!offset_us_ || offset_us > *offset_us_) store(offset_us);
  is_resuming_ = true;
}

void AlertClock::store(int64_t offset_us) {
  offset_us_ = offset_us;
  put_metadata(metadata_, kOffsetKey, offset_us);
}

}  // namespace weir::alert
