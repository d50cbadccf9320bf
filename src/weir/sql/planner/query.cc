#include "weir/sql/planner/query.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/pg_catalog/catalog_functions.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/log_part.h"
#include "weir/sql/planner/planning_budget.h"
#include "weir/sql/planner/stage.h"

namespace weir::sql {

namespace {

// Where SELECT shows the columns of `key`: all of them, or nothing.
std::optional<std::vector<size_t>> shown_key(const std::vector<size_t>& key, std::span<const ExpressionPtr> columns) {
  std::vector<size_t> shown;
  for (const size_t column : key) {
    const auto found = std::ranges::find_if(columns, [&](const ExpressionPtr& one) { return as_column(*one) == column; });
    if (found == columns.end()) return std::nullopt;
    shown.push_back(static_cast<size_t>(found - columns.begin()));
  }
  return shown;
}

}  // namespace

std::vector<size_t> first_columns(size_t count) {
  std::vector<size_t> columns(count);
  for (size_t i = 0; i < count; ++i) columns[i] = i;
  return columns;
}

std::string unique_name(const std::string& name, std::set<std::string>& taken) {
  std::string unique = name;
  for (size_t i = 2; !taken.insert(unique).second; ++i) unique = fmt::format("{}_{}", name, i);
  return unique;
}

std::string QueryPlanner::fresh_name(std::string_view what) { return fmt::format("{} {}", what, ++names_); }

Result<Query> QueryPlanner::plan(const Select& query) {
  is_view_ = true;
  WEIR_TRY(Query planned, plan_select(query, Place::kView));
  WEIR_TRY(planned.plan, checked_simplified(text_, query.at, planned.plan));
  return planned;
}

Result<QueryPlanner::Ordered> QueryPlanner::plan_ordered(const SelectStatement& question) {
  ordered_ = {};
  WEIR_TRY(ordered_.query, plan_select(question.query, Place::kQuestion));
  WEIR_TRY(ordered_.query.plan, with_names_shown(catalog_, std::move(ordered_.query.plan), ordered_.query.shown));
  WEIR_TRY(ordered_.query.plan, checked_simplified(text_, question.query.at, ordered_.query.plan));
  WEIR_TRY(const Limits wanted, limits(question.query));
  ordered_.limit = wanted.limit;
  ordered_.offset = wanted.offset;
  return std::move(ordered_);
}

Result<Query> QueryPlanner::plan_within(const Select& query, Binder& around, Outer& outer) {
  constexpr size_t kNestingMax = 10;  // each level is planned twice when it looks at columns around it
  if (nesting_ == kNestingMax) {
    return text_.refuse(query.at, SqlState::kStatementTooComplex,
                        fmt::format("queries as values are nested more than {} deep", kNestingMax),
                        "make a view of the inner one");
  }
  outer.around = &around;
  Outer* const before = std::exchange(outer_, &outer);
  ++nesting_;
  Result<Query> planned = plan_select(query, Place::kWithin);
  if (planned && !outer.columns.empty()) {
    columnar::Schema values;
    for (const Outer::Column& column : outer.columns) values.fields.push_back({fresh_name("outer"), column.value->type()});
    outer.domain =
        leaf(PlanNode::Kind::kView, fresh_name("the rows around"), std::make_shared<const columnar::Schema>(std::move(values)));
    planned = plan_select(query, Place::kWithin);
  }
  --nesting_;
  outer_ = before;
  return planned;
}

Result<void> QueryPlanner::plan_with(const Select& query) {
  constexpr size_t kNamedMax = 100;
  const size_t before = with_.size();
  if (query.with.size() > kNamedMax)
    return text_.refuse(query.at, SqlState::kStatementTooComplex, fmt::format("WITH names more than {} queries", kNamedMax),
                        "make views of them");
  Outer* const outer = std::exchange(outer_, nullptr);
  Result<void> done;
  for (const NamedQuery& named : query.with) {
    const std::string& name = named.name.text;
    const auto is_same = [&](const auto& other) { return other.first == name; };
    if (std::any_of(with_.begin() + static_cast<ptrdiff_t>(before), with_.end(), is_same)) {
      done = text_.refuse(named.name.at, SqlState::kDuplicateAlias, fmt::format("WITH names \"{}\" twice", name));
      break;
    }
    Result<Query> planned = plan_select(*named.query, Place::kWithin);
    if (!planned) {
      done = fail(planned.error());
      break;
    }
    Input input{.query = std::move(*planned), .scope = {}};
    input.scope = Scope::of(name, input.query.plan->schema, input.query.shown);
    Relation columns;
    columns.name = named.name;
    for (const Word& column : named.column_names) columns.column_names.push_back(column);
    done = rename(columns, input);
    if (!done) break;
    with_.emplace_back(name, std::move(input));
  }
  outer_ = outer;
  return done;
}

Result<Query> QueryPlanner::plan_select(const Select& query, Place place) {
  const size_t before = with_.size();
  Result<Query> planned = fail(ErrorCode::kInvalidArgument);
  const std::vector<columnar::Type>* const wanted = keeps_first_plan() ? nullptr : std::exchange(wanted_, nullptr);
  const Result<void> with = plan_with(query);
  if (wanted != nullptr) wanted_ = wanted;  // they are the types of this query's columns, not of those that WITH names
  if (!with) {
    planned = fail(with.error());
  } else if (!query.parts.empty() || !query.rows.empty()) {
    planned = query.rows.empty() ? put_together(query) : rows_given(query);
    if (planned) planned = ordered_set(query, place, std::move(*planned));
  } else {
    planned = plan_body(query, place);
  }
  with_.erase(with_.begin() + static_cast<ptrdiff_t>(before), with_.end());
  if (planned) WEIR_CHECK(check_plan(text_, query.at, *planned->plan));
  return planned;
}

// The columns of the queries around, for each of whose values the query is asked.
void QueryPlanner::add_domain(Input& input) const {
  if (outer_ == nullptr || outer_->domain == nullptr) return;
  if (std::ranges::any_of(input.scope.columns, &ScopeColumn::is_outer)) return;  // a function behind FROM needed them
  const size_t before = input.query.plan->schema->fields.size();
  input.query.plan = joined(input.query.plan, outer_->domain, {}, false, false);
  input.query.carried = outer_->columns.size();
  input.query.is_keyed = false;
  input.scope.schema = input.query.plan->schema;
  for (size_t i = 0; i < outer_->columns.size(); ++i) {
    const Outer::Column& column = outer_->columns[i];
    input.scope.columns.push_back(
        {.relation = column.relation, .name = column.name, .column = before + i, .is_shown = false, .is_outer = true});
  }
}

Result<Query> QueryPlanner::plan_body(const Select& query, Place place) {
  const std::vector<columnar::Type>* const wanted = std::exchange(wanted_, nullptr);
  WEIR_TRY(Input from, input(query.from));
  WEIR_CHECK(check_plan(text_, query.at, *from.query.plan));
  if (steps_of(*from.query.plan) > kStepsMax - 5) {
    return text_.refuse(query.from.at, SqlState::kStatementTooComplex,
                        fmt::format("more than {} views and queries stand on one another", kStepsMax),
                        "make one of them a MATERIALIZED VIEW");
  }
  WEIR_CHECK(check_order(query, place));
  add_domain(from);
  WEIR_TRY(const Items selected, items(query, from.scope, place));
  for (const Item& item : selected.all) {
    const bool is_given =
        item.term != nullptr && !(item.term->kind == Term::Kind::kName && item.term->words.back().text == item.name);
    if (is_given) from.scope.given.push_back(item.name);
  }
  if (query.where != nullptr && place == Place::kQuestion && from.scope.is_log) ordered_.part = log_part_of(text_, *query.where);
  if (query.where != nullptr) {
    Stage stage(*this, outer_, false, "WHERE");
    WEIR_TRY(std::vector<ExpressionPtr> conditions, Binder(text_, from.scope, "WHERE", nullptr, &stage).conditions(*query.where));
    if (!stage.is_empty()) {
      const std::vector<ExpressionPtr> by = columns_of(*from.scope.schema);
      from.query.plan = stage.apply(from.query.plan, by);
      for (ExpressionPtr& condition : conditions) condition = condition->substitute(by);
    }
    WEIR_CHECK(check_plan(text_, query.where->at, *from.query.plan, conditions));
    from.query.plan = filtered(from.query.plan, conditions);
  }
  const bool is_grouped =
      !query.group_by.empty() || query.having != nullptr ||
      std::ranges::any_of(selected.all, [](const Item& item) { return item.term != nullptr && has_aggregate(*item.term); });
  WEIR_TRY(Query planned, is_grouped ? grouped_query(query, from, selected) : plain(from, selected, wanted));
  return finished(query, place, std::move(planned), selected);
}

Result<Query> QueryPlanner::plain(const Input& input, const Items& items, const std::vector<columnar::Type>* wanted) {
  Stage stage(*this, outer_, true, "SELECT");
  Binder binder(text_, input.scope, "SELECT", nullptr, &stage);
  std::vector<ExpressionPtr> columns;
  std::vector<std::string> names;
  std::set<std::string> taken;
  Query made;
  made.is_untyped.resize(items.shown);
  for (const Item& item : items.all) {
    names.push_back(unique_name(item.name, taken));
    if (names.size() <= items.shown) made.names.push_back(item.name);
    if (item.term == nullptr) {
      columns.push_back(column_of(*input.scope.schema, item.column));
      continue;
    }
    WEIR_TRY(ExpressionPtr column, binder.value(*item.term));
    const bool is_untyped = column->type().kind == columnar::TypeKind::kUnknown;
    if (made.names.size() == names.size()) made.is_untyped[names.size() - 1] = is_untyped;
    if (is_untyped) {
      const bool is_wanted = wanted != nullptr && names.size() <= wanted->size();
      Result<ExpressionPtr> typed =
          columnar::make_cast(column, is_wanted ? (*wanted)[names.size() - 1] : columnar::Type{columnar::TypeKind::kText});
      if (!typed) return text_.refuse(item.at, typed.error());
      column = std::move(*typed);
    }
    columns.push_back(std::move(column));
  }
  PlanPtr plan = input.query.plan;
  std::vector<size_t> carried;
  for (const ScopeColumn& column : input.scope.columns) {
    if (column.is_outer) carried.push_back(column.column);
  }
  if (!stage.is_empty()) {
    const std::vector<ExpressionPtr> by = columns_of(*input.scope.schema);
    plan = stage.apply(std::move(plan), by, carried);
    for (ExpressionPtr& column : columns) column = column->substitute(by);
  }
  const std::optional<std::vector<size_t>> key = shown_key(input.query.key, std::span(columns).first(items.shown));
  made.is_keyed = input.query.is_keyed && key && stage.is_empty();
  if (made.is_keyed) made.key = *key;
  made.has_ambiguous_null_key = made.is_keyed && input.query.has_ambiguous_null_key;
  made.carried = carried.size();
  for (const size_t column : carried) {
    columns.push_back(column_of(*input.scope.schema, column));
    names.push_back(fresh_name("outer"));
  }
  made.plan = mapped(std::move(plan), std::move(columns), std::move(names));
  return made;
}

Result<void> QueryPlanner::check_order(const Select& query, Place place) const {
  const bool has_limit = query.limit != nullptr || query.offset != nullptr;
  if (place != Place::kView || query.order.empty() || has_limit || !query.distinct_on.empty()) return {};
  return text_.refuse(query.order_at, SqlState::kFeatureNotSupported, "a view has no order",
                      "order when you read, or write LIMIT too: the first rows of an order");
}

// DISTINCT, ORDER BY and LIMIT of what SELECT has computed.
Result<Query> QueryPlanner::finished(const Select& query, Place place, Query made, const Items& items) {
  made.shown = items.shown;
  made.order = items.order;
  const columnar::SchemaPtr schema = made.plan->schema;
  if (query.is_distinct || !items.distinct_on.empty()) made.has_ambiguous_null_key = false;
  if (query.is_distinct) {
    std::vector<std::string> names;
    for (const columnar::Field& field : schema->fields) names.push_back(field.name);
    made.plan = grouped(std::move(made.plan), columns_of(*schema), {}, std::move(names));
    made.key = first_columns(made.shown);
    made.is_keyed = made.shown == items.all.size();
  }
  if (!items.distinct_on.empty()) {
    std::vector<ExpressionPtr> each;
    for (size_t i = schema->fields.size() - made.carried; i < schema->fields.size(); ++i) each.push_back(column_of(*schema, i));
    for (const size_t column : items.distinct_on) each.push_back(column_of(*schema, column));
    std::vector<columnar::SortKey> order;
    for (const ResultOrder& by : made.order) order.push_back({column_of(*schema, by.column), by.order});
    made.plan = first_ranked(std::move(made.plan), std::move(each), std::move(order), 0, 1);
    made.is_keyed = std::ranges::all_of(items.distinct_on, [&](size_t column) { return column < made.shown; });
    made.key = made.is_keyed ? items.distinct_on : std::vector<size_t>();
  }
  if (place == Place::kQuestion) return made;
  WEIR_TRY(const Limits wanted, limits(query));
  if (wanted.limit || wanted.offset > 0) {
    made.plan = first_rows(made, wanted);
    made.is_single = false;
  }
  if (place != Place::kView || made.shown == schema->fields.size()) return made;
  // What only ORDER BY names is no column of a view.
  std::vector<ExpressionPtr> columns = columns_of(*made.plan->schema);
  columns.resize(made.shown);
  std::vector<std::string> names;
  for (size_t i = 0; i < made.shown; ++i) names.push_back(schema->fields[i].name);
  made.plan = mapped(std::move(made.plan), std::move(columns), std::move(names));
  made.order.clear();
  return made;
}

}  // namespace weir::sql
