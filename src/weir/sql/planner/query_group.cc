// GROUP BY and aggregates.
#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/planning_budget.h"
#include "weir/sql/planner/query.h"
#include "weir/sql/planner/stage.h"

namespace weir::sql {

using columnar::AggregateKind;

// A key may be an ordinal of SELECT, a column, or a name that SELECT gives.
Result<void> QueryPlanner::add_keys(const Select& query, const Scope& scope, Items& items, Grouping& grouping,
                                    Surroundings& around) {
  constexpr size_t kKeysMax = 1600;
  Binder binder(text_, scope, "GROUP BY", nullptr, &around);
  for (const TermPtr& term : query.group_by) {
    Item* item = nullptr;
    if (term->kind == Term::Kind::kNumber) {
      const std::string& written = term->words[0].text;
      size_t ordinal = 0;
      std::from_chars(written.data(), written.data() + written.size(), ordinal);
      if (ordinal < 1 || ordinal > items.shown) {
        return text_.refuse(term->at, SqlState::kInvalidColumnReference,
                            fmt::format("GROUP BY position {} is not in select list", written),
                            fmt::format("it has {}", items.shown));
      }
      item = &items.all[ordinal - 1];
    } else if (term->kind == Term::Kind::kName && term->words.size() == 1) {
      WEIR_TRY(const std::optional<size_t> column, scope.find(text_, *term));
      const auto found = std::ranges::find(items.all, term->words[0].text, &Item::name);
      if (!column && found != items.all.end()) item = &*found;
    }
    ExpressionPtr key;
    if (item != nullptr && item->term == nullptr) {
      key = column_of(*scope.schema, item->column);
    } else {
      WEIR_TRY(key, binder.column_value(item != nullptr ? *item->term : *term));
    }
    const std::string text = key->text();
    grouping.add_key(std::move(key));
    if (item != nullptr) item->key = grouping.places.at(text);
  }
  if (grouping.keys.size() > kKeysMax)
    return text_.refuse(query.at, SqlState::kTooManyColumns, fmt::format("GROUP BY has more than {} columns", kKeysMax));
  return {};
}

// A total over no rows is a row: also for those columns around it that no row goes with.
PlanPtr QueryPlanner::with_empty_groups(PlanPtr group, const Grouping& grouping) const {
  const PlanPtr& domain = outer_->domain;
  std::vector<streams::JoinKey> keys;
  for (size_t i = 0; i < domain->schema->fields.size(); ++i) {
    keys.push_back({.left = column_of(*domain->schema, i), .right = column_of(*group->schema, i), .is_null_a_value = true});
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

Result<Query> QueryPlanner::grouped_query(const Select& query, const Input& input, Items items) {
  const size_t before = input.scope.schema->fields.size();
  Grouping grouping;
  // The columns of the queries around come first: each of their values has groups of its own.
  size_t carried = 0;
  for (const ScopeColumn& column : input.scope.columns) {
    if (column.is_outer && grouping.add_key(column_of(*input.scope.schema, column.column))) ++carried;
  }
  Stage keying(*this, outer_, false, "GROUP BY");
  WEIR_CHECK(add_keys(query, input.scope, items, grouping, keying));
  const bool is_total = grouping.keys.size() == carried;
  Stage asking(*this, outer_, false, "HAVING");
  std::vector<ExpressionPtr> conditions;
  Stage selecting(*this, outer_, true, "SELECT");
  Binder binder(text_, input.scope, "SELECT", &grouping, &selecting);
  std::vector<ExpressionPtr> columns;
  for (const Item& item : items.all) {
    if (item.key) {
      const ExpressionPtr& key = grouping.keys[*item.key];
      columns.push_back(columnar::make_column(before + *item.key, key->type(), key->text()));
      continue;
    }
    Term star;  // a column that * stands for
    star.kind = Term::Kind::kName;
    star.at = item.at;
    star.words.push_back({item.name, item.at});
    WEIR_TRY(ExpressionPtr column, binder.column_value(item.term != nullptr ? *item.term : star));
    columns.push_back(std::move(column));
  }
  if (query.having != nullptr) {
    WEIR_TRY(conditions, Binder(text_, input.scope, "HAVING", &grouping, &asking).conditions(*query.having));
  }

  // What the group's columns are called: as SELECT says, else by what they are.
  std::vector<std::string> names(grouping.keys.size() + grouping.aggregates.size());
  std::set<std::string> taken;
  for (size_t i = 0; i < items.all.size(); ++i) {
    const std::optional<size_t> column = as_column(*columns[i]);
    if (column && *column != columnar::kLaterColumn && names[*column - before].empty()) {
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
  if (!keying.is_empty()) {
    const std::vector<ExpressionPtr> own = columns_of(*input.scope.schema);
    plan = keying.apply(std::move(plan), own);
    for (ExpressionPtr& key : grouping.keys) key = key->substitute(own);
  }
  PlanPtr group = grouped(std::move(plan), grouping.keys, grouping.aggregates, std::move(names));
  if (is_total && carried > 0) group = with_empty_groups(std::move(group), grouping);
  std::vector<ExpressionPtr> by(before);
  std::ranges::move(columns_of(*group->schema), std::back_inserter(by));
  group = asking.apply(std::move(group), by);
  for (ExpressionPtr& condition : conditions) condition = condition->substitute(by);
  if (!conditions.empty()) WEIR_CHECK(check_plan(text_, query.at, *group, conditions));
  group = filtered(group, conditions);
  group = selecting.apply(std::move(group), by, first_columns(carried));
  for (ExpressionPtr& column : columns) column = column->substitute(by);

  Query made;
  std::vector<size_t> key;
  for (size_t i = carried; i < key_count; ++i) key.push_back(i);
  const bool is_row_per_group = !selecting.has_set_returning_calls() || keeps_first_plan();
  made.is_keyed = is_row_per_group;
  for (const size_t column : key) {
    const auto shown = std::span(columns).first(items.shown);
    const auto found = std::ranges::find_if(shown, [&](const ExpressionPtr& one) { return as_column(*one) == column; });
    made.is_keyed = made.is_keyed && found != shown.end();
    if (made.is_keyed) made.key.push_back(static_cast<size_t>(found - shown.begin()));
  }
  if (!made.is_keyed) made.key.clear();
  std::vector<std::string> shown;
  std::set<std::string> shown_names;
  for (const Item& item : items.all) shown.push_back(unique_name(item.name, shown_names));
  for (size_t i = 0; i < items.shown; ++i) made.names.push_back(items.all[i].name);
  for (size_t i = 0; i < carried; ++i) {
    columns.push_back(column_of(*group->schema, i));
    shown.push_back(fresh_name("outer"));
  }
  made.carried = carried;
  made.is_single = is_total && is_row_per_group;
  made.plan = mapped(std::move(group), std::move(columns), std::move(shown));
  return made;
}

}  // namespace weir::sql
