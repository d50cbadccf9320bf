// TUMBLE and HOP: adds the window that a row's time lies in; of windows that overlap a row for each.
//
// Holds    - windows begin at multiples of their size since 1970-01-01 UTC, before 1970 too
//          - a row whose window ended kWindowKeepUs before the watermark is late: it is counted and left out, since what was
//          known of
//            that window may be gone. A row without a time lies in no window and is left out.
#pragma once

#include "weir/streams/operator.h"
#include "weir/streams/plan.h"

namespace weir::streams {

// How long after its end a window still changes, in event time.
inline constexpr int64_t kWindowRetentionUs = int64_t{24} * 3600 * 1'000'000;

class Window final : public Operator {
 public:
  // A node of kind kWindow. `name` is that of its table.
  Window(const PlanNode& plan, const std::string& name);
  Step change(size_t input, const Batch& delta, Output& out) override;
  Step settle(const Frontier& at, Output& out) override;
  std::vector<Table*> tables() override { return {&closed_}; }

 private:
  TimestampUs closed_until() const;
  // Each row in the window that began `back` before the last one that has begun, if it still lies there.
  void add_windows(const Batch& delta, int64_t back, TimestampUs closed, std::vector<char>& is_late, Output& out) const;

  SchemaPtr schema_;
  size_t time_column_;
  int64_t size_us_;
  int64_t slide_us_;  // from the beginning of a window to that of the next
  Table closed_;      // one row: windows that end there or before take no rows any more
  // Where a change that returned kFull continues.
  int64_t next_back_ = 0;
  std::vector<char> is_late_;  // by row
};

}  // namespace weir::streams
