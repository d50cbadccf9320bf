// Factors the conjuncts that all branches of an OR have in common out of it, so that they can be pushed down or become join keys:
// (a AND b) OR (a AND c) becomes a AND (b OR c). No I/O.
#pragma once

#include <vector>

#include "weir/columnar/expression/expression.h"

namespace weir::sql {

// Returns conditions whose conjunction equals that of `conditions`. A conjunct that can fail stays in its branches.
std::vector<columnar::ExpressionPtr> with_common_conjuncts(const std::vector<columnar::ExpressionPtr>& conditions);

}  // namespace weir::sql
