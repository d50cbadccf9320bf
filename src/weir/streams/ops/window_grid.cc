#include "weir/streams/ops/window_grid.h"

#include <algorithm>

#include "weir/base/assert.h"

namespace weir::streams {
namespace {

constexpr int64_t kGridHourUs = int64_t{3600} * 1'000'000;
// No change of a zone's offset is larger.
constexpr int64_t kGridZoneChangeMaxUs = 48 * kGridHourUs;
// 2025-01-01
constexpr TimestampUs kGridOffsetTime = int64_t{1'735'689'600} * 1'000'000;

columnar::TimeZone zone_of_window(const PlanNode& window) {
  if (window.time_zone.empty()) return {};
  std::optional<columnar::TimeZone> zone = columnar::TimeZone::find(window.time_zone);
  if (!zone) zone = columnar::TimeZone::find_setting(window.time_zone);
  WEIR_ASSERT(zone.has_value(), window.time_zone);
  return *zone;
}

}  // namespace

WindowGrid::Intervals::Intervals(int64_t length_us, const columnar::TimeZone& zone) : length_us_(length_us) {
  if (zone.is_fixed() || length_us <= kGridHourUs) {
    offset_us_ = zone.period_at(kGridOffsetTime).offset_us;
  } else {
    zone_.emplace(zone);
  }
}

void WindowGrid::Intervals::find(TimestampUs time) {
  const int64_t local = zone_ ? zone_->to_local(time) : time + offset_us_;
  index_ = local / length_us_ - (local % length_us_ < 0 ? 1 : 0);
  // After the clock is set back, it may show a time of an interval that has ended.
  while (begin_of(index_ + 1) <= time) ++index_;
  begin_ = begin_of(index_);
  end_ = begin_of(index_ + 1);
}

TimestampUs WindowGrid::Intervals::local_begin_of(int64_t index) {
  const int64_t local = index * length_us_;
  const TimestampUs moment = zone_->to_utc(local);
  const columnar::ZonePeriod period = zone_->period_at(moment);
  if (moment + period.offset_us != local) return period.begin;  // the clock skips this time
  if (moment - kGridZoneChangeMaxUs > period.begin) return moment;
  const TimestampUs earlier = local - zone_->zone().period_at(period.begin - 1).offset_us;
  return earlier < period.begin ? earlier : moment;
}

WindowGrid::WindowGrid(const PlanNode& window)
    : WindowGrid(window, window.slide_us == 0 ? window.window_us : window.slide_us, zone_of_window(window)) {}

WindowGrid::WindowGrid(const PlanNode& window, int64_t slide_us, const columnar::TimeZone& zone)
    : slices_(slide_us, zone),
      slices_per_window_(window.window_us / slide_us),
      time_max_(INT64_MAX - 4 * window.window_us - 4 * kGridZoneChangeMaxUs) {
  WEIR_ASSERT(window.window_kind != PlanNode::WindowKind::kSession && window.window_us % slide_us == 0, window.window_us,
              slide_us);
  if (window.window_kind == PlanNode::WindowKind::kCumulate) periods_.emplace(window.window_us, zone);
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
