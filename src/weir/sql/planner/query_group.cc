// Plans GROUP BY and aggregates.
#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/sql/planner/clause_planner.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/planning_budget.h"
#include "weir/sql/planner/query_planner.h"

namespace weir::sql {

using columnar::AggregateKind;

// A key can be a position in the select list, an output column name or an expression.
Result<void> QueryPlanner::add_keys(const Select& query, const Scope& scope, Items& items, Grouping& grouping,
                                    BindContext& context) {
  constexpr size_t kKeysMax = 1600;
  Binder binder(text_, scope, "GROUP BY", nullptr, &context);
  for (const ExprPtr& expr : query.group_by) {
    Item* item = nullptr;
    if (expr->kind == Expr::Kind::kNumber) {
      const std::string& written = expr->words[0].text;
      size_t ordinal = 0;
      std::from_chars(written.data(), written.data() + written.size(), ordinal);
      if (ordinal < 1 || ordinal > items.visible) {
        return text_.error_at(expr->at, SqlState::kInvalidColumnReference,
                              fmt::format("GROUP BY position {} is not in select list", written),
                              fmt::format("number of columns: {}", items.visible));
      }
      item = &items.all[ordinal - 1];
    } else if (expr->kind == Expr::Kind::kName && expr->words.size() == 1) {
      WEIR_TRY(const std::optional<size_t> column, scope.find(text_, *expr));
      const auto found = std::ranges::find(items.all, expr->words[0].text, &Item::name);
      if (!column && found != items.all.end()) item = &*found;
    }
    ExpressionPtr key;
    if (item != nullptr && item->expr == nullptr) {
      key = column_of(*scope.schema, item->column);
    } else {
      WEIR_TRY(key, binder.column_value(item != nullptr ? *item->expr : *expr));
    }
    const std::string text = key->text();
    grouping.add_key(std::move(key));
    if (item != nullptr) item->key = grouping.positions.at(text);
  }
  if (grouping.keys.size() > kKeysMax)
    return text_.error_at(query.at, SqlState::kTooManyColumns, fmt::format("GROUP BY can have at most {} columns", kKeysMax));
  return {};
}

// An aggregate without GROUP BY returns one row even for no input, so add a row for each outer value that has no group.
PlanPtr QueryPlanner::with_empty_groups(PlanPtr group, const Grouping& grouping) const {
  const PlanPtr& domain = outer_->domain;
  std::vector<streams::JoinKey> keys;
  for (size_t i = 0; i < domain->schema->fields.size(); ++i) {
    keys.push_back({.left = column_of(*domain->schema, i), .right = column_of(*group->schema, i), .nulls_equal = true});
  }
  const columnar::SchemaPtr schema = group->schema;
  const PlanPtr all = joined(domain, group, std::move(keys), true, false);
  std::vector<ExpressionPtr> columns;
  std::vector<std::string> names;
  for (size_t i = 0; i < schema->fields.size(); ++i) {
    names.push_back(schema->fields[i].name);
    if (i < grouping.keys.size()) {
      columns.push_back(column_of(*all->schema, i));
      continue;
    }
    ExpressionPtr value = column_of(*all->schema, domain->schema->fields.size() + i);
    const AggregateKind kind = grouping.aggregates[i - grouping.keys.size()].kind;
    if (kind == AggregateKind::kCount || kind == AggregateKind::kCountRows) {
      const ExpressionPtr none = columnar::make_literal({{columnar::TypeKind::kBigint}, int64_t{0}});
      Result<ExpressionPtr> counted = columnar::make_call("coalesce", {std::move(value), none});
      WEIR_ASSERT(counted.has_value());
      value = std::move(*counted);
    }
    columns.push_back(std::move(value));
  }
  return mapped(all, std::move(columns), std::move(names));
}

Result<Query> QueryPlanner::plan_grouped_query(const Select& query, const Input& input, Items items) {
  const size_t before = input.scope.schema->fields.size();
  Grouping grouping;
  // The outer columns are the first keys, so that each outer value has its own groups.
  size_t outer_columns = 0;
  for (const ScopeColumn& column : input.scope.columns) {
    if (column.is_outer && grouping.add_key(column_of(*input.scope.schema, column.column))) ++outer_columns;
  }
  ClausePlanner group_clause(*this, outer_, false, "GROUP BY");
  WEIR_CHECK(add_keys(query, input.scope, items, grouping, group_clause));
  const bool is_total = grouping.keys.size() == outer_columns;
  ClausePlanner having_clause(*this, outer_, false, "HAVING");
  std::vector<ExpressionPtr> conditions;
  ClausePlanner select_clause(*this, outer_, true, "SELECT");
  Binder binder(text_, input.scope, "SELECT", &grouping, &select_clause);
  std::vector<ExpressionPtr> columns;
  for (const Item& item : items.all) {
    if (item.key) {
      const ExpressionPtr& key = grouping.keys[*item.key];
      columns.push_back(columnar::make_column(before + *item.key, key->type(), key->text()));
      continue;
    }
    Expr star;  // a column expanded from *
    star.kind = Expr::Kind::kName;
    star.at = item.at;
    star.words.push_back({item.name, item.at});
    WEIR_TRY(ExpressionPtr column, binder.column_value(item.expr != nullptr ? *item.expr : star));
    columns.push_back(std::move(column));
  }
  if (query.having != nullptr) {
    WEIR_TRY(conditions, Binder(text_, input.scope, "HAVING", &grouping, &having_clause).conditions(*query.having));
  }

  // Name each column of the group as the select list does, or else after its expression.
  std::vector<std::string> names(grouping.keys.size() + grouping.aggregates.size());
  std::set<std::string> taken;
  for (size_t i = 0; i < items.all.size(); ++i) {
    const std::optional<size_t> column = as_column(*columns[i]);
    if (column && *column != columnar::kDeferredColumn && names[*column - before].empty()) {
      names[*column - before] = unique_name(items.all[i].name, taken);
    }
  }
  for (size_t i = 0; i < names.size(); ++i) {
    if (!names[i].empty()) continue;
    const std::string text =
        i < grouping.keys.size() ? grouping.keys[i]->text() : grouping.aggregates[i - grouping.keys.size()].text();
    names[i] = unique_name(text.substr(0, text.find('(')), taken);
  }

  const size_t key_count = grouping.keys.size();
  PlanPtr plan = input.query.plan;
  if (!group_clause.is_empty()) {
    const std::vector<ExpressionPtr> own = columns_of(*input.scope.schema);
    plan = group_clause.apply(std::move(plan), own);
    for (ExpressionPtr& key : grouping.keys) key = key->substitute(own);
  }
  PlanPtr group = grouped(std::move(plan), grouping.keys, grouping.aggregates, std::move(names));
  if (is_total && outer_columns > 0) group = with_empty_groups(std::move(group), grouping);
  std::vector<ExpressionPtr> by(before);
  std::ranges::move(columns_of(*group->schema), std::back_inserter(by));
  group = having_clause.apply(std::move(group), by);
  for (ExpressionPtr& condition : conditions) condition = condition->substitute(by);
  if (!conditions.empty()) WEIR_CHECK(check_plan(text_, query.at, *group, conditions));
  group = filtered(group, conditions);
  group = select_clause.apply(std::move(group), by, first_columns(outer_columns));
  for (ExpressionPtr& column : columns) column = column->substitute(by);

  Query result;
  std::vector<size_t> key;
  for (size_t i = outer_columns; i < key_count; ++i) key.push_back(i);
  const bool is_row_per_group = !select_clause.has_set_returning_calls() || is_planner_v1();
  result.is_keyed = is_row_per_group;
  for (const size_t column : key) {
    const auto visible = std::span(columns).first(items.visible);
    const auto found = std::ranges::find_if(visible, [&](const ExpressionPtr& one) { return as_column(*one) == column; });
    result.is_keyed = result.is_keyed && found != visible.end();
    if (result.is_keyed) result.key.push_back(static_cast<size_t>(found - visible.begin()));
  }
  if (!result.is_keyed) result.key.clear();
  std::vector<std::string> visible;
  std::set<std::string> visible_names;
  for (const Item& item : items.all) visible.push_back(unique_name(item.name, visible_names));
  for (size_t i = 0; i < items.visible; ++i) result.names.push_back(items.all[i].name);
  for (size_t i = 0; i < outer_columns; ++i) {
    columns.push_back(column_of(*group->schema, i));
    visible.push_back(generate_column_name("outer"));
  }
  result.outer_columns = outer_columns;
  result.is_single_row = is_total && is_row_per_group;
  result.plan = mapped(std::move(group), std::move(columns), std::move(visible));
  return result;
}

}  // namespace weir::sql
