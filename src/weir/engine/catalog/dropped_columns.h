// Lets a dataflow keep its state when its tables lose columns that it does not read. No I/O.
#pragma once

#include "weir/engine/catalog/definitions.h"
#include "weir/engine/catalog/objects_file.h"

namespace weir::engine {

// Returns the recipe of `running` without the columns that the tables of `wanted` no longer have. Even an unread column affects
// the names that a join generates, and with them the signature of the plan.
PlanRecipe without_dropped_columns(PlanRecipe recipe, const DataflowDefinition& running, const DataflowDefinition& wanted);

}  // namespace weir::engine
