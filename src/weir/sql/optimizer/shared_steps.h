// Finds the equal subplans of a physical plan, so that each is computed and stored once.
#pragma once

#include "weir/streams/plan.h"

namespace weir::sql {

// Returns an equivalent plan in which equal subplans are one node, marked with PlanNode::is_shared.
streams::PlanPtr with_shared_steps(const streams::PlanPtr& plan);

}  // namespace weir::sql
