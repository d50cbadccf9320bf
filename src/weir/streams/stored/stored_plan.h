// A plan as JSON, from which it is restored without the parser, the binder or the planner. Pure.
//
// Format: docs/formats/plans.md.
//
// Invariant: two plans are equal if and only if their stored forms are.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/error.h"
#include "weir/streams/plan.h"

namespace weir::streams {

// Errors: kUnsupportedVersion if a part of the plan is valid only during its statement, such as a lookup in pg_catalog.
Result<std::string> store_plan(const PlanNode& plan);

// Checks the structure, and that each step, field, function and revision is known. It does not check the positions of columns.
// Errors: kUnsupportedVersion for what a later release may have written, and kMalformedFile.
Result<PlanPtr> load_plan(std::string_view stored);

}  // namespace weir::streams
