// The operator of a kWindow that has a method (time_steps.h).
//
// Invariants:
// - A row without a time is in no window. It is counted and skipped.
// - WindowOutput::kWindows: a row is skipped for each of its windows that has closed, and is counted as late once. For the other
//   outputs, the group above does that.
#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/time_text.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/ops/time/time_steps.h"
#include "weir/streams/ops/time/window_grid.h"

namespace weir::streams {
namespace {

// Emits `rows` of `delta`, which are in ascending order, with two more columns.
void emit_windowed(const SchemaPtr& schema, const Batch& delta, const std::vector<uint32_t>& rows, columnar::ColumnPtr starts,
                   columnar::ColumnPtr ends, Output& out) {
  if (rows.empty()) return;
  const bool is_whole = rows.size() == delta.rows && std::ranges::adjacent_find(rows) == rows.end();
  Batch result = is_whole ? delta : pick(delta, rows);
  result.schema = schema;
  result.columns.push_back(std::move(starts));
  result.columns.push_back(std::move(ends));
  out.batches.push_back(std::move(result));
}

class WindowCopies final : public Operator {
 public:
  WindowCopies(const PlanNode& plan, const std::string& name, std::optional<Closing> closing)
      : schema_(plan.schema), time_column_(plan.time_column), grid_(shape_of(plan)), closing_(closing), closed_(name) {}

  std::vector<Table*> tables() override { return {&closed_.table()}; }

  Step change(size_t, const Batch& delta, Output& out) override {
    const columnar::Column& times = *delta.columns[time_column_];
    const int64_t closed = closed_.get();
    const bool has_copies = grid_.slices_per_window() > 1;
    columnar::ColumnBuilder starts(times.type);
    columnar::ColumnBuilder ends(times.type);
    starts.reserve(delta.rows);
    ends.reserve(delta.rows);
    rows_.clear();
    for (size_t bytes = 0; rows_.size() < columnar::kBatchRowsMax && bytes < kStepBytesMax;) {
      if (next_window_ > last_window_) {
        if (next_row_ == delta.rows) break;
        begin_row(delta, next_row_++, closed, out);
        if (has_copies) row_bytes_ = value_bytes(delta, next_row_ - 1);
        continue;
      }
      if (next_window_ != bounds_.window) bounds_ = {next_window_, grid_.start_of(next_window_), grid_.end_of(next_window_)};
      rows_.push_back(next_row_ - 1);
      starts.add(bounds_.start);
      ends.add(bounds_.end);
      bytes += row_bytes_;
      ++next_window_;
    }
    emit_windowed(schema_, delta, rows_, starts.finish(), ends.finish(), out);
    if (next_row_ < delta.rows || next_window_ <= last_window_) return Step::kMoreOutput;
    next_row_ = 0;
    return Step::kDone;
  }

  Step finish_epoch(const Frontier& at, Output&) override {
    if (closing_) closed_.advance(grid_.last_window_until(closing_->closed_at(at.watermark)));
    return Step::kDone;
  }

 private:
  // Finds the open windows of a row.
  void begin_row(const Batch& delta, uint32_t row, int64_t closed, Output& out) {
    const columnar::Column& times = *delta.columns[time_column_];
    const auto time = times.get<TimestampUs>(row);
    if (times.is_null(row) || !grid_.accepts(time)) return count_untimed(delta, row, out);
    const int64_t slice = grid_.slice_of(time);
    next_window_ = std::max(slice, closed + 1);
    last_window_ = grid_.last_window(slice);
    if (slice > closed) return;
    if (closing_) closing_->count_late(row, out);
  }

  struct Bounds {
    int64_t window = kNoTime;
    TimestampUs start = 0;
    TimestampUs end = 0;
  };

  SchemaPtr schema_;
  size_t time_column_;
  WindowGrid grid_;
  std::optional<Closing> closing_;
  StoredTime closed_;  // the number of the last closed window
  Bounds bounds_;      // of the latest window
  // The point at which change() resumes: the remaining windows of the row before `next_row_`.
  uint32_t next_row_ = 0;
  int64_t next_window_ = 1;
  int64_t last_window_ = 0;
  size_t row_bytes_ = 0;
  // Per-call state.
  std::vector<uint32_t> rows_;
};

class WindowPositions final : public Operator {
 public:
  WindowPositions(const PlanNode& plan, WindowOutput output) : schema_(plan.schema), time_column_(plan.time_column) {
    if (output == WindowOutput::kSlices) grid_.emplace(shape_of(plan));
  }

  Step change(size_t, const Batch& delta, Output& out) override {
    const columnar::Column& times = *delta.columns[time_column_];
    columnar::ColumnBuilder positions(times.type);
    positions.reserve(delta.rows);
    rows_.clear();
    for (uint32_t row = 0; row < delta.rows; ++row) {
      const auto time = times.get<TimestampUs>(row);
      if (times.is_null(row) || (grid_ && !grid_->accepts(time))) {
        count_untimed(delta, row, out);
        continue;
      }
      rows_.push_back(row);
      positions.add(grid_ ? grid_->slice_of(time) : time);
    }
    const columnar::ColumnPtr column = positions.finish();
    emit_windowed(schema_, delta, rows_, column, column, out);
    return Step::kDone;
  }

 private:
  SchemaPtr schema_;
  size_t time_column_;
  std::optional<WindowGrid> grid_;
  std::vector<uint32_t> rows_;
};

std::string describe_window_length(WindowLength length) {
  return columnar::interval_text({.months = length.months(), .microseconds = length.is_in_months ? 0 : length.us});
}

std::string describe_window_offset(const PlanNode& window) {
  using columnar::detail::kDayUs;
  const WindowCalendar& calendar = window.calendar;
  if (calendar.offset_months == 0 && calendar.offset_us == 0) return "";
  const columnar::Interval offset{.months = calendar.offset_months,
                                  .days = static_cast<int32_t>(calendar.offset_us / kDayUs),
                                  .microseconds = calendar.offset_us % kDayUs};
  std::string text = ", offset " + columnar::interval_text(offset);
  const WindowLength period = window.window_kind == PlanNode::WindowKind::kCumulate ? length_of(window) : slide_of(window);
  if (period.is_in_months || period.us % (7 * kDayUs) != 0) return text;
  constexpr const char* kWeekdays[] = {"Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"};
  return fmt::format("{} (from {})", text, kWeekdays[columnar::detail::weekday_of(offset.days)]);
}

}  // namespace

std::string describe_window(const PlanNode& window) {
  const std::string& time = window.inputs.front()->schema->fields[window.time_column].name;
  const std::string size = describe_window_length(length_of(window));
  const std::string slide = describe_window_length(slide_of(window));
  const std::string alignment =
      describe_window_offset(window) + (window.time_zone.empty() ? "" : ", time zone " + window.time_zone);
  if (window.window_kind == PlanNode::WindowKind::kSession) return fmt::format("session window on {}, gap {}", time, size);
  if (window.window_kind == PlanNode::WindowKind::kCumulate)
    return fmt::format("cumulative window on {}, size {}, step {}{}", time, size, slide, alignment);
  if (window.slide_us == 0) return fmt::format("tumbling window on {}, size {}{}", time, size, alignment);
  return fmt::format("hopping window on {}, size {}, slide {}{}", time, size, slide, alignment);
}

std::string TimeWindowMethod::stored_text(const PlanNode& /*step*/) const {
  return fmt::format("window 1 output {} {}", static_cast<int>(output), closing ? closing->stored_text() : "open");
}

MethodLayout TimeWindowMethod::layout(const PlanNode& /*step*/) const {
  return {.text = fmt::format("window {}", static_cast<int>(output)), .limits_us = limits_of(closing)};
}

std::string TimeWindowMethod::describe(const PlanNode& step) const {
  return describe_window(step) + (output == WindowOutput::kSlices ? ", in slices" : "");
}

StepState TimeWindowMethod::state(const PlanNode& /*step*/) const { return {}; }

// The windows may close later than the time column implies, or never.
void TimeWindowMethod::refine(const PlanNode& step, const std::vector<PlanProperties>& /*inputs*/,
                              PlanProperties& properties) const {
  const size_t start = step.inputs.front()->schema->fields.size();
  if (!closing) std::erase_if(properties.watermark_columns, [&](const WatermarkColumn& one) { return one.column >= start; });
  const WatermarkColumn* const end = properties.watermark_column(start + 1);
  if (!closing || end == nullptr) return;
  const int64_t later_us = closing->lag_us - end->lag_us;
  for (WatermarkColumn& column : properties.watermark_columns) {
    if (column.column >= start) column.lag_us += later_us;
  }
}

std::unique_ptr<Operator> TimeWindowMethod::make_operator(const PlanNode& step, const std::string& name) const {
  WEIR_ASSERT((output == WindowOutput::kTimes) == (step.window_kind == PlanNode::WindowKind::kSession));
  if (output == WindowOutput::kWindows) return std::make_unique<WindowCopies>(step, name, closing);
  return std::make_unique<WindowPositions>(step, output);
}

}  // namespace weir::streams
