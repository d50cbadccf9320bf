// Converts the input rows that an alert has stored for later ticks, when the columns of its inputs change. Pure.
#pragma once

#include <vector>

#include "weir/streams/takeover/takeover_plan.h"

namespace weir::alert {

// `inputs` has the mapping of each input of the plan.
streams::TableConversions input_conversions(const std::vector<streams::RowMapping>& inputs);

}  // namespace weir::alert
