// Plans WHERE and HAVING.
//
// From planner version 5 on, the conditions without subqueries are applied first. The relations of FROM are then joined on their
// keys before a correlated subquery takes its outer values from them.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/sql/optimizer/rewrites.h"
#include "weir/sql/pg_catalog/catalog_functions.h"
#include "weir/sql/planner/clause_planner.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/planning_budget.h"

namespace weir::sql {
namespace {

bool reads_subquery(const ExpressionPtr& expression) {
  const std::vector<size_t> columns = columns_read(*expression);
  return std::ranges::find(columns, columnar::kDeferredColumn) != columns.end();
}

// Removes the conditions that can be evaluated before the subqueries from `conditions`, and returns them.
std::vector<ExpressionPtr> take_plain_conditions(std::vector<ExpressionPtr>& conditions) {
  std::vector<ExpressionPtr> plain;
  std::vector<ExpressionPtr> rest;
  for (ExpressionPtr& condition : conditions) {
    const bool may_be_guarded = !rest.empty() && condition->can_fail();
    (reads_subquery(condition) || may_be_guarded || has_effect(*condition) ? rest : plain).push_back(std::move(condition));
  }
  conditions = std::move(rest);
  return plain;
}

// `plan` is a chain of joins with subqueries. The join that appends `column` no longer keeps unmatched rows.
PlanPtr with_match_required(const PlanPtr& plan, size_t column) {
  if (plan->kind != PlanNode::Kind::kJoin) return plan;
  auto join = std::make_shared<PlanNode>(*plan);
  if (column < join->inputs[0]->schema->fields.size())
    join->inputs[0] = with_match_required(join->inputs[0], column);
  else
    join->keeps_left = false;
  return join;
}

// An equality with the value of a subquery is not true for NULL, so it can become a key of an inner join. The columns of the
// subqueries begin at `first`.
PlanPtr with_inner_joins_for(PlanPtr plan, const std::vector<ExpressionPtr>& conditions, size_t first) {
  for (const ExpressionPtr& condition : conditions) {
    if (condition->function() != "=" || condition->can_fail()) continue;
    for (const ExpressionPtr& side : condition->operands()) {
      const std::optional<size_t> column = as_column(*side);
      if (column && *column >= first) plan = with_match_required(plan, *column);
    }
  }
  return plan;
}

// Each step takes one bound of each kind. greatest() and least() cannot combine bounds, because they ignore NULL.
PlanPtr with_time_filters(PlanPtr plan, const TimeBounds& bounds) {
  const auto bound_at = [](const std::vector<ExpressionPtr>& all, size_t i) { return i < all.size() ? all[i] : nullptr; };
  for (size_t i = 0; i < std::max(bounds.valid_from.size(), bounds.valid_until.size()); ++i)
    plan = time_filtered(plan, bound_at(bounds.valid_from, i), bound_at(bounds.valid_until, i));
  return plan;
}

}  // namespace

Result<void> ClausePlanner::bind_filter(const Expr& condition, Binder& binder) {
  constexpr size_t kTimeBoundsMax = 16;
  if (!planner_.has_time_filters() || find_current_time(condition) == nullptr) {
    WEIR_TRY(conditions_, binder.conditions(condition));
    return {};
  }
  const SourceText& text = planner_.text();
  std::vector<const Expr*> conjuncts;
  collect_conjuncts(condition, conjuncts);
  if (conjuncts.size() > kConditionsMax)
    return text.error_at(condition.at, SqlState::kStatementTooComplex,
                         fmt::format("a clause can have at most {} conditions", kConditionsMax));
  for (const Expr* const conjunct : conjuncts) {
    if (find_current_time(*conjunct) == nullptr) {
      WEIR_TRY(const std::vector<ExpressionPtr> bound, binder.conditions(*conjunct));
      conditions_.insert(conditions_.end(), bound.begin(), bound.end());
      continue;
    }
    WEIR_CHECK(bind_time_condition(*conjunct, binder, time_bounds_, conditions_));
    if (time_bounds_.valid_from.size() + time_bounds_.valid_until.size() > kTimeBoundsMax) {
      return text.error_at(conjunct->at, SqlState::kStatementTooComplex,
                           fmt::format("a clause can have at most {} comparisons with now()", kTimeBoundsMax),
                           "combine them with least() or greatest()");
    }
  }
  return {};
}

Result<PlanPtr> ClausePlanner::apply_filter(PlanPtr plan, const std::vector<ExpressionPtr>& by, Span at) {
  const auto resolve = [&](std::vector<ExpressionPtr>& expressions) {
    if (by.empty() && is_empty()) return;
    for (ExpressionPtr& expression : expressions) expression = expression->substitute(by);
  };
  const auto apply_conditions = [&](const std::vector<ExpressionPtr>& conditions) -> Result<void> {
    if (!conditions.empty()) WEIR_CHECK(check_plan(planner_.text(), at, *plan, conditions));
    plan = filtered(plan, conditions);
    return {};
  };
  const auto apply_time_bounds = [&] {
    resolve(time_bounds_.valid_from);
    resolve(time_bounds_.valid_until);
    plan = with_time_filters(std::move(plan), std::exchange(time_bounds_, {}));
  };
  const bool is_reordered = planner_.rules().filters_before_subqueries;
  if (is_reordered) {
    conditions_ = with_common_conjuncts(conditions_);
    std::vector<ExpressionPtr> plain = take_plain_conditions(conditions_);
    resolve(plain);
    WEIR_CHECK(apply_conditions(plain));
    if (std::ranges::none_of(time_bounds_.valid_from, reads_subquery) &&
        std::ranges::none_of(time_bounds_.valid_until, reads_subquery))
      apply_time_bounds();
  }
  const size_t first_added = plan->schema->fields.size();
  plan = apply(std::move(plan), by);
  resolve(conditions_);
  if (is_reordered) plan = with_inner_joins_for(std::move(plan), conditions_, first_added);
  WEIR_CHECK(apply_conditions(conditions_));
  apply_time_bounds();
  return plan;
}

std::vector<size_t> ClausePlanner::input_columns() const {
  std::vector<size_t> columns;
  for (const auto* const expressions : {&conditions_, &time_bounds_.valid_from, &time_bounds_.valid_until}) {
    for (const ExpressionPtr& expression : *expressions) expression->collect_columns(columns);
  }
  for (const Subquery& subquery : subqueries_) {
    for (const ExpressionPtr& value : subquery.left) value->collect_columns(columns);
    for (const OuterReferences::Column& column : subquery.outer.columns) column.value->collect_columns(columns);
  }
  return columns;
}

}  // namespace weir::sql
