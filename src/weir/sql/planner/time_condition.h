// Binds the conditions of a stored query that compare a time with now(). Each becomes a bound of the period in which its row is
// part of the result (PlanNode::Kind::kTimeFilter).
//
// Errors: kInvalidArgument, positioned at the invalid expression.
#pragma once

#include <vector>

#include "weir/sql/binder/expression/binder.h"

namespace weir::sql {

// Expressions of type timestamptz. A row is valid while all `valid_from` <= now() < all `valid_until`.
struct TimeBounds {
  std::vector<ExpressionPtr> valid_from;
  std::vector<ExpressionPtr> valid_until;
};

// Whether `expr` is now(), current_timestamp or one of their synonyms.
bool is_now(const Expr& expr);
// The first call in `expr` that reads the clock, or null. Subqueries are not searched.
const Expr* find_current_time(const Expr& expr);
// The error (0A000) for such a call in a stored query, where it is not supported.
std::unexpected<Error> current_time_error(const SourceText& text, Span at);

// Adds the bounds of `condition`, which contains such a call. The half of a BETWEEN that has none is added to `conditions`.
Result<void> bind_time_condition(const Expr& condition, Binder& binder, TimeBounds& bounds,
                                 std::vector<ExpressionPtr>& conditions);

}  // namespace weir::sql
