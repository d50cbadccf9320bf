// Reorders inner joins so that relations are joined on equalities where possible. Otherwise FROM a, b, c WHERE a.x = c.x AND b.y
// = c.y would start with the cross product of a and b. No I/O.
#pragma once

#include "weir/sql/optimizer/steps.h"

namespace weir::sql {

// Returns a plan with the same rows and columns. With `moves_filters`, a filter between two joins does not keep them from being
// reordered.
PlanPtr with_join_order(const PlanPtr& plan, bool moves_filters = false);

// Whether the inner joins and maps at the top of `plan` include a join without keys.
bool has_cross_join(const PlanNode& plan);

}  // namespace weir::sql
