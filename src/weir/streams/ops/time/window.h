// The TUMBLE and HOP operator. It appends the bounds of the window that contains a row's time, and emits one row per window if
// windows overlap.
//
// Invariants:
// - Windows begin at multiples of their hop size, which for TUMBLE is their size, since 1970-01-01 UTC. This also holds before
//   1970.
// - A row whose window ended kWindowRetentionUs before the watermark is late. It is counted and skipped, because the state of
//   that window may have expired.
// - A row without a time is in no window. It is counted and skipped.
#pragma once

#include "weir/streams/operator.h"
#include "weir/streams/plan.h"

namespace weir::streams {

// How long after its end a window still accepts rows, in event time.
inline constexpr int64_t kWindowRetentionUs = int64_t{24} * 3600 * 1'000'000;

class Window final : public Operator {
 public:
  // `plan` is of kind kWindow. `name` is the name of the table.
  Window(const PlanNode& plan, const std::string& name);
  Step change(size_t input, const Batch& delta, Output& out) override;
  Step finish_epoch(const Frontier& at, Output& out) override;
  std::vector<Table*> tables() override { return {&closed_}; }

 private:
  TimestampUs closed_until() const;
  // Emits each row for the window that starts `back` before the row's latest window, if that window contains the row.
  void add_windows(const Batch& delta, int64_t back, TimestampUs closed, std::vector<char>& is_late, Output& out) const;

  SchemaPtr schema_;
  size_t time_column_;
  int64_t size_us_;
  int64_t slide_us_;  // the distance between the starts of consecutive windows
  Table closed_;      // one row: windows that end at or before this time are closed
  // The point at which change() resumes after kMoreOutput.
  int64_t next_window_offset_ = 0;
  std::vector<char> is_late_;  // indexed by row
};

}  // namespace weir::streams
