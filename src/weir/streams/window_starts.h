// Relates window_start to the end of its window. The lag of such a column (plan_properties.h) assumes the longest window, which
// alone would close February three days late. Immutable.
//
// The "due time" of a value is the value, less the time by which its window is shorter than the longest. A value closes when the
// watermark reaches its due time plus the lag.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "weir/streams/ops/time/window_grid.h"
#include "weir/streams/plan_properties.h"

namespace weir::streams {

using WindowStartsPtr = std::shared_ptr<const WindowStarts>;

class WindowStarts {
 public:
  // `window` is valid, and is not a session. The column is window_start plus `shift_us`.
  explicit WindowStarts(WindowShape window, int64_t shift_us = 0);

  const WindowShape& window() const { return window_; }
  int64_t shift_us() const { return shift_us_; }
  int64_t longest_us() const { return longest_us_; }
  TimestampUs due_time_of(TimestampUs value) const;
  // The greatest value whose due time is at most `time`.
  TimestampUs last_due_at(TimestampUs time) const;
  // Whether each of these windows lies within one slide of `outer`.
  bool nests_in(const PlanNode& outer) const;

  // These accept null, and then return it.
  // For the column plus `shift_us`.
  static WindowStartsPtr shifted(const WindowStartsPtr& starts, int64_t shift_us);
  // For a column with values of both; null if their windows differ.
  static WindowStartsPtr common(const WindowStartsPtr& a, const WindowStartsPtr& b);
  // Null if every value is its own due time.
  static WindowStartsPtr if_variable(const WindowStartsPtr& starts);

 private:
  WindowShape window_;
  WindowGrid grid_;  // each lookup uses a copy, because a grid has a cache and threads share a plan
  int64_t longest_us_;
  int64_t shift_us_;
};

// How long after its end `window` can receive rows, if its time column is `time`.
int64_t window_input_lag_us(const PlanNode& window, const WatermarkColumn& time);

// The due time of `time`, an expression over `input`. That is `time` itself, unless it is a shifted start of variable windows.
ExpressionPtr with_due_time(ExpressionPtr time, const PlanNode& input);
ExpressionPtr make_due_time(const ExpressionPtr& time, WindowStartsPtr starts);
// Null unless `time` is a result of make_due_time().
WindowStartsPtr starts_of_due_time(const columnar::Expression& time);
// The argument of with_due_time(), which is an upper bound of its result.
const columnar::Expression& without_due_time(const columnar::Expression& time);

}  // namespace weir::streams
