// Combines the values of the history. A lag of which only a part N > 0 is known is partial, and is represented as kAbsent - N.
#pragma once

#include <algorithm>
#include <cstdint>

#include "weir/console/history/history_file.h"

namespace weir::console {

inline bool is_partial_history_value(int64_t value) { return value < HistorySeries::kAbsent; }

// Returns the known part of a partial value, and any other value unchanged.
inline int64_t known_history_value(int64_t value) {
  return is_partial_history_value(value) ? HistorySeries::kAbsent - value : value;
}

// Adds `value`, which is not kAbsent, to a sum, or for kLagMs to a maximum.
inline void add_history_value(HistorySeries::Measure measure, int64_t& total, int64_t value) {
  constexpr int64_t kValueMax = INT64_MAX / 2;
  const int64_t left = std::clamp<int64_t>(known_history_value(total), 0, kValueMax);
  const int64_t right = std::clamp<int64_t>(known_history_value(value), 0, kValueMax);
  const int64_t known = measure == HistorySeries::kLagMs ? std::max(left, right) : left + right;
  const bool is_lag = measure == HistorySeries::kLag || measure == HistorySeries::kLagMs;
  if (value >= 0 && (total >= 0 || total == HistorySeries::kAbsent))
    total = known;
  else
    total = is_lag && known > 0 ? HistorySeries::kAbsent - known : HistorySeries::kUnknown;
}

}  // namespace weir::console
