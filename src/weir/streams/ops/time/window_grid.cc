#include "weir/streams/ops/time/window_grid.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/columnar/time/calendar.h"

namespace weir::streams {
namespace {

constexpr int64_t kGridHourUs = int64_t{3600} * 1'000'000;
// No change of a zone's offset is larger.
constexpr int64_t kGridZoneChangeMaxUs = 48 * kGridHourUs;
// 2025-01-01
constexpr TimestampUs kGridOffsetTime = int64_t{1'735'689'600} * 1'000'000;

std::optional<columnar::TimeZone> find_window_zone(const WindowShape& window) {
  if (window.time_zone.empty()) return columnar::TimeZone();
  return columnar::TimeZone::find(window.time_zone).or_else([&] { return columnar::TimeZone::find_setting(window.time_zone); });
}

columnar::TimeZone zone_of_window(const WindowShape& window) {
  const std::optional<columnar::TimeZone> zone = find_window_zone(window);
  WEIR_ASSERT(zone.has_value(), window.time_zone);
  return *zone;
}

}  // namespace

bool is_valid(const WindowShape& window) {
  constexpr int64_t kLengthMaxUs = INT64_MAX / 4;
  if (window.window_us <= 0 || window.window_us > kLengthMaxUs || window.slide_us < 0 || !find_window_zone(window)) return false;
  return window.window_kind == PlanNode::WindowKind::kSession || window.window_us % slide_of(window).us == 0;
}

WindowGrid::Intervals::Intervals(WindowLength length, const WindowCalendar& calendar, const columnar::TimeZone& zone)
    : length_us_(length.us),
      months_(length.months()),
      offset_months_(calendar.offset_months),
      offset_us_(calendar.offset_us),
      zone_offset_us_(zone.period_at(kGridOffsetTime).offset_us) {
  if (!zone.is_fixed() && (length.us > kGridHourUs || calendar.follows_clock)) zone_.emplace(zone);
}

int64_t WindowGrid::Intervals::first_day_us(int64_t index) const {
  namespace calendar = columnar::detail;
  const int64_t months = index * months_ + offset_months_;
  const int64_t years = calendar::floor_divide(months, 12);
  return calendar::days_of({.year = 1970 + years, .month = static_cast<int>(months - years * 12) + 1}) * calendar::kDayUs;
}

int64_t WindowGrid::Intervals::clock_offset_at(TimestampUs time) {
  if (!zone_) return zone_offset_us_;
  const int64_t offset_us = zone_->period_at(time).offset_us;
  return length_us_ > kGridHourUs ? offset_us : zone_offset_us_ + (offset_us - zone_offset_us_) % length_us_;
}

void WindowGrid::Intervals::find(TimestampUs time) {
  namespace calendar = columnar::detail;
  const int64_t local = time + clock_offset_at(time) - offset_us_;
  if (months_ == 0) {
    index_ = calendar::floor_divide(local, length_us_);
  } else {
    const calendar::CivilDate date = calendar::civil_of(calendar::floor_days(local));
    index_ = calendar::floor_divide((date.year - 1970) * 12 + date.month - 1 - offset_months_, months_);
  }
  // After the clock is set back, it may show a time of an interval that has ended.
  while (begin_of(index_ + 1) <= time) ++index_;
  begin_ = begin_of(index_);
  end_ = begin_of(index_ + 1);
}

TimestampUs WindowGrid::Intervals::first_moment_at(int64_t local) {
  if (length_us_ <= kGridHourUs) {
    // The result is less than one length away from where the offset of 2025 puts it.
    const TimestampUs by_old_offset = local - clock_offset_at(local - zone_offset_us_ - length_us_);
    const TimestampUs by_new_offset = local - clock_offset_at(by_old_offset);
    return std::max(by_new_offset, zone_->period_at(by_old_offset).begin);
  }
  const TimestampUs moment = zone_->to_utc(local);
  const columnar::ZonePeriod period = zone_->period_at(moment);
  if (moment + period.offset_us != local) return period.begin;  // the clock skips this time
  if (moment - kGridZoneChangeMaxUs > period.begin) return moment;
  const TimestampUs earlier = local - zone_->zone().period_at(period.begin - 1).offset_us;
  return earlier < period.begin ? earlier : moment;
}

WindowGrid::WindowGrid(const WindowShape& window) : WindowGrid(window, zone_of_window(window)) {}

WindowGrid::WindowGrid(const WindowShape& window, const columnar::TimeZone& zone)
    : slices_(slide_of(window), window.calendar, zone),
      slices_per_window_(window.window_us / slide_of(window).us),
      time_max_(INT64_MAX - 4 * window.window_us - 4 * kGridZoneChangeMaxUs) {
  WEIR_ASSERT(window.window_kind != PlanNode::WindowKind::kSession && window.window_us % slide_of(window).us == 0,
              window.window_us, window.slide_us);
  if (window.window_kind == PlanNode::WindowKind::kCumulate) periods_.emplace(length_of(window), window.calendar, zone);
}

int64_t WindowGrid::first_slice_of_period(int64_t slice, int64_t periods_later) {
  const TimestampUs begin = periods_->begin_of(periods_->index_of(slices_.begin_of(slice)) + periods_later);
  return slices_.index_of(begin - 1) + 1;
}

int64_t WindowGrid::last_window(int64_t slice) {
  return periods_ ? first_slice_of_period(slice, 1) - 1 : slice + slices_per_window_ - 1;
}

int64_t WindowGrid::first_slice(int64_t window) {
  return periods_ ? first_slice_of_period(window, 0) : window - slices_per_window_ + 1;
}

int64_t WindowGrid::last_window_until(TimestampUs time) {
  return time < -time_max_ ? kNoTime : slice_of(std::min(time, time_max_)) - 1;
}

}  // namespace weir::streams
