// Splits a condition into the conditions that must all hold.
#pragma once

#include <vector>

#include "weir/columnar/expression/expression.h"

namespace weir::columnar {

// The operands of an AND, or else `condition` itself. Empty for null.
inline std::vector<ExpressionPtr> conjuncts_of(const ExpressionPtr& condition) {
  if (condition == nullptr) return {};
  if (condition->function() != "and") return {condition};
  return {condition->operands().begin(), condition->operands().end()};
}

}  // namespace weir::columnar
