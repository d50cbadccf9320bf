// The operator for EMIT ON WINDOW CLOSE. It holds each row until its window closes, so its result is append-only.
//
// Invariants: a change of a window that has closed is counted as late and skipped, as is a row without a window.
#include <utility>

#include <fmt/core.h>

#include "weir/streams/ops/convertible.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/ops/time/row_schedule.h"
#include "weir/streams/ops/time/time_steps.h"

namespace weir::streams {
namespace {

class WindowHold final : public Operator, public SchedulingOperator {
 public:
  WindowHold(const PlanNode& plan, const std::string& name, bool is_append_only, std::optional<Closing> closing, size_t column)
      : closing_(closing), column_(column), held_(plan.schema, name + ".held", !is_append_only), progress_(name + ".progress") {}

  std::vector<Table*> tables() override { return {&held_.table(), &progress_.table()}; }
  std::vector<RowSchedule*> schedules() override { return {&held_}; }
  // The rows of windows that have closed here were emitted, and stay as they are.
  void correct(const Batch& changes) override {
    Output late;
    change(0, changes, late);
  }
  size_t pending_bytes() const override { return held_.pending_bytes(); }
  std::optional<TimestampUs> next_watermark_timer() const override {
    return closing_ ? closing_->closes_at(held_.next_time()) : std::nullopt;
  }

  Step change(size_t, const Batch& delta, Output& out) override {
    has_input_ = true;
    if (!closing_) {
      for (uint32_t row = 0; row < delta.rows; ++row) held_.add(0, delta, row, delta.weight(row));
      return Step::kDone;
    }
    const columnar::Column& bounds = *delta.columns[column_];
    const TimestampUs closed = closing_->closed_at(progress_.get());
    for (uint32_t row = 0; row < delta.rows; ++row) {
      const auto bound = bounds.get<TimestampUs>(row);
      if (bounds.is_null(row)) {
        count_untimed(delta, row, out);
      } else if (bound > closed) {
        held_.add(bound, delta, row, delta.weight(row));
      } else {
        closing_->count_late(row, out);
      }
    }
    return Step::kDone;
  }

  Step finish_epoch(const Frontier& at, Output& out) override {
    TimestampUs closed = 0;
    if (closing_) {
      const bool is_due = held_.next_time().value_or(INT64_MAX) <= closing_->closed_at(at.watermark);
      closed = closing_->closed_at(progress_.advance(at.watermark, std::exchange(has_input_, false) || is_due));
    }
    return held_.emit(closed, out) ? Step::kDone : Step::kMoreOutput;
  }

 private:
  std::optional<Closing> closing_;
  size_t column_;
  RowSchedule held_;     // by the value of the column
  StoredTime progress_;  // the watermark
  bool has_input_ = false;
};

}  // namespace

std::string WindowHoldMethod::stored_text(const PlanNode& /*step*/) const {
  return fmt::format("hold 1 append-only {:d} column {} {}", is_append_only, time_column,
                     closing ? closing->stored_text() : "open");
}

MethodLayout WindowHoldMethod::layout(const PlanNode& /*step*/) const {
  return {.text = fmt::format("hold {:d}", is_append_only), .limits_us = limits_of(closing), .watermark_table = ".progress"};
}

std::string WindowHoldMethod::describe(const PlanNode& step) const {
  return closing ? "emit on window close, by " + step.schema->fields[time_column].name : "materialize";
}

StepState WindowHoldMethod::state(const PlanNode& /*step*/) const {
  if (!closing) return {StepState::Growth::kPerRow, "all input rows"};
  return {StepState::Growth::kBounded, "each row", closing->until_text()};
}

// Another column may have closed by the time that a row is emitted, unless it is a bound of the same window.
void WindowHoldMethod::refine(const PlanNode& /*step*/, const std::vector<PlanProperties>& inputs,
                              PlanProperties& properties) const {
  properties = inputs[0];
  properties.is_append_only = true;
  std::erase_if(properties.watermark_columns,
                [&](const WatermarkColumn& column) { return column.column != time_column && !column.is_window_bound; });
  // A window function does not claim the column that it is ordered by.
  if (closing && properties.watermark_column(time_column) == nullptr) {
    const int64_t lag_us = closing->lag_us - (closing->is_window ? 0 : 1);
    properties.watermark_columns.push_back({time_column, lag_us, closing->is_window, closing->starts});
  }
}

std::unique_ptr<Operator> WindowHoldMethod::make_operator(const PlanNode& step, const std::string& name) const {
  return std::make_unique<WindowHold>(step, name, is_append_only, closing, time_column);
}

}  // namespace weir::streams
