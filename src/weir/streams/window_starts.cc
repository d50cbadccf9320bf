#include "weir/streams/window_starts.h"

#include <string_view>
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

  const WindowStartsPtr& starts() const { return starts_; }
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

WindowStarts::WindowStarts(WindowShape window, int64_t shift_us)
    : window_(std::move(window)),
      grid_(window_),
      longest_us_(window_.window_us + (window_.time_zone.empty() ? 0 : kWindowLengtheningMaxUs)),
      shift_us_(shift_us) {}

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
  const bool is_hopping = window_.window_kind == PlanNode::WindowKind::kFixed && window_.slide_us != 0;
  if (shift_us_ != 0 || is_hopping || window_.time_zone != outer.time_zone) return false;
  const WindowLength slide = slide_of(outer);
  const int64_t apart_us = outer.calendar.offset_us - window_.calendar.offset_us;
  if (window_.calendar.has_size_in_months) {
    const int64_t months_apart_us = (outer.calendar.offset_months - window_.calendar.offset_months) * WindowCalendar::kMonthUs;
    return slide.is_in_months && slide.us % window_.window_us == 0 && apart_us == 0 && months_apart_us % window_.window_us == 0;
  }
  const int64_t outer_step_us = slide.is_in_months ? kDayUs : slide.us;
  if (!window_.time_zone.empty() && (window_.slide_us == 0 ? window_.window_us : window_.slide_us) <= kHourUs) {
    // A short slice can span a change of the clock, at which a longer window may begin.
    const bool is_at_midnight = outer_step_us % kDayUs == 0 && outer.calendar.offset_us % kDayUs == 0;
    if (!window_.calendar.follows_clock || !is_at_midnight || kHourUs % window_.window_us != 0) return false;
  }
  return outer_step_us % window_.window_us == 0 && apart_us % window_.window_us == 0;
}

WindowStartsPtr WindowStarts::shifted(const WindowStartsPtr& starts, int64_t shift_us) {
  if (starts == nullptr || shift_us == 0) return starts;
  auto result = std::make_shared<WindowStarts>(*starts);
  result->shift_us_ += shift_us;
  return result;
}

WindowStartsPtr WindowStarts::common(const WindowStartsPtr& a, const WindowStartsPtr& b) {
  return a != nullptr && b != nullptr && a->window_ == b->window_ && a->shift_us_ == b->shift_us_ ? a : nullptr;
}

WindowStartsPtr WindowStarts::if_variable(const WindowStartsPtr& starts) {
  return starts != nullptr && (starts->window_.calendar.has_size_in_months || starts->window_.calendar.follows_clock) ? starts
                                                                                                                      : nullptr;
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
  return make_due_time(time, std::move(starts));
}

ExpressionPtr make_due_time(const ExpressionPtr& time, WindowStartsPtr starts) {
  return std::make_shared<DueTimeExpression>(time, std::move(starts));
}

WindowStartsPtr starts_of_due_time(const columnar::Expression& time) {
  const auto* const due = dynamic_cast<const DueTimeExpression*>(&time);
  return due == nullptr ? nullptr : due->starts();
}

const columnar::Expression& without_due_time(const columnar::Expression& time) {
  return time.function() == kDueTimeFunction ? *time.operands()[0] : time;
}

}  // namespace weir::streams
