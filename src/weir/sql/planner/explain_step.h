// The line that EXPLAIN displays for one step of a plan.
//
// This text is for users and may be reworded. `streams::text_of` and `streams::state_text_of` identify stored plans and never
// change; neither do the texts of expressions and the names of generated columns, which appear in both.
#pragma once

#include <string>

#include "weir/streams/plan.h"
#include "weir/streams/step_method.h"

namespace weir::sql {

// Describes `step` without its inputs, including the state that it keeps. The result has no trailing newline.
std::string explain_step(const streams::PlanNode& step);
// The two parts of that line.
std::string describe_step(const streams::PlanNode& step);
streams::StepState state_of_step(const streams::PlanNode& step);
// "all input rows, never expires"; empty for a step without state.
std::string state_text(const streams::StepState& state);

}  // namespace weir::sql
