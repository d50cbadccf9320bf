// Supplies the domain of a correlated subquery, or removes it from the plan where it is not needed. No I/O.
//
// The domain is the relation of the distinct outer values, and is a leaf of the subquery's plan. If the subquery equates each
// outer value with an expression of its own rows, these expressions can replace the domain. The subquery is then also evaluated
// for values that no outer row has, and the join with the outer rows discards those results.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/sql/optimizer/steps.h"

namespace weir::sql {

struct DecorrelatedPlan {
  PlanPtr plan;
  bool has_domain = false;  // if false, the plan has no rows for outer values that are NULL
};
// Replaces the leaf `domain` in `plan` with the distinct `values` of `outer_rows`. With `may_remove`, joins with the domain are
// first removed where possible, except below a step that could fail on the additional rows.
DecorrelatedPlan decorrelated(const PlanPtr& plan, const PlanNode& domain, const PlanPtr& outer_rows,
                              const std::vector<ExpressionPtr>& values, bool may_remove);

// An aggregate without GROUP BY has a row for each outer value, so its plan is a projection of `domain LEFT JOIN groups`. The
// outer rows can take the place of the domain in that join.
struct CorrelatedTotal {
  PlanPtr groups;       // the outer values are its first columns
  ExpressionPtr value;  // the first column of the plan, over the columns of the domain and then those of `groups`
};
// Returns nullopt if the plan has another shape.
std::optional<CorrelatedTotal> as_correlated_total(const PlanPtr& plan, const std::string& domain);

}  // namespace weir::sql
