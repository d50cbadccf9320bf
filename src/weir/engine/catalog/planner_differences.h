// Detects that an earlier planner version would give the new parts of an edited statement other results than the current one.
// Pure.
#pragma once

#include "weir/streams/plan.h"

namespace weir::engine {

// A statement before and after an edit, as one planner version plans them.
struct EditedPlans {
  const streams::PlanNode& old;
  const streams::PlanNode& next;
};

// Whether each call, aggregate and constant that the edit adds under one version also occurs under the other. The plans may have
// different shapes.
bool add_same_computations(const EditedPlans& earlier, const EditedPlans& current);

}  // namespace weir::engine
