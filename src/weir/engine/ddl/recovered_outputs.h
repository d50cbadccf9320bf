// Recognizes a new sink whose topic came from another cluster without the state of the sink that had written it.
#pragma once

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/context.h"

namespace weir::engine {

// Adds a warning for each sink that `plan` creates and that would write those rows again.
Task<void> warn_of_recovered_outputs(EngineContext* context, const Objects* before, const ChangePlan* plan, Warnings* warnings);

}  // namespace weir::engine
