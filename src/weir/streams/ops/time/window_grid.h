// The boundaries of TUMBLE, HOP and CUMULATE windows. Time is divided into numbered slices of one slide each. A window consists
// of consecutive slices, and has the number of its last one.
//
// Invariants:
// - In UTC, slices begin at multiples of the slide since 1970-01-01, plus the offset. This also holds before 1970.
// - In a time zone, a slice begins when the local clock first reaches such a time, so a day has 23 to 25 hours.
// - Slices of an hour or less follow only the part of a clock change that is not a multiple of their length, so a repeated hour
//   has slices of its own. Without WindowCalendar::follows_clock, they keep the zone's offset of 2025-01-01.
// - The windows of CUMULATE start where tumbling windows of the full size would.
#pragma once

#include <cstdint>
#include <optional>

#include "weir/columnar/time/time_zone.h"
#include "weir/streams/plan.h"

namespace weir::streams {

// A size or a slide.
struct WindowLength {
  int64_t us = 0;  // WindowCalendar::kMonthUs for each month
  bool is_in_months = false;

  int32_t months() const { return is_in_months ? static_cast<int32_t>(us / WindowCalendar::kMonthUs) : 0; }
};
inline WindowLength length_of(const WindowShape& window) { return {window.window_us, window.calendar.has_size_in_months}; }
inline WindowLength length_of(const PlanNode& window) { return length_of(shape_of(window)); }
// That of TUMBLE is its size.
inline WindowLength slide_of(const WindowShape& window) {
  return window.slide_us == 0 ? length_of(window) : WindowLength{window.slide_us, window.calendar.has_slide_in_months};
}
inline WindowLength slide_of(const PlanNode& window) { return slide_of(shape_of(window)); }

// Whether the lengths are positive and fit each other, and the time zone is known.
bool is_valid(const WindowShape& window);

class WindowGrid {
 public:
  // `window` is valid, and is not a session.
  explicit WindowGrid(const WindowShape& window);

  // Whether the bounds of all windows that contain `time` can be represented.
  bool accepts(TimestampUs time) const { return time >= -time_max_ && time <= time_max_; }
  int64_t slice_of(TimestampUs time) { return slices_.index_of(time); }
  // The windows that contain a slice are those from its own number to last_window().
  int64_t last_window(int64_t slice);
  int64_t first_slice(int64_t window);
  TimestampUs start_of(int64_t window) { return slices_.begin_of(first_slice(window)); }
  TimestampUs end_of(int64_t window) { return slices_.begin_of(window + 1); }
  // The last window that ends at or before `time`; kNoTime if there is none.
  int64_t last_window_until(TimestampUs time);
  // The size of a window in slices. That of CUMULATE varies with months and time zones.
  int64_t slices_per_window() const { return slices_per_window_; }

 private:
  // Consecutive intervals of one length.
  class Intervals {
   public:
    Intervals(WindowLength length, const WindowCalendar& calendar, const columnar::TimeZone& zone);
    int64_t index_of(TimestampUs time) {
      if (time < begin_ || time >= end_) find(time);
      return index_;
    }
    TimestampUs begin_of(int64_t index) {
      const int64_t local = (months_ == 0 ? index * length_us_ : first_day_us(index)) + offset_us_;
      return zone_ ? first_moment_at(local) : local - zone_offset_us_;
    }

   private:
    void find(TimestampUs time);
    // For a length in months: the local time at which the first month of an interval begins.
    int64_t first_day_us(int64_t index) const;
    // The offset from UTC of the clock that the intervals follow.
    int64_t clock_offset_at(TimestampUs time);
    // When that clock first reaches `local`.
    TimestampUs first_moment_at(int64_t local);

    int64_t length_us_;
    int32_t months_;  // if not zero, the length
    int32_t offset_months_;
    int64_t offset_us_;
    int64_t zone_offset_us_;                       // on 2025-01-01
    std::optional<columnar::ZoneConverter> zone_;  // set if the intervals follow a clock that changes
    // The interval that was found last.
    int64_t index_ = 0;
    TimestampUs begin_ = 0;
    TimestampUs end_ = 0;
  };

  WindowGrid(const WindowShape& window, const columnar::TimeZone& zone);
  // CUMULATE: the first slice of the period that contains `slice`, or of a later period.
  int64_t first_slice_of_period(int64_t slice, int64_t periods_later);

  Intervals slices_;
  std::optional<Intervals> periods_;  // CUMULATE: the longest windows
  int64_t slices_per_window_;
  TimestampUs time_max_;
};

}  // namespace weir::streams
