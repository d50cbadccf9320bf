// Recognizes a new sink whose topic came from another cluster without the state of the sink that had written it.
#pragma once

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/context.h"

namespace weir::engine {

// Rejects a sink without a key that `plan` creates and that would write those rows again. With `is_accepted`, only warns.
Task<Result<void>> check_recovered_outputs(EngineContext* context, const Objects* before, const ChangePlan* plan,
                                           bool is_accepted, Warnings* warnings);

}  // namespace weir::engine
