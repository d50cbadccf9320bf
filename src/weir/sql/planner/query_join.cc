// Plans joins.
//
// The outer join operator supports only equality keys. A condition on one side becomes part of that side's key and is NULL where
// it is false, so that the row has no match. Any other condition is planned as an inner join, to which the unmatched rows are
// added.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/sql/planner/clause_planner.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/planning_budget.h"
#include "weir/sql/planner/query_planner.h"

namespace weir::sql {

namespace {

using columnar::TypeKind;
using streams::JoinKey;

ExpressionPtr true_value() { return columnar::make_literal({{TypeKind::kBoolean}, true}); }

// The conjuncts of ON, split into equality keys and the rest.
struct JoinConditions {
  std::vector<JoinKey> keys;
  std::vector<ExpressionPtr> residual;  // read both sides and are not equalities
};

JoinConditions split_join_conditions(const std::vector<ExpressionPtr>& conditions, const PlanNode& left, const PlanNode& right) {
  const size_t before = left.schema->fields.size();
  std::vector<ExpressionPtr> to_right(before);
  std::ranges::move(columns_of(*right.schema), std::back_inserter(to_right));
  const auto reads = [&](const ExpressionPtr& expression, bool is_left) {
    const std::vector<size_t> columns = columns_read(*expression);
    return std::ranges::all_of(columns, [&](size_t column) { return (column < before) == is_left; });
  };
  const auto when = [](const ExpressionPtr& condition) {
    Result<ExpressionPtr> result = columnar::make_case({{condition, true_value()}}, nullptr);
    WEIR_ASSERT(result.has_value());
    return std::move(*result);
  };
  JoinConditions parts;
  for (const ExpressionPtr& condition : conditions) {
    const columnar::Value* const known = condition->literal();
    if (known != nullptr && !known->is_null() && std::get<bool>(known->datum)) continue;
    const auto sides = condition->operands();
    if (condition->function() == "=" && sides.size() == 2 && !columns_read(*sides[0]).empty() &&
        !columns_read(*sides[1]).empty()) {
      const size_t first = reads(sides[0], true) && reads(sides[1], false) ? 0 : 1;
      if (reads(sides[first], true) && reads(sides[1 - first], false)) {
        parts.keys.push_back({.left = sides[first], .right = sides[1 - first]->substitute(to_right)});
        continue;
      }
    }
    if (reads(condition, true))
      parts.keys.push_back({.left = when(condition), .right = true_value()});
    else if (reads(condition, false))
      parts.keys.push_back({.left = true_value(), .right = when(condition->substitute(to_right))});
    else
      parts.residual.push_back(condition);
  }
  return parts;
}

// A left join with conditions other than equalities: the union of the matching pairs and the unmatched left rows.
PlanPtr left_join_with_residual(const PlanPtr& left, const PlanPtr& right, JoinConditions parts, const std::string& mark) {
  const PlanPtr pairs = filtered(joined(left, right, std::move(parts.keys), false, false), parts.residual);
  const size_t before = left->schema->fields.size();
  std::vector<ExpressionPtr> columns = columns_of(*pairs->schema);
  columns.resize(before);
  std::vector<std::string> names;
  for (size_t i = 0; i < before; ++i) names.push_back(fmt::format("{} {}", mark, i));
  Result<columnar::Aggregate> count = columnar::make_aggregate("count", nullptr, false, nullptr);
  WEIR_ASSERT(count.has_value());
  names.push_back(mark);
  const PlanPtr taken = grouped(pairs, std::move(columns), {std::move(*count)}, std::move(names));
  std::vector<JoinKey> same;
  for (size_t i = 0; i < before; ++i) {
    same.push_back({.left = column_of(*left->schema, i), .right = column_of(*taken->schema, i), .nulls_equal = true});
  }
  const PlanPtr all = joined(left, taken, std::move(same), true, false);
  Result<ExpressionPtr> is_unmatched = columnar::make_call("is null", {column_of(*all->schema, before * 2)});
  WEIR_ASSERT(is_unmatched.has_value());
  const PlanPtr alone = filtered(all, {std::move(*is_unmatched)});
  std::vector<ExpressionPtr> filled = columns_of(*alone->schema);
  filled.resize(before);
  std::vector<std::string> visible;
  for (size_t i = 0; i < pairs->schema->fields.size(); ++i) {
    if (i >= before) filled.push_back(columnar::make_literal({pairs->schema->fields[i].type, {}}));
    visible.push_back(pairs->schema->fields[i].name);
  }
  return union_all({pairs, mapped(alone, std::move(filled), std::move(visible))});
}

// Whether the column belongs to a table's PRIMARY KEY, and so is never NULL.
bool is_primary_key(const PlanNode& plan, size_t column) {
  if (plan.kind == PlanNode::Kind::kUpsert) return std::ranges::find(plan.key, column) != plan.key.end();
  const std::optional<size_t> below = plan.kind == PlanNode::Kind::kMap ? as_column(*plan.columns[column]) : std::nullopt;
  return below && is_primary_key(*plan.inputs[0], *below);
}

// Restores the original column order after the sides of a join were swapped.
PlanPtr with_sides_swapped(const PlanPtr& plan, size_t first) {
  const std::vector<ExpressionPtr> columns = columns_of(*plan->schema);
  std::vector<ExpressionPtr> order(columns.begin() + static_cast<ptrdiff_t>(first), columns.end());
  order.insert(order.end(), columns.begin(), columns.begin() + static_cast<ptrdiff_t>(first));
  std::vector<std::string> names;
  for (const ExpressionPtr& column : order) names.push_back(plan->schema->fields[*as_column(*column)].name);
  return mapped(plan, std::move(order), std::move(names));
}

bool is_undefined_name(const Error& error) {
  return error.sql_state() == SqlState::kUndefinedTable || error.sql_state() == SqlState::kUndefinedColumn;
}

}  // namespace

Result<QueryPlanner::Input> QueryPlanner::plan_join(const Join& join) {
  WEIR_TRY(Input left, input(join.left));
  if (join.right.function != nullptr) {  // it may refer to the columns on its left
    const bool is_plain = join.kind == JoinKind::kInner || join.kind == JoinKind::kLeft;
    if (!is_plain || !join.using_columns.empty() || join.is_natural)
      return text_.error_at(join.at, SqlState::kFeatureNotSupported,
                            "RIGHT JOIN, FULL JOIN, USING and NATURAL are not supported with a function",
                            "use FROM relation, function(...)");
    // A function without lateral references is an ordinary relation, which can be joined in any order.
    const bool may_be_alone = join.kind == JoinKind::kInner && outer_ == nullptr;
    Result<Input> alone = may_be_alone ? plan_table_function(join.right, nullptr) : fail(ErrorCode::kInvalidArgument);
    if (alone) return plan_join_of_inputs(join, std::move(left), *alone);
    WEIR_TRY(Input rows, plan_table_function(join.right, &left, join.kind == JoinKind::kLeft));
    if (join.condition == nullptr) return rows;
    Result<std::vector<ExpressionPtr>> bound = Binder(text_, rows.scope, "ON").conditions(*join.condition);
    if (!bound && outer_ != nullptr && is_undefined_name(bound.error())) {
      // If the condition binds once the outer query is visible, the name belongs to that query.
      ClausePlanner probe(*this, outer_, false, "ON");
      if (Binder(text_, rows.scope, "ON", nullptr, &probe).conditions(*join.condition))
        return outer_reference_in_join_error(text_, join.condition->at);
    }
    WEIR_TRY(const std::vector<ExpressionPtr> conditions, std::move(bound));
    const columnar::Value* const known = conditions.size() == 1 ? conditions[0]->literal() : nullptr;
    const bool is_always = known != nullptr && (is_planner_v1() || (!known->is_null() && std::get<bool>(known->datum)));
    if (join.kind == JoinKind::kLeft && !is_always)
      return text_.error_at(join.condition->at, SqlState::kFeatureNotSupported, "LEFT JOIN with a function supports only ON true",
                            "move the condition to WHERE");
    WEIR_CHECK(check_plan(text_, join.at, *rows.query.plan, conditions));
    rows.query.plan = filtered(rows.query.plan, conditions);
    return rows;
  }
  WEIR_TRY(const Input right, input(join.right));
  return plan_join_of_inputs(join, std::move(left), right);
}

Result<QueryPlanner::Input> QueryPlanner::plan_join_of_inputs(const Join& join, Input left, const Input& right) {
  const std::vector<std::string_view> known = left.scope.relations();
  for (const std::string_view relation : right.scope.relations()) {
    if (std::ranges::find(known, relation) == known.end()) continue;
    return text_.error_at(join.right.at, SqlState::kDuplicateAlias,
                          fmt::format("table name \"{}\" specified more than once", relation),
                          fmt::format("add an alias: {} AS other", relation));
  }
  Input both;
  WEIR_CHECK(join_on(join, left, right, both));
  // If each row of one side has at most one match, the key of that side identifies the joined row.
  const auto is_found_by_key = [&](const Input& side, bool is_left) {
    if (!side.query.is_keyed || both.query.plan->kind != PlanNode::Kind::kJoin) return false;
    return std::ranges::all_of(side.query.key, [&](size_t column) {
      return std::ranges::any_of(both.query.plan->join_keys, [&](const JoinKey& key) {
        const ExpressionPtr& own = is_left ? key.left : key.right;
        return own->literal() == nullptr && as_column(*own) == column;
      });
    });
  };
  both.query.is_keyed = left.query.is_keyed && right.query.is_keyed;
  both.query.key = left.query.key;
  // An unmatched left row and an unmatched right row whose keys are both NULL have identical key columns.
  const auto may_be_null = [](const Input& side) {
    return std::ranges::none_of(side.query.key, [&](size_t column) { return is_primary_key(*side.query.plan, column); });
  };
  both.query.has_ambiguous_null_key =
      left.query.has_ambiguous_null_key || right.query.has_ambiguous_null_key ||
      (join.kind == JoinKind::kFull && !is_planner_v1() && may_be_null(left) && may_be_null(right));
  if (left.query.is_keyed && (join.kind == JoinKind::kInner || join.kind == JoinKind::kLeft) && is_found_by_key(right, false)) {
    return both;
  }
  for (const size_t column : right.query.key) both.query.key.push_back(left.query.plan->schema->fields.size() + column);
  if (!both.query.is_keyed) both.query.key.clear();
  return both;
}

Result<void> QueryPlanner::join_on(const Join& join, Input& left, const Input& right, Input& both) {
  const size_t before = left.query.plan->schema->fields.size();
  const PlanPtr pairs = joined(left.query.plan, right.query.plan, {}, false, false);
  both.scope.schema = pairs->schema;
  both.scope.columns = left.scope.columns;
  for (ScopeColumn column : right.scope.columns) {
    column.column += before;
    both.scope.columns.push_back(std::move(column));
  }
  std::vector<ExpressionPtr> conditions;
  WEIR_CHECK(merge_columns(join, left, right, both, conditions));
  if (join.condition != nullptr) {
    ClausePlanner clause_planner(*this, outer_, false, "ON");
    WEIR_TRY(conditions, Binder(text_, both.scope, "ON", nullptr, &clause_planner).conditions(*join.condition));
    if (!clause_planner.is_empty())
      return text_.error_at(join.condition->at, SqlState::kFeatureNotSupported, "subqueries are not supported in JOIN conditions",
                            "move the condition to WHERE");
  }
  WEIR_CHECK(check_plan(text_, join.at, *pairs, conditions));
  if (join.kind == JoinKind::kInner) {
    both.query.plan = filtered(pairs, conditions);
    return {};
  }
  if (join.kind == JoinKind::kRight) {  // a left join with the sides swapped
    const size_t after = right.query.plan->schema->fields.size();
    std::vector<ExpressionPtr> exchanged;
    const PlanPtr other = joined(right.query.plan, left.query.plan, {}, false, false);
    for (size_t i = 0; i < before; ++i) exchanged.push_back(column_of(*other->schema, after + i));
    for (size_t i = 0; i < after; ++i) exchanged.push_back(column_of(*other->schema, i));
    for (ExpressionPtr& condition : conditions) condition = condition->substitute(exchanged);
    JoinConditions parts = split_join_conditions(conditions, *right.query.plan, *left.query.plan);
    const PlanPtr result = parts.residual.empty() ? joined(right.query.plan, left.query.plan, std::move(parts.keys), true, false)
                                                  : left_join_with_residual(right.query.plan, left.query.plan, std::move(parts),
                                                                            generate_column_name("pair"));
    both.query.plan = with_sides_swapped(result, after);
    both.scope.schema = both.query.plan->schema;
    return {};
  }
  JoinConditions parts = split_join_conditions(conditions, *left.query.plan, *right.query.plan);
  const bool is_full = join.kind == JoinKind::kFull;
  if (!parts.residual.empty() && is_full) {
    return text_.error_at(join.condition->at, SqlState::kFeatureNotSupported,
                          "FULL JOIN is only supported with merge-joinable or hash-joinable join conditions",
                          "compare columns of both sides with =");
  }
  both.query.plan = parts.residual.empty() ? joined(left.query.plan, right.query.plan, std::move(parts.keys), true, is_full)
                                           : left_join_with_residual(left.query.plan, right.query.plan, std::move(parts),
                                                                     generate_column_name("pair"));
  both.scope.schema = both.query.plan->schema;
  return {};
}

// USING and NATURAL: columns with the same name must be equal, and are merged into one.
Result<void> QueryPlanner::merge_columns(const Join& join, const Input& left, const Input& right, Input& both,
                                         std::vector<ExpressionPtr>& conditions) const {
  std::vector<Identifier> names = join.using_columns;
  if (join.is_natural) {
    for (const ScopeColumn& column : left.scope.columns) {
      const auto is_same = [&](const ScopeColumn& other) { return other.is_visible && other.name == column.name; };
      if (column.is_visible && std::ranges::any_of(right.scope.columns, is_same)) names.push_back({column.name, join.at});
    }
  }
  if (names.empty()) return {};
  if (join.kind == JoinKind::kFull)
    return text_.error_at(join.at, SqlState::kFeatureNotSupported, "FULL JOIN is not supported with USING or NATURAL",
                          "use ON a.column = b.column, and select coalesce(a.column, b.column)");
  std::vector<ScopeColumn> merged;
  for (const Identifier& name : names) {
    Expr expr;
    expr.kind = Expr::Kind::kName;
    expr.at = name.at;
    expr.words.push_back(name);
    WEIR_TRY(const size_t a, Binder(text_, left.scope, "USING").column(expr));
    WEIR_TRY(const size_t b, Binder(text_, right.scope, "USING").column(expr));
    const size_t other = left.query.plan->schema->fields.size() + b;
    Result<ExpressionPtr> equal =
        columnar::make_call("=", {column_of(*both.scope.schema, a), column_of(*both.scope.schema, other)});
    if (!equal) return text_.error_at(name.at, equal.error());
    conditions.push_back(std::move(*equal));
    for (ScopeColumn& column : both.scope.columns) {
      if (column.column == a || column.column == other) column.requires_qualifier = true;
    }
    merged.push_back({.relation = "", .name = name.text, .column = join.kind == JoinKind::kRight ? other : a});
  }
  both.scope.columns.insert(both.scope.columns.begin(), merged.begin(), merged.end());
  return {};
}

}  // namespace weir::sql
