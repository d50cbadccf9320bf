// When a value of a watermark column closes. Its state is then discarded, and later changes are late.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/operator.h"
#include "weir/streams/plan_properties.h"

namespace weir::streams {

struct Closing {
  // For a column with the given properties.
  static Closing of(const WatermarkColumn& column, int64_t lateness_us);

  // The greatest value that is closed at `watermark`; kNoTime if none is.
  TimestampUs closed_at(TimestampUs watermark) const;
  // The watermark at which `value` closes.
  std::optional<TimestampUs> closes_at(std::optional<TimestampUs> value) const;
  // Counts a row of the current batch as late.
  void count_late(uint32_t row, Output& out) const;
  std::string stored_text() const;
  int64_t limit_us() const { return lag_us + lateness_us; }
  // For StepState::until: "1 day after the end of its window".
  std::string until_text() const;

  int64_t lag_us = 0;  // without lateness, a value closes when the watermark reaches it plus this
  int64_t lateness_us = 0;
  bool is_window = true;                            // the value is the bound of a window
  std::shared_ptr<const WindowStarts> starts = {};  // set if the value is the start of windows whose length varies
};

// For MethodLayout::limits_us.
inline std::vector<int64_t> limits_of(const std::optional<Closing>& closing) {
  return closing ? std::vector{closing->limit_us()} : std::vector<int64_t>();
}

// Counts a row that has no usable time. Its retraction is not counted again.
void count_untimed(const Batch& delta, uint32_t row, Output& out);

// "1 day", "00:05:00"
std::string span_text(int64_t duration_us);

}  // namespace weir::streams
