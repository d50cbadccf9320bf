// The boundaries of TUMBLE, HOP and CUMULATE windows. Time is divided into numbered slices of one slide each. A window consists
// of consecutive slices, and has the number of its last one.
//
// Invariants:
// - In UTC, slices begin at multiples of the slide since 1970-01-01. This also holds before 1970.
// - In a time zone, a slice that is longer than an hour begins when the local clock first reaches such a multiple, so a day
//   has 23 to 25 hours. Shorter slices all have the same length, and follow the zone's offset on 2025-01-01.
// - The windows of CUMULATE start where tumbling windows of the full size would.
#pragma once

#include <cstdint>
#include <optional>

#include "weir/columnar/time/time_zone.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class WindowGrid {
 public:
  // `window` is of kind kWindow, and is not a session.
  explicit WindowGrid(const PlanNode& window);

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
  // The size of a window in slices. In a time zone, that of CUMULATE varies.
  int64_t slices_per_window() const { return slices_per_window_; }

 private:
  // Consecutive intervals of one length.
  class Intervals {
   public:
    Intervals(int64_t length_us, const columnar::TimeZone& zone);
    int64_t index_of(TimestampUs time) {
      if (time < begin_ || time >= end_) find(time);
      return index_;
    }
    TimestampUs begin_of(int64_t index) { return zone_ ? local_begin_of(index) : index * length_us_ - offset_us_; }

   private:
    void find(TimestampUs time);
    TimestampUs local_begin_of(int64_t index);

    int64_t length_us_;
    int64_t offset_us_ = 0;                        // if `zone_` is not set
    std::optional<columnar::ZoneConverter> zone_;  // set if the intervals follow a clock that changes
    // The interval that was found last.
    int64_t index_ = 0;
    TimestampUs begin_ = 0;
    TimestampUs end_ = 0;
  };

  WindowGrid(const PlanNode& window, int64_t slide_us, const columnar::TimeZone& zone);
  // CUMULATE: the first slice of the period that contains `slice`, or of a later period.
  int64_t first_slice_of_period(int64_t slice, int64_t periods_later);

  Intervals slices_;
  std::optional<Intervals> periods_;  // CUMULATE: the longest windows
  int64_t slices_per_window_;
  TimestampUs time_max_;
};

}  // namespace weir::streams
