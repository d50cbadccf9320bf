// What is known about the changes that a plan produces. Operators are chosen by it, and sinks derive their keys from it.
//
// A property may be missing although it holds. None is claimed falsely, except for watermark columns in a plan that assumes them
// (sql/optimizer/physical_plan.h). Stored plans depend on the properties, so a more precise derivation needs a new planner
// version.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "weir/streams/plan.h"

namespace weir::streams {

class WindowStarts;  // window_starts.h

// A timestamp column that follows the watermark: a change is late if its value is below the watermark minus `lag_us` minus the
// allowed lateness. Sources deliver late rows, so an operator that discards state must skip and count them.
struct WatermarkColumn {
  size_t column = 0;
  int64_t lag_us = 0;
  // If the column is a bound of a window: the window closes when the watermark reaches the column's value plus `lag_us`.
  bool is_window_bound = false;
  // Set if the column is window_start plus a constant. `lag_us` includes the longest window, and a shorter one closes earlier.
  std::shared_ptr<const WindowStarts> starts = {};
};

struct PlanProperties {
  bool is_append_only = false;
  // Sets of columns, in ascending order, in which no two rows are equal at the end of an epoch. NULL equals NULL. An empty set
  // means at most one row. Smaller sets come first.
  std::vector<std::vector<size_t>> unique_keys = {};
  std::vector<WatermarkColumn> watermark_columns = {};
  // Of a leaf: windows above it may also close by columns that are not listed (sql/optimizer/column_lags.h).
  bool has_column_lags = false;

  // Whether `columns`, in any order, include a unique key.
  bool is_unique(const std::vector<size_t>& columns) const;
  const WatermarkColumn* watermark_column(size_t column) const;
};

// The time is linear in the size of the plan.
PlanProperties properties_of(const PlanNode& plan);

// An expression of the form `column`, `column + interval` or `column - interval`, with a constant interval without months.
struct ShiftedColumn {
  size_t column = 0;
  int64_t shift_us = 0;
};
std::optional<ShiftedColumn> as_shifted_column(const columnar::Expression& expression);

}  // namespace weir::streams
