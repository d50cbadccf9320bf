// Plans joins.
//
// Before planner version 5, an outer join has only equality keys. A condition on one side becomes part of that side's key and is
// NULL where it is false, so that the row has no match. Any other condition is planned as an inner join, to which the unmatched
// rows are added.
#include <algorithm>

#include <fmt/format.h>

#include "weir/columnar/functions/function.h"
#include "weir/sql/optimizer/join_conditions.h"
#include "weir/sql/optimizer/rewrites.h"
#include "weir/sql/planner/clause_planner.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/planning_budget.h"
#include "weir/sql/planner/query_planner.h"
#include "weir/sql/planner/temporal_join.h"
#include "weir/sql/planner/time_condition.h"

namespace weir::sql {

namespace {

using streams::JoinKey;

// Before version 5: each condition on one side is a key of its own.
JoinConditions keys_and_residual(const std::vector<ExpressionPtr>& conditions, const JoinSides& sides) {
  JoinConditions parts;
  for (const ExpressionPtr& condition : conditions) {
    JoinConditions one = classify_join_conditions({condition}, sides);
    if (!one.keys.empty()) parts.keys.push_back(std::move(one.keys[0]));
    if (!one.left.empty()) parts.keys.push_back(key_for_condition(one.left[0], true));
    if (!one.right.empty()) parts.keys.push_back(key_for_condition(one.right[0], false));
    if (!one.residual.empty()) parts.residual.push_back(condition);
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
  columnar::Aggregate count = must_succeed(columnar::make_aggregate("count", nullptr, false, nullptr));
  names.push_back(mark);
  const PlanPtr taken = grouped(pairs, std::move(columns), {std::move(count)}, std::move(names));
  std::vector<JoinKey> same;
  for (size_t i = 0; i < before; ++i) {
    same.push_back({.left = column_of(*left->schema, i), .right = column_of(*taken->schema, i), .nulls_equal = true});
  }
  const PlanPtr all = joined(left, taken, std::move(same), true, false);
  const PlanPtr alone = filtered(all, {checked_call("is null", {column_of(*all->schema, before * 2)})});
  std::vector<ExpressionPtr> filled = columns_of(*alone->schema);
  filled.resize(before);
  for (size_t i = before; i < pairs->schema->fields.size(); ++i)
    filled.push_back(columnar::make_literal({pairs->schema->fields[i].type, {}}));
  return union_all({pairs, mapped(alone, std::move(filled), names_of_fields(*pairs->schema))});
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

// Converts conditions over `left` and `right` to conditions over `right` and `left`.
std::vector<ExpressionPtr> for_swapped_sides(std::vector<ExpressionPtr> conditions, const PlanPtr& left, const PlanPtr& right) {
  std::vector<ExpressionPtr> exchanged = columns_of(*joined(right, left, {}, false, false)->schema);
  std::ranges::rotate(exchanged, exchanged.begin() + static_cast<ptrdiff_t>(right->schema->fields.size()));
  for (ExpressionPtr& condition : conditions) condition = condition->substitute(exchanged);
  return conditions;
}

// Whether values of a key can differ and yet match the same row: a view of an earlier version has rows for 1e40 and for 10e39.
bool may_repeat_in_join(const columnar::Type& type, const PlannerRules& rules) {
  return rules.compares_json_by_value && (type.kind == columnar::TypeKind::kJsonb || type.element == columnar::TypeKind::kJsonb);
}

// Sets the key of `both`, the join of `left` and `right`. It is the same in all planner versions (see Query::key), so it ignores
// the keys of a join that has a condition, or whose keys come from an OR (`has_written_keys` is false).
void derive_join_key(JoinKind kind, bool has_written_keys, const Query& left, const Query& right, const PlannerRules& rules,
                     Query& both) {
  // If each row of one side has at most one match, the key of that side identifies the joined row.
  const auto is_join_key = [&](size_t column) {
    if (may_repeat_in_join(right.plan->schema->fields[column].type, rules)) return false;
    return std::ranges::any_of(both.plan->join_keys, [&](const JoinKey& key) { return as_column(*key.right) == column; });
  };
  const bool is_found_by_key = has_written_keys && right.is_keyed && both.plan->kind == PlanNode::Kind::kJoin &&
                               both.plan->condition == nullptr && std::ranges::all_of(right.key, is_join_key);
  both.is_keyed = left.is_keyed && right.is_keyed;
  both.key = left.key;
  // An unmatched left row and an unmatched right row whose keys are both NULL have identical key columns.
  const auto may_be_null = [](const Query& side) {
    return std::ranges::none_of(side.key, [&](size_t column) { return is_primary_key(*side.plan, column); });
  };
  both.has_ambiguous_null_key =
      left.has_ambiguous_null_key || right.has_ambiguous_null_key ||
      (kind == JoinKind::kFull && rules.detects_ambiguous_null_key && may_be_null(left) && may_be_null(right));
  if (left.is_keyed && (kind == JoinKind::kInner || kind == JoinKind::kLeft) && is_found_by_key) return;
  for (const size_t column : right.key) both.key.push_back(left.plan->schema->fields.size() + column);
  if (!both.is_keyed) both.key.clear();
}

// FULL JOIN ... USING: appends the first value that is not NULL of each pair of `merged` columns. These identify a row if they
// include the keys of both sides.
void add_coalesced_columns(const std::vector<std::pair<size_t, size_t>>& merged, const Query& left, const Query& right,
                           const PlannerRules& rules, Query& both) {
  const columnar::SchemaPtr schema = both.plan->schema;
  const size_t left_width = left.plan->schema->fields.size();
  std::vector<ExpressionPtr> columns;
  std::vector<std::string> names;
  std::set<size_t> exact;  // the columns whose values the merged type keeps distinct
  bool may_be_null = false;
  for (const auto& [a, b] : merged) {
    columns.push_back(checked_call("coalesce", {column_of(*schema, a), column_of(*schema, b)}));
    names.push_back(schema->fields[a].name);
    const columnar::TypeKind first = schema->fields[a].type.kind;
    const columnar::TypeKind second = schema->fields[b].type.kind;
    const bool is_same = first == second && !may_repeat_in_join(schema->fields[a].type, rules);
    if (is_same || (columnar::is_integer(first) && columnar::is_integer(second))) exact.insert({a, b});
    may_be_null = may_be_null || (!is_primary_key(*left.plan, a) && !is_primary_key(*right.plan, b - left_width));
  }
  both.plan = extended(both.plan, columns, names);
  if (!both.is_keyed || !std::ranges::all_of(both.key, [&](size_t column) { return exact.contains(column); })) return;
  both.key = first_columns(merged.size());
  for (size_t& column : both.key) column += schema->fields.size();
  both.has_ambiguous_null_key = may_be_null || left.has_ambiguous_null_key || right.has_ambiguous_null_key;
}

std::unexpected<Error> session_join_error(const SourceText& text, Span at) {
  return text.error_at(at, SqlState::kFeatureNotSupported, "SESSION must be the only relation in FROM",
                       "form the sessions in a subquery in FROM, and join its result");
}

// Whether `a, from` equals the joins of `from` with `a` crossed with their first relation, and one of them could refer to `a`.
bool can_join_in_sequence(const Relation& from) {
  const auto is_lateral = [](const Relation& one) { return one.is_lateral || one.function != nullptr; };
  const Join* const join = from.join.get();
  if (join == nullptr || join->is_natural || (join->kind != JoinKind::kInner && join->kind != JoinKind::kLeft)) return false;
  return is_lateral(join->left) || is_lateral(join->right) || can_join_in_sequence(join->left);
}

// Whether a call in `expr` may have the row of `relation` as an argument (Binder::row_as_json).
bool may_use_row(const Expr& expr, std::string_view relation) {
  const bool accepts_rows =
      expr.kind == Expr::Kind::kCall && (expr.words[0].text.contains("json") || expr.words[0].text == "count");
  return std::ranges::any_of(expr.operands, [&](const ExprPtr& operand) {
    if (operand->kind != Expr::Kind::kName && operand->kind != Expr::Kind::kStar) return may_use_row(*operand, relation);
    return accepts_rows && operand->words.size() == 1 && operand->words[0].text == relation;
  });
}

}  // namespace

Result<QueryPlanner::Input> QueryPlanner::plan_join(const Join& join) {
  WEIR_TRY(const Input left, input(join.left));
  if (left.sessions) return session_join_error(text_, left.sessions->at);
  return join_relation(join, left, join.right);
}

Result<QueryPlanner::Input> QueryPlanner::join_relation(const Join& join, const Input& left, const Relation& from) {
  if (is_temporal_join(join) && (from.function != nullptr || from.is_lateral)) {
    return text_.error_at(from.at, SqlState::kFeatureNotSupported,
                          "ASOF and FOR SYSTEM_TIME are not supported with a function or a LATERAL subquery",
                          "use a subquery without LATERAL");
  }
  if (from.function != nullptr) return plan_function_join(join, left, from);
  if (from.is_lateral && rules().has_lateral_subqueries) return plan_lateral_join(join, left, from);
  Result<Input> planned = input(from, &from == &join.right);
  // JOIN binds more tightly than a comma, but in `a, LATERAL (...) AS b JOIN c` the subquery can still refer to `a`.
  if (!planned && is_undefined_name(planned.error()) && join.is_comma_join && can_join_in_sequence(from) &&
      rules().has_lateral_subqueries) {
    WEIR_TRY(const Input first, join_relation(join, left, from.join->left));
    return join_relation(*from.join, first, from.join->right);
  }
  WEIR_TRY(const Input right, std::move(planned));
  if (right.sessions) return session_join_error(text_, right.sessions->at);
  return plan_join_of_inputs(join, left, right);
}

// The function may refer to the columns on its left.
Result<QueryPlanner::Input> QueryPlanner::plan_function_join(const Join& join, const Input& left, const Relation& from) {
  const bool is_plain = join.kind == JoinKind::kInner || join.kind == JoinKind::kLeft;
  const bool may_be_lateral = is_plain && join.using_columns.empty() && !join.is_natural;
  const bool is_simple_left = may_be_lateral && join.condition != nullptr && join.condition->kind == Expr::Kind::kBoolean &&
                              join.condition->words[0].text == "true";
  // A function without lateral references is an ordinary relation, which can be joined in any order.
  const bool may_be_alone =
      outer_ == nullptr && ((join.kind == JoinKind::kInner && may_be_lateral) || (rules().has_tool_queries && !is_simple_left));
  Result<Input> alone = may_be_alone ? plan_table_function(from, nullptr) : fail(ErrorCode::kInvalidArgument);
  if (alone) return plan_join_of_inputs(join, left, *alone);
  WEIR_TRY(Input rows, plan_table_function(from, &left, join.kind == JoinKind::kLeft));
  if (!may_be_lateral)
    return text_.error_at(join.at, SqlState::kFeatureNotSupported,
                          "RIGHT JOIN, FULL JOIN, USING and NATURAL are not supported with a lateral function",
                          "use FROM relation, function(...)");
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
  const bool is_always =
      known != nullptr && (!rules().checks_function_join_constant || (!known->is_null() && std::get<bool>(known->datum)));
  if (join.kind == JoinKind::kLeft && !is_always)
    return text_.error_at(join.condition->at, SqlState::kFeatureNotSupported,
                          "LEFT JOIN with a lateral function supports only ON true",
                          "use LEFT JOIN LATERAL (SELECT * FROM function(...)) AS name ON condition");
  WEIR_CHECK(check_plan(text_, join.at, *rows.query.plan, conditions));
  rows.query.plan = filtered(rows.query.plan, conditions);
  return rows;
}

// `input` is a nullable side of a join. Only the relations whose rows the query uses get a marker.
void QueryPlanner::add_row_markers(Input& input) {
  if (!rules().has_view_order) return;
  std::set<std::string> relations;
  for (const ScopeColumn& column : input.scope.columns) {
    if (!column.may_lack_row && !column.is_outer) relations.insert(column.relation);
  }
  for (const std::string& relation : relations) {
    const auto uses = [&](const ExprPtr& expr) { return expr != nullptr && may_use_row(*expr, relation); };
    if (std::ranges::none_of(select_->items, uses, &SelectItem::value) && !uses(select_->where) && !uses(select_->having))
      continue;
    std::vector<ExpressionPtr> columns = columns_of(*input.query.plan->schema);
    std::vector<std::string> names = names_of_fields(*input.query.plan->schema);
    input.scope.columns.push_back({relation, std::string(kRowMarkerColumn), columns.size(), false});
    columns.push_back(columnar::make_literal({{columnar::TypeKind::kBoolean}, true}));
    names.push_back(generate_column_name("present"));
    input.query.plan = mapped(input.query.plan, std::move(columns), std::move(names));
    input.scope.schema = input.query.plan->schema;
  }
}

Result<QueryPlanner::Input> QueryPlanner::plan_join_of_inputs(const Join& join, Input left, Input right,
                                                              std::vector<JoinKey> correlation) {
  if (join.kind == JoinKind::kRight || join.kind == JoinKind::kFull) add_row_markers(left);
  if (join.kind == JoinKind::kLeft || join.kind == JoinKind::kFull) add_row_markers(right);
  WEIR_TRY(BoundJoin bound, bind_join(join, left, right));
  if (bound.lacks_outer_columns && !bound.is_filter) {  // they are joined to the preserved side
    join_outer_domain(join.kind == JoinKind::kLeft ? left : right);
    WEIR_TRY(bound, bind_join(join, left, right));
    if (bound.lacks_outer_columns) return outer_reference_in_join_error(text_, join.condition->at);
  }
  const size_t before = left.query.plan->schema->fields.size();
  for (ScopeColumn& column : bound.scope.columns)
    column.may_lack_row |=
        join.kind == JoinKind::kFull || join.kind == (column.column < before ? JoinKind::kRight : JoinKind::kLeft);
  const bool is_extended = bound.extended_left != nullptr;
  const PlanPtr& left_plan = is_extended ? bound.extended_left : left.query.plan;
  const PlanPtr& right_plan = is_extended ? bound.extended_right : right.query.plan;
  Input both;
  if (is_temporal_join(join)) {
    WEIR_TRY(both.query.plan, plan_temporal_join(text_, join, left.scope, left_plan, right_plan, bound.conditions));
  } else if (join.kind == JoinKind::kInner) {
    both.query.plan = filtered(joined(left_plan, right_plan, std::move(correlation), false, false), bound.conditions);
  } else if (join.kind == JoinKind::kRight) {  // a left join with the sides swapped
    WEIR_TRY(const PlanPtr swapped,
             plan_outer_join(join, right_plan, left_plan, for_swapped_sides(bound.conditions, left_plan, right_plan), {}));
    both.query.plan = with_sides_swapped(swapped, right_plan->schema->fields.size());
  } else {
    WEIR_TRY(both.query.plan, plan_outer_join(join, left_plan, right_plan, bound.conditions, std::move(correlation)));
  }
  if (is_extended) {  // removes the values of the subqueries
    std::vector<ExpressionPtr> columns;
    for (size_t i = 0; i < bound.scope.schema->fields.size(); ++i)
      columns.push_back(column_of(*both.query.plan->schema, i < before ? i : i - before + left_plan->schema->fields.size()));
    both.query.plan = mapped(both.query.plan, std::move(columns), names_of_fields(*bound.scope.schema));
  }
  if (join.is_as_of || (is_temporal_join(join) && !is_now(*join.right.as_of))) {  // each left row has at most one match
    both.query.key = left.query.key;
    both.query.is_keyed = left.query.is_keyed;
    both.query.has_ambiguous_null_key = left.query.has_ambiguous_null_key;
  } else {
    derive_join_key(join.kind, !bound.is_factored, left.query, right.query, rules(), both.query);
  }
  if (join.kind == JoinKind::kFull && !bound.merged.empty())
    add_coalesced_columns(bound.merged, left.query, right.query, rules(), both.query);
  both.scope = std::move(bound.scope);
  both.scope.schema = both.query.plan->schema;
  if (!bound.is_filter) return both;
  if (bound.lacks_outer_columns) join_outer_domain(both);
  WEIR_CHECK(apply_where(*join.condition, both, "ON"));
  both.scope.schema = both.query.plan->schema;
  return both;
}

Result<void> QueryPlanner::bind_join_condition(const Join& join, const Input& left, const Input& right, BoundJoin& both) {
  ClausePlanner clause_planner(*this, outer_, false, "ON");
  Result<std::vector<ExpressionPtr>> conditions =
      Binder(text_, both.scope, "ON", nullptr, &clause_planner).conditions(*join.condition);
  const bool is_general = rules().has_tool_queries && !is_temporal_join(join);
  const bool is_inner = join.kind == JoinKind::kInner;
  const bool can_join_outer = is_inner || (join.kind != JoinKind::kFull && !join.right.is_lateral);
  both.lacks_outer_columns = !conditions && is_general && can_join_outer && clause_planner.lacks_outer_columns();
  both.is_filter = is_general && is_inner && (conditions ? !clause_planner.is_empty() : both.lacks_outer_columns);
  if (both.lacks_outer_columns || both.is_filter) return {};
  WEIR_TRY(both.conditions, std::move(conditions));
  if (clause_planner.is_empty()) return {};
  if (!is_general) {
    return text_.error_at(join.condition->at, SqlState::kFeatureNotSupported, "subqueries are not supported in JOIN conditions",
                          "move the condition to WHERE");
  }
  both.extended_left = left.query.plan;
  both.extended_right = right.query.plan;
  if (clause_planner.apply_to_sides(both.extended_left, both.extended_right, both.conditions)) return {};
  return text_.error_at(join.condition->at, SqlState::kFeatureNotSupported,
                        "a subquery in the condition of an outer join cannot refer to both sides",
                        "use LEFT JOIN LATERAL (SELECT ... WHERE condition) AS name ON true");
}

Result<QueryPlanner::BoundJoin> QueryPlanner::bind_join(const Join& join, const Input& left, const Input& right) {
  const std::vector<std::string_view> known = left.scope.relations();
  for (const std::string_view relation : right.scope.relations()) {
    if (std::ranges::find(known, relation) == known.end()) continue;
    return text_.error_at(join.right.at, SqlState::kDuplicateAlias,
                          fmt::format("table name \"{}\" specified more than once", relation),
                          fmt::format("add an alias: {} AS other", relation));
  }
  const size_t before = left.query.plan->schema->fields.size();
  const PlanPtr pairs = joined(left.query.plan, right.query.plan, {}, false, false);
  BoundJoin both;
  both.scope.schema = pairs->schema;
  both.scope.columns = left.scope.columns;
  for (ScopeColumn column : right.scope.columns) {
    column.column += before;
    both.scope.columns.push_back(std::move(column));
  }
  WEIR_CHECK(merge_columns(join, left, right, both));
  if (join.condition != nullptr) WEIR_CHECK(bind_join_condition(join, left, right, both));
  WEIR_CHECK(check_plan(text_, join.at, *pairs, both.conditions));
  // The outer columns must be joined once, and must not be NULL-extended.
  const bool left_has_outer = std::ranges::any_of(left.scope.columns, &ScopeColumn::is_outer);
  const bool right_has_outer = std::ranges::any_of(right.scope.columns, &ScopeColumn::is_outer);
  const bool keeps_left = join.kind == JoinKind::kLeft || join.kind == JoinKind::kFull;
  const bool keeps_right = join.kind == JoinKind::kRight || join.kind == JoinKind::kFull;
  const bool is_misplaced = (left_has_outer && (right_has_outer || keeps_right)) || (right_has_outer && keeps_left);
  if (is_misplaced && rules().has_lateral_subqueries) {
    return text_.error_at(join.at, SqlState::kFeatureNotSupported,
                          "in a correlated subquery, a function or LATERAL subquery is not supported on this side of the join",
                          "move it to the end of the FROM clause");
  }
  if (!rules().factors_join_conditions) return both;
  const size_t written = both.conditions.size();
  both.conditions = with_common_conjuncts(both.conditions);
  both.is_factored = both.conditions.size() != written;
  return both;
}

// A join that preserves `left`, and for FULL JOIN also `right`.
Result<PlanPtr> QueryPlanner::plan_outer_join(const Join& join, const PlanPtr& left, const PlanPtr& right,
                                              const std::vector<ExpressionPtr>& conditions, std::vector<JoinKey> correlation) {
  const JoinSides sides(*left, *right);
  const bool has_condition = rules().has_outer_join_conditions;
  JoinConditions parts = has_condition ? classify_join_conditions(conditions, sides) : keys_and_residual(conditions, sides);
  const bool is_full = join.kind == JoinKind::kFull;
  if (is_full && !parts.residual.empty() && (!has_condition || parts.keys.empty())) {
    return text_.error_at(join.condition != nullptr ? join.condition->at : join.at, SqlState::kFeatureNotSupported,
                          "FULL JOIN is only supported with merge-joinable or hash-joinable join conditions",
                          "compare columns of both sides with =");
  }
  if (!has_condition && !parts.residual.empty())
    return left_join_with_residual(left, right, std::move(parts), generate_column_name("pair"));
  std::ranges::move(correlation, std::back_inserter(parts.keys));
  return joined_on(left, right, std::move(parts), true, is_full);
}

// USING and NATURAL: columns with the same name must be equal, and are merged into one.
Result<void> QueryPlanner::merge_columns(const Join& join, const Input& left, const Input& right, BoundJoin& both) const {
  std::vector<Identifier> names = join.using_columns;
  if (join.is_natural) {
    for (const ScopeColumn& column : left.scope.columns) {
      const auto is_same = [&](const ScopeColumn& other) { return other.is_visible && other.name == column.name; };
      if (column.requires_qualifier && rules().natural_join_skips_merged) continue;  // an earlier join has merged it
      if (column.is_visible && std::ranges::any_of(right.scope.columns, is_same)) names.push_back({column.name, join.at});
    }
  }
  if (names.empty()) return {};
  std::vector<ScopeColumn> merged;
  for (const Identifier& name : names) {
    const Expr expr{.kind = Expr::Kind::kName, .at = name.at, .words = {name}};
    WEIR_TRY(const size_t a, Binder(text_, left.scope, "USING").column(expr));
    WEIR_TRY(const size_t b, Binder(text_, right.scope, "USING").column(expr));
    const size_t other = left.query.plan->schema->fields.size() + b;
    const std::vector<ExpressionPtr> sides = {column_of(*both.scope.schema, a), column_of(*both.scope.schema, other)};
    WEIR_TRY(both.conditions.emplace_back(), text_.locate(name.at, columnar::make_call("=", sides)));
    size_t place = join.kind == JoinKind::kRight ? other : a;
    columnar::TypeKind kind = both.scope.schema->fields[place].type.kind;
    if (join.kind == JoinKind::kFull) {  // see add_coalesced_columns()
      WEIR_TRY(const ExpressionPtr either, text_.locate(name.at, columnar::make_call("coalesce", sides)));
      place = both.scope.schema->fields.size() + both.merged.size();
      kind = either->type().kind;
    }
    const columnar::TypeKind other_kind = both.scope.schema->fields[other].type.kind;
    std::optional<columnar::TypeKind> wider;
    for (const columnar::TypeKind side : {left.scope.merged_kind(expr).value_or(both.scope.schema->fields[a].type.kind),
                                          right.scope.merged_kind(expr).value_or(other_kind)}) {
      if (rules().has_tool_queries && columnar::is_implicitly_castable(wider.value_or(kind), side)) wider = side;
    }
    if (join.kind == JoinKind::kInner && wider == other_kind && other_kind == columnar::TypeKind::kNumeric) {
      place = other;  // as in PostgreSQL, which shows its scale
      wider.reset();
    }
    both.merged.emplace_back(a, other);
    for (ScopeColumn& column : both.scope.columns) {
      if (column.column == a || column.column == other) column.requires_qualifier = true;
    }
    merged.push_back({.relation = "", .name = name.text, .column = place, .merged_kind = wider});
  }
  both.scope.columns.insert(both.scope.columns.begin(), merged.begin(), merged.end());
  return {};
}

}  // namespace weir::sql
