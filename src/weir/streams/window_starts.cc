#include "weir/streams/window_starts.h"

#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/columnar/expression/compound.h"
#include "weir/columnar/time/calendar.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/shifted_watermark.h"

namespace weir::streams {
namespace {

// The most by which a change of a zone's offset lengthens a window.
constexpr int64_t kWindowLengtheningMaxUs = 2 * columnar::detail::kHourUs;
constexpr std::string_view kDueTimeFunction = "adjust_to_window_length";

class DueTimeExpression final : public columnar::Compound {
 public:
  DueTimeExpression(const ExpressionPtr& time, WindowStartsPtr starts)
      : Compound(time->type(), {time}, false), starts_(std::move(starts)) {}

  std::string_view function() const override { return kDueTimeFunction; }
  std::string text() const override { return fmt::format("{}({})", kDueTimeFunction, arguments()[0]->text()); }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    return std::make_shared<DueTimeExpression>(arguments()[0]->substitute(by), starts_);
  }

  columnar::ColumnPtr evaluate(const columnar::Batch& batch, columnar::Selection selected,
                               columnar::RowErrors& errors) const override {
    const columnar::ColumnPtr values = arguments()[0]->evaluate(batch, selected, errors);
    columnar::ColumnBuilder times(type());
    TimestampUs previous = kNoTime;
    TimestampUs due = kNoTime;
    for (uint32_t row = 0; row < batch.rows; ++row) {
      if (values->is_null(row)) {
        times.add_null();
        continue;
      }
      const auto value = values->get<TimestampUs>(row);
      if (value != std::exchange(previous, value)) due = starts_->due_time_of(value);
      times.add(due);
    }
    return times.finish();
  }

 private:
  WindowStartsPtr starts_;
};

}  // namespace

WindowStarts::WindowStarts(const PlanNode& window)
    : grid_(window),
      kind_(window.window_kind),
      size_us_(window.window_us),
      slide_us_(window.slide_us),
      time_zone_(window.time_zone),
      calendar_(window.calendar),
      longest_us_(window.window_us + (window.time_zone.empty() ? 0 : kWindowLengtheningMaxUs)) {}

TimestampUs WindowStarts::due_time_of(TimestampUs value) const {
  const TimestampUs start = shifted_time(value, -shift_us_);
  if (!grid_.accepts(start)) return value;
  WindowGrid grid = grid_;
  return shifted_time(grid.end_of(grid.last_window(grid.slice_of(start))), shift_us_ - longest_us_);
}

TimestampUs WindowStarts::last_due_at(TimestampUs time) const {
  const TimestampUs end = shifted_time(time, longest_us_ - shift_us_);
  if (!grid_.accepts(end)) return time;
  WindowGrid grid = grid_;
  return shifted_time(grid.start_of(grid.last_window_until(end) + 1), shift_us_ - 1);
}

bool WindowStarts::nests_in(const PlanNode& outer) const {
  using columnar::detail::kDayUs;
  using columnar::detail::kHourUs;
  const bool is_hopping = kind_ == PlanNode::WindowKind::kFixed && slide_us_ != 0;
  if (shift_us_ != 0 || is_hopping || time_zone_ != outer.time_zone) return false;
  const WindowLength slide = slide_of(outer);
  const int64_t apart_us = outer.calendar.offset_us - calendar_.offset_us;
  if (calendar_.has_size_in_months) {
    const int64_t months_apart_us = (outer.calendar.offset_months - calendar_.offset_months) * WindowCalendar::kMonthUs;
    return slide.is_in_months && slide.us % size_us_ == 0 && apart_us == 0 && months_apart_us % size_us_ == 0;
  }
  const int64_t outer_step_us = slide.is_in_months ? kDayUs : slide.us;
  if (!time_zone_.empty() && (slide_us_ == 0 ? size_us_ : slide_us_) <= kHourUs) {
    // A short slice can span a change of the clock, at which a longer window may begin.
    const bool is_at_midnight = outer_step_us % kDayUs == 0 && outer.calendar.offset_us % kDayUs == 0;
    if (!calendar_.follows_clock || !is_at_midnight || kHourUs % size_us_ != 0) return false;
  }
  return outer_step_us % size_us_ == 0 && apart_us % size_us_ == 0;
}

WindowStartsPtr WindowStarts::shifted(const WindowStartsPtr& starts, int64_t shift_us) {
  if (starts == nullptr || shift_us == 0) return starts;
  auto result = std::make_shared<WindowStarts>(*starts);
  result->shift_us_ += shift_us;
  return result;
}

WindowStartsPtr WindowStarts::common(const WindowStartsPtr& a, const WindowStartsPtr& b) {
  const auto definition = [](const WindowStarts& of) {
    return std::tie(of.kind_, of.size_us_, of.slide_us_, of.time_zone_, of.calendar_, of.shift_us_);
  };
  return a != nullptr && b != nullptr && definition(*a) == definition(*b) ? a : nullptr;
}

WindowStartsPtr WindowStarts::if_variable(const WindowStartsPtr& starts) {
  return starts != nullptr && (starts->calendar_.has_size_in_months || starts->calendar_.follows_clock) ? starts : nullptr;
}

int64_t window_input_lag_us(const PlanNode& window, const WatermarkColumn& time) {
  // The last day of a month ends with the month. Other windows keep the lag that their stored plans have.
  const bool ends_together = window.calendar != WindowCalendar{} && time.starts != nullptr && time.starts->nests_in(window);
  return time.lag_us - (ends_together ? time.starts->longest_us() : 0);
}

ExpressionPtr with_due_time(ExpressionPtr time, const PlanNode& input) {
  const std::optional<WatermarkColumn> column = shifted_watermark(*time, properties_of(input));
  WindowStartsPtr starts = column ? WindowStarts::if_variable(column->starts) : nullptr;
  if (starts == nullptr) return time;
  return std::make_shared<DueTimeExpression>(time, std::move(starts));
}

const columnar::Expression& without_due_time(const columnar::Expression& time) {
  return time.function() == kDueTimeFunction ? *time.operands()[0] : time;
}

}  // namespace weir::streams
