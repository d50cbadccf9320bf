// Joins the result of a subquery to the rows of the enclosing query.
//
// A correlated subquery is evaluated for all outer values at once. Its plan reads them as an extra relation, the domain, and
// returns them with each row. The result is then joined to the outer rows on those columns. From planner version 5 on, the domain
// is removed where possible (optimizer/decorrelate.h).
#include <algorithm>

#include "weir/sql/optimizer/decorrelate.h"
#include "weir/sql/planner/clause_planner.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {

namespace {

using columnar::Aggregate;
using columnar::TypeKind;
using streams::JoinKey;

ExpressionPtr boolean_literal(bool is) { return columnar::make_literal({{TypeKind::kBoolean}, is}); }

Aggregate count_of(ExpressionPtr value) {
  return must_succeed(columnar::make_aggregate("count", std::move(value), false, nullptr));
}

// NULL if there is no row. Unlike a count, it rarely changes.
Aggregate any_of(ExpressionPtr condition) {
  return must_succeed(columnar::make_aggregate("bool_or", std::move(condition), false, nullptr));
}

Aggregate array_of_values(const Query& query) {
  const columnar::Schema& schema = *query.plan->schema;
  ExpressionPtr value = column_of(schema, 0);
  // An array cannot hold arrays, but it can hold their text.
  if (value->type().kind == TypeKind::kArray) value = must_succeed(columnar::make_cast(std::move(value), {TypeKind::kText}));
  return must_succeed(columnar::make_collection(std::move(value), sort_keys_of(schema, query.order), false, nullptr));
}

// The keys of a join with `groups`, whose first columns are the outer values.
std::vector<JoinKey> keys_for_groups(const std::vector<ExpressionPtr>& outer_values, const columnar::Schema& groups,
                                     bool nulls_equal) {
  std::vector<JoinKey> keys;
  for (size_t i = 0; i < outer_values.size(); ++i) keys.push_back({outer_values[i], column_of(groups, i), nulls_equal});
  return keys;
}

// The distinct outer values of `query`, followed by the results of `x IS NULL` for which `x IN (query)` is NULL without a match:
// true if the query has a row, and also false if its `value` is NULL in one.
PlanPtr cases_without_result(const Query& query, const ExpressionPtr& value, const std::vector<std::string>& names) {
  const auto marked = [&](const PlanPtr& rows, bool is_null) {
    std::vector<ExpressionPtr> columns = outer_columns_of(query);
    columns.push_back(boolean_literal(is_null));
    return mapped(rows, std::move(columns), names);
  };
  const PlanPtr all =
      union_all({marked(query.plan, true), marked(filtered(query.plan, {checked_call("is null", {value})}), false)});
  return grouped(all, columns_of(*all->schema), {}, names);
}

}  // namespace

PlanPtr ClausePlanner::attach(PlanPtr plan, const PlanPtr& outer_rows, const std::vector<ExpressionPtr>& by,
                              Subquery& subquery) const {
  Query& query = subquery.query;
  std::vector<ExpressionPtr> outer_values;
  for (const OuterReferences::Column& column : subquery.outer.columns) outer_values.push_back(column.value->substitute(by));
  const bool is_optimized = !subquery.domain.empty() && planner_.rules().decorrelates_subqueries;
  const bool is_total = subquery.kind == Expr::Kind::kQuery && query.is_single_row;
  if (const auto total = is_optimized && is_total ? as_correlated_total(query.plan, subquery.domain) : std::nullopt) {
    const auto [groups, has_domain] = decorrelated(total->groups, *subquery.outer.domain, outer_rows, outer_values, true);
    const size_t first = plan->schema->fields.size();
    plan = joined(plan, groups, keys_for_groups(outer_values, *groups->schema, has_domain), true, false);
    std::vector<ExpressionPtr> columns = outer_values;
    for (size_t i = first; i < plan->schema->fields.size(); ++i) columns.push_back(column_of(*plan->schema, i));
    *subquery.slot = total->value->substitute(columns);
    return plan;
  }
  bool nulls_equal = true;
  if (!subquery.domain.empty()) {
    DecorrelatedPlan inner = decorrelated(query.plan, *subquery.outer.domain, outer_rows, outer_values, is_optimized);
    query.plan = std::move(inner.plan);
    nulls_equal = inner.has_domain;
  }
  // In the grouped results below, the outer columns come first.
  std::vector<JoinKey> keys;
  const std::vector<ExpressionPtr> outer_columns = outer_columns_of(query);
  for (size_t i = 0; i < outer_values.size(); ++i) {
    keys.push_back({.left = outer_values[i],
                    .right = columnar::make_column(i, outer_columns[i]->type(), outer_columns[i]->text()),
                    .nulls_equal = nulls_equal});
  }
  if (subquery.kind == Expr::Kind::kInQuery) return attach_in_subquery(std::move(plan), subquery, keys, by);
  if (subquery.kind == Expr::Kind::kExists && is_optimized) return attach_exists(plan, subquery, std::move(keys));
  if (PlanPtr bounded = subquery.bounds.empty() ? nullptr : attach_bounds(plan, subquery, keys)) return bounded;

  if (is_total) {
    const size_t first = query.plan->schema->fields.size() - outer_columns.size();
    for (size_t i = 0; i < outer_columns.size(); ++i) keys[i].right = column_of(*query.plan->schema, first + i);
    const size_t value = plan->schema->fields.size();
    plan = joined(plan, query.plan, std::move(keys), true, false);
    *subquery.slot = column_of(*plan->schema, value);
    return plan;
  }
  const auto names_for = [&](std::string_view what) {
    std::vector<std::string> names;
    for (size_t i = 0; i < outer_columns.size(); ++i) names.push_back(planner_.generate_column_name("outer"));
    names.push_back(planner_.generate_column_name(what));
    return names;
  };
  const size_t before = plan->schema->fields.size();
  const bool is_exists = subquery.kind == Expr::Kind::kExists;
  const bool is_marked = is_exists && planner_.rules().marks_subquery_rows;
  const Aggregate aggregate = is_marked ? any_of(boolean_literal(true)) : is_exists ? count_of(nullptr) : array_of_values(query);
  const PlanPtr result = grouped(query.plan, outer_columns, {aggregate}, names_for("found"));
  plan = joined(plan, result, keys, true, false);
  const ExpressionPtr found = column_of(*plan->schema, before + outer_columns.size());
  if (is_marked) {
    *subquery.slot = checked_call("is not null", {found});
  } else if (is_exists) {
    const ExpressionPtr none = columnar::make_literal({{TypeKind::kBigint}, int64_t{0}});
    *subquery.slot = checked_call(">", {checked_call("coalesce", {found, none}), none});
  } else if (subquery.kind == Expr::Kind::kArrayQuery) {
    const ExpressionPtr empty = columnar::make_literal({subquery.type, std::string()});
    *subquery.slot = checked_call("coalesce", {found, empty});
  } else {
    *subquery.slot = checked_call("only", {found});
    if (subquery.type.kind == TypeKind::kArray) *subquery.slot = must_succeed(columnar::make_cast(*subquery.slot, subquery.type));
  }
  return plan;
}

// A join with the distinct outer values for which the subquery has rows. Unlike a count, these rarely change.
PlanPtr ClausePlanner::attach_exists(const PlanPtr& plan, Subquery& subquery, std::vector<JoinKey> keys) const {
  std::vector<std::string> names;
  for (size_t i = 0; i < keys.size(); ++i) names.push_back(planner_.generate_column_name("outer"));
  const PlanPtr found = grouped(subquery.query.plan, outer_columns_of(subquery.query), {}, std::move(names));
  for (size_t i = 0; i < keys.size(); ++i) keys[i].right = column_of(*found->schema, i);
  if (subquery.is_condition) {  // rows without a match can be dropped
    *subquery.slot = boolean_literal(true);
    return joined(plan, found, std::move(keys), false, false);
  }
  const PlanPtr marked = extended(found, {boolean_literal(true)}, {planner_.generate_column_name("found")});
  PlanPtr all = joined(plan, marked, std::move(keys), true, false);
  *subquery.slot = checked_call("is not null", {column_of(*all->schema, all->schema->fields.size() - 1)});
  return all;
}

// The array has the bounds that decide the comparison, and NULL if there is one. It is empty if the subquery has no rows.
PlanPtr ClausePlanner::attach_bounds(const PlanPtr& plan, Subquery& subquery, const std::vector<JoinKey>& keys) const {
  const ExpressionPtr value = column_of(*subquery.query.plan->schema, 0);
  std::vector<Aggregate> aggregates = {any_of(checked_call("is null", {value}))};
  std::vector<std::string> names;
  for (size_t i = 0; i < keys.size(); ++i) names.push_back(planner_.generate_column_name("outer"));
  names.push_back(planner_.generate_column_name("nulls"));
  for (const std::string_view name : subquery.bounds) {
    Result<Aggregate> bound = columnar::make_aggregate(name, value, false, nullptr);
    if (!bound) return nullptr;
    aggregates.push_back(std::move(*bound));
    names.push_back(planner_.generate_column_name(name));
  }
  const PlanPtr bounds = grouped(subquery.query.plan, outer_columns_of(subquery.query), std::move(aggregates), std::move(names));
  PlanPtr all = joined(plan, bounds, keys, true, false);
  const auto at = [&](size_t i) { return column_of(*all->schema, plan->schema->fields.size() + keys.size() + i); };
  const ExpressionPtr third = must_succeed(columnar::make_case({{checked_call("not", {at(0)}), at(1)}}, nullptr));
  const ExpressionPtr has_rows = checked_call("is not null", {at(0)});
  *subquery.slot =
      must_succeed(columnar::make_case({{has_rows, checked_call("array", {at(1), at(subquery.bounds.size()), third})}},
                                       columnar::make_literal({subquery.type, std::string()})));
  return all;
}

bool ClausePlanner::apply_to_sides(PlanPtr& left, PlanPtr& right, std::vector<ExpressionPtr>& conditions) {
  const PlanPtr left_input = left;
  const PlanPtr right_input = right;
  const size_t left_width = left->schema->fields.size();
  const size_t right_width = right->schema->fields.size();
  std::vector<ExpressionPtr> by = columns_of(*left->schema);  // each subquery reads only the part for its side
  std::ranges::move(columns_of(*right->schema), std::back_inserter(by));
  std::vector<bool> is_on_left;
  for (Subquery& subquery : subqueries_) {
    std::vector<size_t> read;
    for (const ExpressionPtr& value : subquery.left) value->collect_columns(read);
    for (const OuterReferences::Column& column : subquery.outer.columns) column.value->collect_columns(read);
    const bool is_left = std::ranges::all_of(read, [&](size_t column) { return column < left_width; });
    if (!is_left && !std::ranges::all_of(read, [&](size_t column) { return column >= left_width && column < by.size(); }))
      return false;
    subquery.is_condition = false;  // a row without a match must stay
    PlanPtr& side = is_left ? left : right;
    side = attach(side, is_left ? left_input : right_input, by, subquery);
    is_on_left.push_back(is_left);
  }
  by = columns_of(*joined(left, right, {}, false, false)->schema);
  const std::vector<ExpressionPtr> of_right(by.begin() + static_cast<ptrdiff_t>(left->schema->fields.size()), by.end());
  for (size_t i = 0; i < subqueries_.size(); ++i)
    *subqueries_[i].slot = (*subqueries_[i].slot)->substitute(is_on_left[i] ? by : of_right);
  by.resize(left_width);
  by.insert(by.end(), of_right.begin(), of_right.begin() + static_cast<ptrdiff_t>(right_width));
  for (ExpressionPtr& condition : conditions) condition = condition->substitute(by);
  return true;
}

// value IN (query) without a match is NULL if the value is NULL or the subquery returned a NULL, and false for an empty subquery.
PlanPtr ClausePlanner::attach_in_subquery(PlanPtr plan, Subquery& subquery, const std::vector<JoinKey>& keys,
                                          const std::vector<ExpressionPtr>& by) const {
  const Query& query = subquery.query;
  const ExpressionPtr value = subquery.left[0]->substitute(by);
  std::vector<ExpressionPtr> each = outer_columns_of(query);
  std::vector<std::string> names;
  for (size_t i = 0; i < each.size(); ++i) names.push_back(planner_.generate_column_name("outer"));
  std::vector<std::string> more_names = names;
  const size_t outer_columns = each.size();
  const std::vector<ExpressionPtr> outer_values = each;
  for (const ExpressionPtr& right : subquery.right) {
    each.push_back(right);
    names.push_back(planner_.generate_column_name("found"));
  }
  const PlanPtr values = grouped(query.plan, std::move(each), {}, std::move(names));
  std::vector<JoinKey> value_keys = keys;
  for (size_t i = 0; i < subquery.left.size(); ++i)
    value_keys.push_back({.left = subquery.left[i]->substitute(by), .right = column_of(*values->schema, outer_columns + i)});
  const size_t before = plan->schema->fields.size();
  plan = joined(plan, values, std::move(value_keys), !subquery.is_condition, false);
  if (subquery.is_condition) {  // rows without a match can be dropped
    *subquery.slot = boolean_literal(true);
    return plan;
  }
  const ExpressionPtr is_found = checked_call("is not null", {column_of(*plan->schema, before + outer_columns)});
  if (planner_.rules().marks_subquery_rows && planner_.is_stored_query()) {
    // Each row joins only the fact that makes its result NULL, so a change of the other fact does not touch it.
    more_names.push_back(planner_.generate_column_name("null"));
    const PlanPtr unknown = cases_without_result(query, subquery.right[0], more_names);
    std::vector<JoinKey> case_keys = keys;
    case_keys.push_back({.left = checked_call("is null", {value}), .right = column_of(*unknown->schema, outer_columns)});
    plan = joined(plan, unknown, std::move(case_keys), true, false);
    const ExpressionPtr is_unknown = checked_call("is not null", {column_of(*plan->schema, plan->schema->fields.size() - 1)});
    *subquery.slot = must_succeed(
        columnar::make_case({{is_found, boolean_literal(true)}, {is_unknown, columnar::make_literal({{TypeKind::kBoolean}, {}})}},
                            boolean_literal(false)));
    return plan;
  }
  more_names.push_back(planner_.generate_column_name("rows"));
  more_names.push_back(planner_.generate_column_name("values"));
  for (size_t i = 0; i < outer_columns; ++i) more_names[i] = planner_.generate_column_name("outer");
  const PlanPtr counts =
      grouped(query.plan, outer_values, {count_of(nullptr), count_of(subquery.right[0])}, std::move(more_names));
  const size_t between = plan->schema->fields.size();
  plan = joined(plan, counts, keys, true, false);
  const ExpressionPtr none = columnar::make_literal({{TypeKind::kBigint}, int64_t{0}});
  const ExpressionPtr rows = checked_call("coalesce", {column_of(*plan->schema, between + outer_columns), none});
  const ExpressionPtr known = checked_call("coalesce", {column_of(*plan->schema, between + outer_columns + 1), none});
  const ExpressionPtr is_open = checked_call("or", {checked_call("is null", {value}), checked_call("<", {known, rows})});
  *subquery.slot = must_succeed(columnar::make_case({{is_found, boolean_literal(true)},
                                                     {checked_call("=", {rows, none}), boolean_literal(false)},
                                                     {is_open, columnar::make_literal({{TypeKind::kBoolean}, {}})}},
                                                    boolean_literal(false)));
  return plan;
}

}  // namespace weir::sql
