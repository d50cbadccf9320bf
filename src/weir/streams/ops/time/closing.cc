#include "weir/streams/ops/time/closing.h"

#include <fmt/core.h>

#include "weir/columnar/time/time_text.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/window_starts.h"

namespace weir::streams {

// A window excludes its end. Any other value can still change while it equals the watermark.
Closing Closing::of(const WatermarkColumn& column, int64_t lateness_us) {
  return {column.lag_us + (column.is_window_bound ? 0 : 1), lateness_us, column.is_window_bound,
          WindowStarts::if_variable(column.starts)};
}

TimestampUs Closing::closed_at(TimestampUs watermark) const {
  const TimestampUs due = shifted_time(watermark, -(lag_us + lateness_us));
  return starts == nullptr ? due : starts->last_due_at(due);
}

std::optional<TimestampUs> Closing::closes_at(std::optional<TimestampUs> value) const {
  if (!value) return std::nullopt;
  return shifted_time(starts == nullptr ? *value : starts->due_time_of(*value), lag_us + lateness_us);
}

void Closing::count_late(uint32_t row, Output& out) const {
  out.add_late(row);
  if (!out.late_reason.empty()) return;
  const char* const what = is_window ? "the end of its window" : "its event time";
  if (lateness_us == 0) {
    out.late_reason = fmt::format("the watermark had passed {}", what);
  } else {
    const std::string lateness = span_text(lateness_us);
    out.late_reason = fmt::format("the watermark was more than {} past {}", lateness == "1 day" ? "a day" : lateness, what);
  }
}

std::string Closing::stored_text() const { return fmt::format("lag {} lateness {}", lag_us, lateness_us); }

std::string Closing::until_text() const {
  const char* const what = is_window ? "the end of its window" : "its event time";
  return lateness_us == 0 ? fmt::format("at {}", what) : fmt::format("{} after {}", span_text(lateness_us), what);
}

void count_untimed(const Batch& delta, uint32_t row, Output& out) {
  if (delta.weight(row) <= 0) return;
  ++out.untimed_rows;
  out.last_untimed_row = row;
}

std::string span_text(int64_t duration_us) {
  constexpr int64_t kDayUs = int64_t{24} * 3600 * 1'000'000;
  return columnar::interval_text({.days = static_cast<int32_t>(duration_us / kDayUs), .microseconds = duration_us % kDayUs});
}

}  // namespace weir::streams
