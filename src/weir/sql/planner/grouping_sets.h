// GROUPING SETS, ROLLUP and CUBE. A query with several grouping sets is the union of one kGroup step for each.
//
// Errors: kInvalidArgument, positioned at the element of GROUP BY that exceeds a limit.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/optimizer/steps.h"

namespace weir::sql {

// Positions in Grouping::keys.
using GroupingSet = std::set<size_t>;

// Binds one expression of GROUP BY and returns its position among the keys.
using GroupKeyBinder = FunctionRef<Result<size_t>(const Expr&)>;
// The sets that the elements of a GROUP BY stand for. A plain GROUP BY has one.
Result<std::vector<GroupingSet>> bind_grouping_sets(const SourceText& text, const std::vector<ExprPtr>& elements,
                                                    const GroupKeyBinder& bind_key);

// The union of the groups of all `sets`. Its columns are the keys, which are NULL where a set omits them; then an integer for
// each key, which is 1 there and otherwise 0; then the aggregates. In a correlated subquery, the first keys are the columns of
// `domain` and belong to every set.
PlanPtr grouped_by_sets(const PlanPtr& input, const Grouping& grouping, const std::vector<GroupingSet>& sets,
                        const std::vector<std::string>& names, const PlanPtr& domain);

// An aggregate without GROUP BY returns one row even for no input, so add a row for each outer value that has no group.
PlanPtr with_empty_groups(const PlanPtr& group, const PlanPtr& domain);

// Whether any two `sets` differ in one of `keys`.
bool are_distinguished_by(const std::vector<GroupingSet>& sets, const GroupingSet& keys);

}  // namespace weir::sql
