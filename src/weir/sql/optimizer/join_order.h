// Relations in the order in which they can be joined by equal columns: FROM a, b, c WHERE a.x = c.x AND b.y = c.y would else
// begin with every pair of a and b. Pure.
#pragma once

#include "weir/sql/optimizer/steps.h"

namespace weir::sql {

// The same rows with the same columns.
PlanPtr with_join_order(const PlanPtr& plan);

}  // namespace weir::sql
