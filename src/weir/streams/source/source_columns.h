// Which columns of a source a plan looks at: the others need not be parsed.
#pragma once

#include <string_view>
#include <vector>

#include "weir/streams/plan.h"

namespace weir::streams {

// Their numbers, ascending. A column that only event time needs is not among them.
std::vector<size_t> columns_read(const PlanNode& plan, std::string_view source);

}  // namespace weir::streams
