// Runs a plan that only filters and projects one relation, without a Graph. Performs no I/O.
#pragma once

#include "weir/streams/operator.h"
#include "weir/streams/plan.h"

namespace weir::engine {

// The view that such a plan reads; null for any other plan.
const streams::PlanNode* mapped_view(const streams::PlanNode& plan);

// The result may have no rows, and then no columns. Errors: that of the first inserted row that cannot be computed.
Result<columnar::Batch> apply_map_steps(const streams::PlanNode& plan, columnar::Batch rows);
// The same error, for the output of any step.
Result<void> check_failed_rows(const streams::Output& output);

// Whether the plan only filters and projects, with fast expressions (streams/plan_cost.h).
bool has_cheap_steps(const streams::PlanNode& plan);

}  // namespace weir::engine
