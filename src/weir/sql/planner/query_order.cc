// Passes the order of a query's input to the parts of the query that depend on it. Plans have no row order, so an order is a list
// of sort keys: those of an ORDER BY, or the position of a row in VALUES or in the result of a function.
#include <algorithm>

#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/query_planner.h"

namespace weir::sql {
namespace {

bool has_unordered_call(const Expr& expr) {
  if (expr.kind == Expr::Kind::kCall && expr.order.empty() && !expr.is_distinct) {
    if (expr.over != nullptr ? expr.over->order.empty() : is_collecting_aggregate(expr.words[0].text)) return true;
  }
  return std::ranges::any_of(expr.operands, [](const ExprPtr& operand) { return has_unordered_call(*operand); });
}

// Whether the result is in the order of the input. DISTINCT ON uses that order for the rows that tie in its own.
bool keeps_input_order(const Select& query) {
  return (query.order.empty() || !query.distinct_on.empty()) && !query.is_distinct && query.group_by.empty() &&
         query.having == nullptr &&
         std::ranges::none_of(query.items, [](const SelectItem& item) { return has_aggregate(*item.value); });
}

}  // namespace

QueryPlanner::PositionUse QueryPlanner::position_use_of(const Select& query, QueryRole role) const {
  if (!rules().has_view_order || !query.parts.empty()) return {};
  // An ad hoc query applies its own limit to the rows as they are produced.
  const bool has_limit = (query.limit != nullptr || query.offset != nullptr) && role != QueryRole::kAdHoc && query.rows.empty();
  const bool in_result = (positions_.in_input || has_limit) && keeps_input_order(query);
  const bool has_call =
      std::ranges::any_of(query.items, [](const SelectItem& item) { return has_unordered_call(*item.value); }) ||
      (query.having != nullptr && has_unordered_call(*query.having));
  return {.in_input = in_result || has_call, .in_result = in_result};
}

Result<bool> QueryPlanner::take_input_order(const Select& query, Input& from) {
  if (!rules().has_view_order || from.query.order.empty() || query.from.join != nullptr || query.from.window != nullptr)
    return false;
  if (from.query.ordered_plan != nullptr) {
    from.query.plan = from.query.ordered_plan;
    from.scope.schema = from.query.plan->schema;
    if (query.from.as_of != nullptr) WEIR_CHECK(apply_as_of(query.from, from));
  }
  set_scope_order(from.scope, from.query.order, 0);
  // A subquery of a stored query is usually ordered to choose rows, which is no reason to sort each read of the result.
  const bool chooses_rows = query.limit != nullptr || query.offset != nullptr || !query.distinct_on.empty();
  return (!is_view_ || from.query.has_view_order || chooses_rows || positions_.in_result) && keeps_input_order(query);
}

void set_scope_order(Scope& scope, const std::vector<ResultOrder>& order, size_t first_column) {
  scope.order.clear();
  for (const ResultOrder& by : order) scope.order.push_back({column_of(*scope.schema, first_column + by.column), by.order});
  scope.first_ordered_column = first_column;
}

}  // namespace weir::sql
