#include "weir/alert/alert_clock.h"

#include <algorithm>
#include <utility>

#include "weir/alert/metadata_table.h"

namespace weir::alert {
namespace {

constexpr std::string_view kOffsetKey = "clock offset";
// Differences of times within this bound cannot overflow.
constexpr TimestampUs kClockTimeMax = INT64_MAX / 4;

}  // namespace

void AlertClock::on_restored() {
  offset_us_ = find_metadata(metadata_, kOffsetKey);
  is_resuming_ = offset_us_.has_value();
}

TimestampUs AlertClock::advance(TimestampUs watermark, TimestampUs now) {
  const bool has_records = std::exchange(has_records_, false);
  if (has_records) {
    idle_us_ = 0;
    is_resuming_ = false;
  }
  if (watermark < -kClockTimeMax || watermark > kClockTimeMax) return watermark;
  const TimestampUs before = std::exchange(watermark_, watermark);
  const bool has_advanced = !has_records && before != streams::kNoTime && watermark > before;
  if (has_advanced) idle_us_ += std::min(watermark - before, kTickUs);

  const int64_t offset_us = watermark - now;
  if (!offset_us_ || offset_us - *offset_us_ >= kTickUs || (has_records && *offset_us_ - offset_us >= kTickUs)) {
    store(offset_us);
    return watermark;
  }
  return is_resuming_ && has_advanced && is_idle() ? std::max(watermark, now + *offset_us_) : watermark;
}

void AlertClock::resume_at(int64_t offset_us) {
  if (!offset_us_ || offset_us > *offset_us_) store(offset_us);
  is_resuming_ = true;
}

void AlertClock::store(int64_t offset_us) {
  offset_us_ = offset_us;
  put_metadata(metadata_, kOffsetKey, offset_us);
}

}  // namespace weir::alert
