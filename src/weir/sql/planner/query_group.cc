// Plans GROUP BY and aggregates.
#include <algorithm>

#include <fmt/format.h>
#include <map>

#include "weir/sql/parser/print.h"
#include "weir/sql/planner/clause_planner.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/grouping_sets.h"
#include "weir/sql/planner/planning_budget.h"
#include "weir/sql/planner/query_planner.h"

namespace weir::sql {

namespace {

constexpr size_t kGroupKeysMax = 1600;

// Whether a select list item is a call of GROUPING().
bool is_grouping_call(const Expr* expr) {
  return expr != nullptr && expr->kind == Expr::Kind::kCall && expr->words[0].text == "grouping";
}

// The columns of the tables whose whole primary key is in every grouping set.
std::set<size_t> dependent_columns_of(const Scope& scope, const Grouping& grouping, const std::vector<GroupingSet>& sets) {
  std::map<std::string_view, bool> is_grouped;  // by relation
  for (const ScopeColumn& column : scope.columns) {
    if (column.key_role != PrimaryKeyRole::kKey) continue;
    const auto key = grouping.positions.find(column_of(*scope.schema, column.column)->text());
    is_grouped.try_emplace(column.relation, true).first->second &=
        key != grouping.positions.end() &&
        std::ranges::all_of(sets, [&](const GroupingSet& set) { return set.contains(key->second); });
  }
  std::set<size_t> columns;
  for (const ScopeColumn& column : scope.columns) {
    if (column.key_role == PrimaryKeyRole::kDependent && is_grouped[column.relation]) columns.insert(column.column);
  }
  return columns;
}

// The text of a value such as 1.0 is a key too, so that the group follows a change to the equal value 1.00.
Result<void> add_dependent_key(const ExpressionPtr& column, Grouping& grouping, std::vector<GroupingSet>& sets) {
  std::vector<ExpressionPtr> keys = {column};
  if (!has_canonical_form(column->type().kind) || !has_canonical_form(column->type().element)) {
    WEIR_TRY(keys.emplace_back(), columnar::make_cast(column, {columnar::TypeKind::kText}));
  }
  for (const ExpressionPtr& key : keys) {
    grouping.add_key(key);
    for (GroupingSet& set : sets) set.insert(grouping.positions.at(key->text()));
  }
  return {};
}

}  // namespace

// A key can be a position in the select list, an output column name or an expression. Returns its position in `grouping`.
Result<size_t> QueryPlanner::add_key(const Expr& expr, const Scope& scope, Items& items, Grouping& grouping, Binder& binder,
                                     bool has_sets) const {
  Item* item = nullptr;
  if (expr.kind == Expr::Kind::kNumber) {
    WEIR_TRY(const size_t position, select_list_position(text_, expr, "GROUP BY", items.visible));
    item = &items.all[position];
  } else if (expr.kind == Expr::Kind::kName && expr.words.size() == 1) {
    WEIR_TRY(const std::optional<size_t> column, scope.find(text_, expr));
    const auto found = std::ranges::find(items.all, expr.words[0].text, &Item::name);
    if (!column && found != items.all.end()) item = &*found;
  }
  ExpressionPtr key;
  if (item != nullptr && item->expr == nullptr) {
    key = column_of(*scope.schema, item->column);
    if (item->merged_kind) {
      WEIR_TRY(key, columnar::make_cast(key, {*item->merged_kind}));
    }
  } else {
    WEIR_TRY(key, binder.column_value(item != nullptr ? *item->expr : expr));
  }
  const std::string text = key->text();
  grouping.add_key(key);
  size_t position = grouping.positions.at(text);
  // Equal items of the select list are different keys, since a grouping set can omit one. An expression means the first.
  if (has_sets && item == nullptr) {
    const std::string written = print(expr);
    const auto found = std::ranges::find_if(items.all, [&](const Item& one) { return one.expr && print(*one.expr) == written; });
    if (found != items.all.end()) item = &*found;
  }
  if (has_sets && item != nullptr && item->key) return *item->key;
  if (has_sets && item != nullptr && std::ranges::any_of(items.all, [&](const Item& one) { return one.key == position; })) {
    position = grouping.keys.size();
    grouping.keys.push_back(std::move(key));
  }
  if (item != nullptr) item->key = position;
  return position;
}

Result<std::vector<GroupingSet>> QueryPlanner::add_keys(const Select& query, const Scope& scope, Items& items, Grouping& grouping,
                                                        BindContext& context) const {
  Binder binder(text_, scope, "GROUP BY", nullptr, &context);
  const auto is_sets = [](const ExprPtr& element) { return element->kind == Expr::Kind::kGroupingSets; };
  const bool has_sets = rules().has_tool_queries && std::ranges::any_of(query.group_by, is_sets);
  return bind_grouping_sets(text_, query.group_by, [&](const Expr& expr) -> Result<size_t> {
    WEIR_TRY(const size_t position, add_key(expr, scope, items, grouping, binder, has_sets));
    if (grouping.keys.size() <= kGroupKeysMax) return position;
    return text_.error_at(query.at, SqlState::kTooManyColumns,
                          fmt::format("GROUP BY can have at most {} columns", kGroupKeysMax));
  });
}

// The step that groups `plan`, or the union of such steps if there are several grouping sets.
Result<PlanPtr> QueryPlanner::plan_groups(const Select& query, const Input& input, PlanPtr plan, Grouping& grouping,
                                          const std::vector<GroupingSet>& sets, std::vector<std::string> names) const {
  const PlanPtr domain = outer_ == nullptr ? nullptr : outer_->domain;
  if (sets.size() > 1) {
    if (input.sessions) {
      return text_.error_at(input.sessions->at, SqlState::kFeatureNotSupported, "SESSION is not supported with grouping sets",
                            "form the sessions in a subquery in FROM");
    }
    if (sets.size() * names.size() > kPlanNodesMax) {
      return text_.error_at(
          query.at, SqlState::kStatementTooComplex,
          fmt::format("query is too complex: its grouping sets have more than {} columns in total", kPlanNodesMax),
          "use fewer grouping sets");
    }
    plan = grouped_by_sets(plan, grouping, sets, names, domain);
    WEIR_CHECK(check_plan(text_, query.at, *plan));
    return plan;
  }
  if (input.sessions) {
    WEIR_TRY(plan, with_sessions(std::move(plan), *input.sessions, grouping));
  }
  plan = grouped(std::move(plan), grouping.keys, grouping.aggregates, std::move(names));
  if (domain == nullptr) return plan;
  const bool is_total =
      rules().groups_by_outer_columns ? sets.front().empty() : grouping.keys.size() == domain->schema->fields.size();
  return is_total ? with_empty_groups(plan, domain) : plan;
}

Result<Query> QueryPlanner::plan_grouped_query(const Select& query, const Input& input, Items items,
                                               const std::vector<columnar::Type>* target_types,
                                               const std::set<size_t>& dependent_keys) {
  const size_t before = input.scope.schema->fields.size();
  Grouping grouping;
  // The outer columns are the first keys, so that each outer value has its own groups.
  size_t outer_columns = 0;
  for (const ScopeColumn& column : input.scope.columns) {
    if (column.is_outer && grouping.add_key(column_of(*input.scope.schema, column.column))) ++outer_columns;
  }
  ClausePlanner group_clause(*this, outer_, false, "GROUP BY");
  WEIR_TRY(std::vector<GroupingSet> sets, add_keys(query, input.scope, items, grouping, group_clause));
  const size_t written_key_count = grouping.keys.size();
  if (dependent_keys.empty()) grouping.dependent_columns = dependent_columns_of(input.scope, grouping, sets);
  for (const size_t column : dependent_keys)
    WEIR_CHECK(add_dependent_key(column_of(*input.scope.schema, column), grouping, sets));
  if (input.sessions && input.sessions->has_bound(group_clause.input_columns()))
    return session_group_error(text_, input.sessions->at);
  if (rules().has_tool_queries && !input.sessions) grouping.input_context = &group_clause;
  const size_t key_count = grouping.keys.size();
  const bool has_sets = sets.size() > 1;
  const bool is_total = key_count == outer_columns && !has_sets;
  // The flags of GROUPING() count as keys during binding, so that the aggregates are numbered after them.
  for (size_t i = 0; has_sets && i < key_count; ++i)
    grouping.keys.push_back(columnar::make_column(0, {columnar::TypeKind::kInteger}, "grouping"));
  ClausePlanner having_clause(*this, outer_, false, "HAVING");
  ClausePlanner select_clause(*this, outer_, true, "SELECT");
  for (ClausePlanner* const clause : {&having_clause, &select_clause})
    clause->allow_grouping_calls({before, key_count, has_sets});
  Binder binder(text_, input.scope, "SELECT", &grouping, &select_clause);
  Query result;
  if (rules().keeps_literals_untyped) result.is_untyped.resize(items.visible);
  std::vector<ExpressionPtr> columns;
  for (const Item& item : items.all) {
    if (item.key) {
      const ExpressionPtr& key = grouping.keys[*item.key];
      columns.push_back(columnar::make_column(before + *item.key, key->type(), key->text()));
      continue;
    }
    if (item.expr == nullptr && rules().has_tool_queries) {
      WEIR_TRY(columns.emplace_back(), binder.grouped_column(item.column, item.at, item.merged_kind));
      continue;
    }
    // A column expanded from *.
    const Expr star{.kind = Expr::Kind::kName, .at = item.at, .words = {Identifier{item.name, item.at}}};
    WEIR_TRY(ExpressionPtr column,
             bind_item(binder, item.expr != nullptr ? *item.expr : star, columns.size(), target_types, result));
    columns.push_back(std::move(column));
  }
  if (query.having != nullptr) {
    Binder having_binder(text_, input.scope, "HAVING", &grouping, &having_clause);
    WEIR_CHECK(having_clause.bind_filter(*query.having, having_binder));
  }
  if (!grouping.used_dependent_columns.empty()) {
    for (Item& item : items.all) item.key.reset();
    return plan_grouped_query(query, input, std::move(items), target_types, grouping.used_dependent_columns);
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

  grouping.keys.resize(key_count);
  PlanPtr plan = input.query.plan;
  if (!group_clause.is_empty()) {
    const std::vector<ExpressionPtr> own = columns_of(*input.scope.schema);
    plan = group_clause.apply(std::move(plan), own);
    for (ExpressionPtr& key : grouping.keys) key = key->substitute(own);
    for (columnar::Aggregate& aggregate : grouping.aggregates) {
      if (aggregate.argument != nullptr) aggregate.argument = aggregate.argument->substitute(own);
      if (aggregate.filter != nullptr) aggregate.filter = aggregate.filter->substitute(own);
    }
  }
  WEIR_TRY(PlanPtr group, plan_groups(query, input, std::move(plan), grouping, sets, std::move(names)));
  std::vector<ExpressionPtr> by(before);
  std::ranges::move(columns_of(*group->schema), std::back_inserter(by));
  WEIR_TRY(group, having_clause.apply_filter(std::move(group), by, query.at));
  pass_distinct_on(items, columns, select_clause);
  group = select_clause.apply(std::move(group), by, first_columns(outer_columns));
  for (ExpressionPtr& column : columns) column = column->substitute(by);

  std::vector<size_t> key;
  for (size_t i = outer_columns; i < written_key_count; ++i) key.push_back(i);
  const bool is_row_per_group = !select_clause.has_set_returning_calls() || !rules().set_functions_remove_key;
  const std::optional<std::vector<size_t>> selected_key = visible_key(key, std::span(columns).first(items.visible));
  result.is_keyed = is_row_per_group && selected_key;
  if (result.is_keyed) result.key = *selected_key;
  if (has_sets) {  // an omitted key is NULL like a NULL value, so only GROUPING() can tell the rows of two sets apart
    GroupingSet flagged;
    for (size_t i = 0; i < items.visible; ++i) {
      if (!is_grouping_call(items.all[i].expr)) continue;
      for (const size_t flag : columns_read(*columns[i])) flagged.insert(flag - key_count);
      result.key.push_back(i);
    }
    result.is_keyed = result.is_keyed && are_distinguished_by(sets, flagged);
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
