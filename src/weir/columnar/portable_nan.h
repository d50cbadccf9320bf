// Gives a NaN the same bits on every processor, because stored rows are compared as bytes.
#pragma once

#include <cmath>
#include <limits>

namespace weir::columnar {

// `result` was computed from `a` and `b`. An invalid operation, such as infinity minus infinity, sets the sign bit of its NaN on
// x86-64 and clears it on ARM64. Existing state has the former.
inline double with_portable_nan(double result, double a, double b) {
  if (!std::isnan(result)) [[likely]]
    return result;
  return std::isnan(a) ? a : std::isnan(b) ? b : -std::numeric_limits<double>::quiet_NaN();
}

}  // namespace weir::columnar
