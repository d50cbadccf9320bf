// The mathematical functions of planner versions 1 to 5, whose last digits depend on the processor. A view of such a version must
// recompute identical values in order to retract its stored rows.
#pragma once

#include "weir/columnar/functions/function.h"

namespace weir::columnar {

// Like make_call(), with the earlier definition of the function if it has one.
Result<ExpressionPtr> make_call_with_math_v1(std::string_view name, std::vector<ExpressionPtr> arguments);
// Whether the expression contains a call whose result differs between x86-64 and ARM64.
bool depends_on_processor(const Expression& expression);

// The earlier definition, or `current` if there is none.
const Function& math_v1_function(const Function& current);
std::span<const Function> math_v1_functions();
void width_bucket_v1(Frame& frame);

}  // namespace weir::columnar
