// Finds how much earlier than a column an expression over that column can be. Pure.
#pragma once

#include <optional>

#include "weir/streams/plan_properties.h"

namespace weir::sql {

// A shifted column that `expression` is never less than. It covers constant intervals, date_trunc(), date_bin(), AT TIME ZONE
// and casts between dates and timestamps.
std::optional<streams::ShiftedColumn> time_lower_bound(const columnar::Expression& expression);

}  // namespace weir::sql
