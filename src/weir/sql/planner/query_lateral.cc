// Plans LATERAL subqueries. One that refers to the relations on its left is planned like a correlated subquery
// (clause_subquery.cc), and joined with them on the outer values.
#include <algorithm>
#include <utility>
#include <vector>

#include "weir/sql/optimizer/decorrelate.h"
#include "weir/sql/optimizer/join_conditions.h"
#include "weir/sql/planner/clause_planner.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/planning_budget.h"
#include "weir/sql/planner/query_planner.h"

namespace weir::sql {
namespace {

// Whether `plan` only computes values from the columns of `domain`, as a subquery without FROM does.
bool is_projection_of_domain(const PlanNode& plan, const PlanPtr& domain) {
  if (plan.kind != PlanNode::Kind::kMap || plan.condition != nullptr) return false;
  const PlanNode& join = *plan.inputs[0];
  return is_plain_inner_join(join) && join.inputs[1] == domain && join.inputs[0]->inputs.empty() && join.inputs[0]->name.empty();
}

// The part of the cross product `rows` that `values` read, to which they are converted. WHERE has not yet given these joins keys.
PlanPtr narrowed_to_values(const PlanPtr& rows, std::vector<ExpressionPtr>& values) {
  if (!is_plain_inner_join(*rows) || !rows->join_keys.empty()) return rows;
  const JoinSides sides(*rows->inputs[0], *rows->inputs[1]);
  if (std::ranges::all_of(values, [&](const ExpressionPtr& value) { return sides.reads_only_left(*value); }))
    return narrowed_to_values(rows->inputs[0], values);
  if (!std::ranges::all_of(values, [&](const ExpressionPtr& value) { return sides.reads_only_right(*value); })) return rows;
  for (ExpressionPtr& value : values) value = sides.over_right(*value);
  return narrowed_to_values(rows->inputs[1], values);
}

}  // namespace

Result<QueryPlanner::Input> QueryPlanner::plan_lateral_join(const Join& join, Input left, const Relation& from) {
  OuterReferences outer;
  const auto plan_right = [&] {
    outer = {};
    ClausePlanner context(*this, outer_, false, "FROM");
    Binder binder(text_, left.scope, "FROM", nullptr, &context);
    Result<Query> query = plan_subquery(*from.query, binder, outer, positions_.in_input);
    outer.enclosing = nullptr;
    return query;
  };
  Result<Query> planned = plan_right();
  if (!planned && is_undefined_name(planned.error()) && outer_ != nullptr && outer_->domain != nullptr) {
    join_outer_domain(left);  // it may refer to a query further out
    planned = plan_right();
  }
  Input right;
  WEIR_TRY(right.query, std::move(planned));
  right.scope = Scope::of("", right.query.plan->schema, right.query.visible);
  right.scope.columns.resize(right.query.visible);
  if (from.as_of != nullptr) {
    return text_.error_at(from.as_of->at, SqlState::kFeatureNotSupported, "AS OF is not supported for a LATERAL subquery",
                          "apply it to the relations in the subquery");
  }
  WEIR_CHECK(rename(from, right));
  if (outer.domain == nullptr) return plan_join_of_inputs(join, left, right);
  if (join.kind != JoinKind::kInner && join.kind != JoinKind::kLeft) {
    return text_.error_at(join.at, SqlState::kInvalidColumnReference,
                          "the combining JOIN type must be INNER or LEFT for a LATERAL reference", "use JOIN or LEFT JOIN");
  }
  std::vector<ExpressionPtr> values;
  for (const OuterReferences::Column& column : outer.columns) values.push_back(column.value);

  if (is_projection_of_domain(*right.query.plan, outer.domain)) {  // no join is needed
    WEIR_TRY(BoundJoin bound, bind_join(join, left, right));
    const auto is_always = [](const ExpressionPtr& condition) { return is_true_literal(*condition); };
    const bool is_plain = !bound.is_filter && bound.extended_left == nullptr;
    if (is_plain && (join.kind == JoinKind::kInner || std::ranges::all_of(bound.conditions, is_always))) {
      std::vector<ExpressionPtr> columns = columns_of(*left.query.plan->schema);
      for (const ExpressionPtr& column : right.query.plan->columns) columns.push_back(column->substitute(values));
      left.query.plan =
          filtered(mapped(left.query.plan, std::move(columns), names_of_fields(*bound.scope.schema)), bound.conditions);
      left.scope = std::move(bound.scope);
      return left;
    }
  }

  WEIR_TRY(const Limits wanted, limits(*from.query));
  if (wanted.limit && *wanted.limit <= 1) {  // at most one row for each left row
    right.query.key.clear();
    right.query.is_keyed = true;
    right.query.has_ambiguous_null_key = false;
  }
  std::vector<ExpressionPtr> domain_values = values;
  const PlanPtr outer_rows = narrowed_to_values(left.query.plan, domain_values);
  const DecorrelatedPlan inner = decorrelated(right.query.plan, *outer.domain, outer_rows, domain_values, true);
  right.query.plan = inner.plan;
  WEIR_CHECK(check_plan(text_, from.at, *inner.plan));
  const size_t first = inner.plan->schema->fields.size() - values.size();
  std::vector<streams::JoinKey> correlation;
  for (size_t i = 0; i < values.size(); ++i)
    correlation.push_back({values[i], column_of(*inner.plan->schema, first + i), inner.has_domain});
  WEIR_TRY(Input both, plan_join_of_inputs(join, left, right, std::move(correlation)));
  if (positions_.in_input) set_scope_order(both.scope, right.query.order, left.query.plan->schema->fields.size());
  return both;
}

}  // namespace weir::sql
