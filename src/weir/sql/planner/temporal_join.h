// Plans ASOF JOIN and JOIN ... FOR SYSTEM_TIME AS OF.
//
// Errors: kInvalidArgument, positioned at the part of the join that is not valid.
#pragma once

#include <vector>

#include "weir/sql/binder/expression/scope.h"
#include "weir/sql/optimizer/steps.h"

namespace weir::sql {

// Whether `from` has FOR SYSTEM_TIME AS OF with now() or with a column. With a constant, it means the same as AS OF.
bool is_temporal_lookup(const Relation& from);
bool is_temporal_join(const Join& join);

// `left_scope` names the columns of `left`. `conditions` are the conjuncts of ON, over the columns of both inputs.
Result<PlanPtr> plan_temporal_join(const SourceText& text, const Join& join, const Scope& left_scope, const PlanPtr& left,
                                   const PlanPtr& right, const std::vector<ExpressionPtr>& conditions);

}  // namespace weir::sql
