#include "weir/streams/ops/time/window.h"

#include "weir/base/assert.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/ops/time/closing.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {

using columnar::Column;
using columnar::ColumnBuilder;
using columnar::TypeKind;

namespace {

constexpr std::string_view kClosedKey = "until";

TimestampUs window_start(TimestampUs time, int64_t size_us) {
  const int64_t into = time % size_us;
  return time - into - (into < 0 ? size_us : 0);
}

}  // namespace

Window::Window(const PlanNode& plan, const std::string& name)
    : schema_(plan.schema),
      time_column_(plan.time_column),
      size_us_(plan.window_us),
      slide_us_(plan.slide_us == 0 ? plan.window_us : plan.slide_us),
      closed_(name, Table::Order::kHashed) {
  const auto& fields = plan.inputs.at(0)->schema->fields;
  const TypeKind time = fields.at(time_column_).type.kind;
  WEIR_ASSERT(plan.kind == PlanNode::Kind::kWindow && size_us_ > 0 && schema_->fields.size() == fields.size() + 2, size_us_);
  WEIR_ASSERT(time == TypeKind::kTimestamp || time == TypeKind::kTimestamptz, static_cast<int>(time));
}

TimestampUs Window::closed_until() const {
  const auto row = closed_.find(kClosedKey);
  if (!row) return kNoTime;
  WEIR_ASSERT(row->size() == sizeof(TimestampUs), row->size());
  return load_stored<TimestampUs>(*row);
}

Step Window::change(size_t, const Batch& delta, Output& out) {
  const TimestampUs closed = closed_until();
  if (next_window_offset_ == 0) is_late_.assign(delta.rows, 0);
  const size_t delta_bytes = memory_bytes(delta);
  // The latest window of each row, then the earlier ones that still contain it.
  for (size_t bytes = 0; next_window_offset_ < size_us_; next_window_offset_ += slide_us_, bytes += delta_bytes) {
    if (bytes >= kStepBytesMax) return Step::kMoreOutput;
    add_windows(delta, next_window_offset_, closed, is_late_, out);
  }
  next_window_offset_ = 0;
  for (uint32_t row = 0; row < delta.rows; ++row) {
    if (is_late_[row] == 0 || delta.weight(row) <= 0) continue;
    out.add_late(row, "the watermark was more than a day past the end of its window");
  }
  return Step::kDone;
}

void Window::add_windows(const Batch& delta, int64_t back, TimestampUs closed, std::vector<char>& is_late, Output& out) const {
  const Column& times = *delta.columns[time_column_];
  ColumnBuilder starts(times.type);
  ColumnBuilder ends(times.type);
  starts.reserve(delta.rows);
  ends.reserve(delta.rows);
  std::vector<uint32_t> rows;
  rows.reserve(delta.rows);
  for (uint32_t row = 0; row < delta.rows; ++row) {
    // Values at the extremes of int64, such as infinity, are not valid event times.
    const auto time = times.get<TimestampUs>(row);
    const bool is_time = !times.is_null(row) && time > INT64_MIN + 2 * size_us_ && time < INT64_MAX - size_us_;
    if (!is_time && back == 0) count_untimed(delta, row, out);
    const TimestampUs start = is_time ? window_start(time, slide_us_) - back : 0;
    const bool is_in = is_time && time < start + size_us_;
    const bool is_closed = is_in && start + size_us_ <= closed;
    if (is_closed) is_late[row] = 1;
    if (is_in && !is_closed) rows.push_back(row);
    starts.add(start);
    ends.add(start + size_us_);
  }
  if (rows.empty()) return;
  Batch result = delta;
  result.schema = schema_;
  result.columns.push_back(starts.finish());
  result.columns.push_back(ends.finish());
  out.batches.push_back(rows.size() < delta.rows ? pick(result, rows) : std::move(result));
}

Step Window::finish_epoch(const Frontier& at, Output&) {
  if (at.watermark < kNoTime + kWindowRetentionUs + size_us_) return Step::kDone;
  // Round to a window boundary, so that the row rarely changes.
  const TimestampUs closed = window_start(at.watermark - kWindowRetentionUs, slide_us_);
  if (closed <= closed_until()) return Step::kDone;
  closed_.put(kClosedKey, {reinterpret_cast<const char*>(&closed), sizeof closed});
  return Step::kDone;
}

}  // namespace weir::streams
