// The text of one step of a plan, for other layouts than that of text_of().
#pragma once

#include <string>

#include "weir/streams/plan.h"

namespace weir::streams {

std::string step_text_of(const PlanNode& step);

}  // namespace weir::streams
