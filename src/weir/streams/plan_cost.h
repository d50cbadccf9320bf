// Recognizes the expressions that are safe to evaluate on a shard, because their time is proportional to the size of the input.
// The answers affect only the choice of a thread, so they need no planner version.
#pragma once

#include <span>

#include "weir/streams/plan.h"

namespace weir::streams {

// True for regular expressions, repeat(), very large expressions, and every function that is not known to be fast.
bool may_compute_long(std::span<const ExpressionPtr> expressions);
bool may_compute_long(const PlanNode& plan);

}  // namespace weir::streams
