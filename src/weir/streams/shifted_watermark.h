// Derives the watermark properties of an expression that adds a constant interval to a column. Pure.
#pragma once

#include <optional>

#include "weir/columnar/expression/expression.h"
#include "weir/streams/plan_properties.h"
#include "weir/streams/window_starts.h"

namespace weir::streams {

// The watermark column of `input` that `expression` shifts, if there is one, with the lag of `expression` itself.
inline std::optional<WatermarkColumn> shifted_watermark(const columnar::Expression& expression, const PlanProperties& input) {
  const std::optional<ShiftedColumn> shifted = as_shifted_column(expression);
  const WatermarkColumn* const below = shifted ? input.watermark_column(shifted->column) : nullptr;
  if (below == nullptr) return std::nullopt;
  return WatermarkColumn{below->column, below->lag_us - shifted->shift_us, below->is_window_bound,
                         WindowStarts::shifted(below->starts, shifted->shift_us)};
}

}  // namespace weir::streams
