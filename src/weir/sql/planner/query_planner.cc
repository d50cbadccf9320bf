#include "weir/sql/planner/query_planner.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "weir/sql/binder/expression/function_scope.h"
#include "weir/sql/optimizer/rewrites.h"
#include "weir/sql/pg_catalog/catalog_functions.h"
#include "weir/sql/planner/clause_planner.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/planning_budget.h"
#include "weir/sql/planner/time_condition.h"

namespace weir::sql {

namespace {

// Replaces the hidden columns of `order` with visible ones that have the same value. `map` computes the select list.
std::vector<ResultOrder> order_by_visible_columns(std::vector<ResultOrder> order, const PlanNode& map, size_t visible) {
  for (ResultOrder& by : order) {
    const std::string text = map.columns[by.column]->text();
    for (size_t i = 0; i < visible && by.column >= visible; ++i) {
      if (map.columns[i]->text() == text) by.column = i;
    }
  }
  return order;
}

}  // namespace

bool is_undefined_name(const Error& error) {
  return error.sql_state() == SqlState::kUndefinedTable || error.sql_state() == SqlState::kUndefinedColumn;
}

std::vector<size_t> first_columns(size_t count) {
  std::vector<size_t> columns(count);
  for (size_t i = 0; i < count; ++i) columns[i] = i;
  return columns;
}

std::optional<std::vector<size_t>> visible_key(const std::vector<size_t>& key, std::span<const ExpressionPtr> columns) {
  std::vector<size_t> visible;
  for (const size_t column : key) {
    const auto found = std::ranges::find_if(columns, [&](const ExpressionPtr& one) { return as_column(*one) == column; });
    if (found == columns.end()) return std::nullopt;
    visible.push_back(static_cast<size_t>(found - columns.begin()));
  }
  return visible;
}

std::vector<ExpressionPtr> outer_columns_of(const Query& query) {
  const columnar::Schema& schema = *query.plan->schema;
  std::vector<ExpressionPtr> columns;
  for (size_t i = schema.fields.size() - query.outer_columns; i < schema.fields.size(); ++i)
    columns.push_back(column_of(schema, i));
  return columns;
}

std::vector<columnar::SortKey> sort_keys_of(const columnar::Schema& schema, const std::vector<ResultOrder>& order) {
  std::vector<columnar::SortKey> keys;
  for (const ResultOrder& by : order) keys.push_back({column_of(schema, by.column), by.order});
  return keys;
}

Result<size_t> select_list_position(const SourceText& text, const Expr& number, std::string_view clause, size_t visible) {
  const std::string& written = number.words[0].text;
  size_t ordinal = 0;
  std::from_chars(written.data(), written.data() + written.size(), ordinal);
  if (ordinal >= 1 && ordinal <= visible) return ordinal - 1;
  return text.error_at(number.at, SqlState::kInvalidColumnReference,
                       fmt::format("{} position {} is not in select list", clause, written),
                       fmt::format("number of columns: {}", visible));
}

std::string unique_name(const std::string& name, std::set<std::string>& taken) {
  std::string unique = name;
  for (size_t i = 2; !taken.insert(unique).second; ++i) unique = fmt::format("{}_{}", name, i);
  return unique;
}

std::string QueryPlanner::generate_column_name(std::string_view prefix) {
  return fmt::format("{} {}", prefix, ++generated_name_count_);
}

bool QueryPlanner::has_time_filters() const {
  const FunctionScope* const scope = FunctionScope::current();
  return is_view_ && rules().has_time_filters && (scope == nullptr || scope->use() != FunctionScope::Use::kReaderView);
}

Result<Query> QueryPlanner::plan(const Select& query) {
  is_view_ = true;
  WEIR_TRY(Query planned, plan_select(query, QueryRole::kView));
  WEIR_TRY(planned.plan, optimize(query.at, planned.plan));
  return planned;
}

Result<PlanPtr> QueryPlanner::optimize(Span at, PlanPtr plan) const {
  if (FunctionScope::random_uses() > 0) {
    WEIR_TRY(plan, with_random_steps(text_, at, plan));
  }
  if (rules().orders_joins) plan = with_join_order(plan, true);
  return simplify_within_budget(text_, at, plan);
}

Result<QueryPlanner::AdHocQuery> QueryPlanner::plan_ad_hoc(const SelectStatement& statement) {
  WEIR_TRY(Query query, plan_select(statement.query, QueryRole::kAdHoc));
  WEIR_TRY(query.plan, with_oids_as_names(catalog_, query.plan, query.visible));
  WEIR_TRY(query.plan, optimize(statement.query.at, query.plan));
  WEIR_TRY(const Limits wanted, limits(statement.query));
  return AdHocQuery{std::move(query), wanted.limit, wanted.offset};
}

// An unqualified name finds the first outer column of that name, which may be t.name of a query further out. The plan of a stored
// query must follow from its text in the same way in every release, so its columns keep their order.
Result<void> QueryPlanner::order_outer_columns(Span at, OuterReferences& outer) const {
  for (OuterReferences::Column& column : outer.columns) {
    if (!column.relation.empty()) continue;
    OuterReferences::Column& first = *std::ranges::find(outer.columns, column.name, &OuterReferences::Column::name);
    if (&first == &column || first.value->text() == column.value->text()) continue;
    if (!is_view_) {
      std::swap(first, column);
    } else if (!catalog_.plans_stored_text()) {
      return text_.error_at(at, SqlState::kAmbiguousColumn,
                            fmt::format("column reference \"{0}\" is ambiguous beside {1}.{0}", column.name, first.relation),
                            "qualify it with the name of its relation");
    } else if (FunctionScope::current() != nullptr && FunctionScope::current()->misread_column().empty()) {
      FunctionScope::current()->misread_column() = column.name;
    }
  }
  return {};
}

Result<Query> QueryPlanner::plan_subquery(const Select& query, Binder& enclosing, OuterReferences& outer, bool is_order_used) {
  constexpr size_t kNestingMax = 10;  // each correlated level is planned twice
  if (subquery_depth_ == kNestingMax) {
    return text_.error_at(query.at, SqlState::kStatementTooComplex,
                          fmt::format("subqueries in expressions are nested more than {} levels deep", kNestingMax),
                          "move the inner query to a view");
  }
  outer.enclosing = &enclosing;
  OuterReferences* const before = std::exchange(outer_, &outer);
  const PositionUse positions = std::exchange(positions_, {.in_input = is_order_used});
  ++subquery_depth_;
  const size_t random_uses = FunctionScope::random_uses();
  Result<Query> planned = plan_select(query, QueryRole::kNested);
  // It runs once for equal outer values, which would then share their random values.
  if (planned && !outer.columns.empty() && FunctionScope::random_uses() > random_uses) {
    planned = text_.error_at(query.at, SqlState::kFeatureNotSupported, "random() is not supported in a correlated subquery",
                             "use a join; to pick rows, filter by row_number() OVER (PARTITION BY ... ORDER BY random())");
  }
  if (planned) {
    if (Result<void> ordered = order_outer_columns(query.at, outer); !ordered) planned = fail(ordered.error());
  }
  if (planned && !outer.columns.empty()) {
    columnar::Schema values;
    for (const OuterReferences::Column& column : outer.columns)
      values.fields.push_back({generate_column_name("outer"), column.value->type()});
    outer.domain = leaf(PlanNode::Kind::kView, generate_column_name("the rows around"),
                        std::make_shared<const columnar::Schema>(std::move(values)));
    planned = plan_select(query, QueryRole::kNested);
  }
  --subquery_depth_;
  positions_ = positions;
  outer_ = before;
  return planned;
}

// The queries of its WITH clause begin at `first` in `with_`.
Result<void> QueryPlanner::add_named_query(const NamedQuery& named, size_t first) {
  const std::string& name = named.name.text;
  const auto is_same = [&](const auto& other) { return other.first == name; };
  if (std::any_of(with_.begin() + static_cast<ptrdiff_t>(first), with_.end(), is_same)) {
    return text_.error_at(named.name.at, SqlState::kDuplicateAlias,
                          fmt::format("WITH query name \"{}\" specified more than once", name));
  }
  Input input;
  WEIR_TRY(input.query, plan_select(*named.query, QueryRole::kNested));
  if (named.recursive_at) {
    WEIR_TRY(input.query.plan, plan_recursion(*named.recursive_at, input.query.plan));
  }
  input.scope = Scope::of(name, input.query.plan->schema, input.query.visible);
  set_catalog_types(input.scope, input.query);
  WEIR_CHECK(rename({.name = named.name, .column_names = named.column_names}, input));
  with_.emplace_back(name, std::move(input));
  return {};
}

Result<void> QueryPlanner::plan_with(const Select& query) {
  constexpr size_t kNamedMax = 100;
  const size_t before = with_.size();
  if (query.with.size() > kNamedMax)
    return text_.error_at(query.at, SqlState::kStatementTooComplex, fmt::format("WITH can have at most {} queries", kNamedMax),
                          "move some of them to views");
  OuterReferences* const outer = std::exchange(outer_, nullptr);
  Result<void> done;
  for (const NamedQuery& named : query.with) {
    done = add_named_query(named, before);
    if (!done) break;
  }
  outer_ = outer;
  return done;
}

Result<Query> QueryPlanner::plan_select(const Select& query, QueryRole role) {
  const size_t before = with_.size();
  Result<Query> planned = fail(ErrorCode::kInvalidArgument);
  const std::vector<columnar::Type>* const target_types =
      rules().target_types_skip_with ? std::exchange(target_types_, nullptr) : nullptr;
  const PositionUse positions = std::exchange(positions_, position_use_of(query, role));
  const Select* const enclosing = std::exchange(select_, &query);
  const Result<void> with = plan_with(query);
  if (target_types != nullptr) target_types_ = target_types;  // the types apply to this query's columns, not to its WITH queries
  if (!with) {
    planned = fail(with.error());
  } else if (!query.parts.empty() || !query.rows.empty()) {
    planned = query.rows.empty() ? plan_set_operation(query) : plan_values(query);
    if (planned) planned = order_set_result(query, role, std::move(*planned));
  } else {
    planned = plan_body(query, role);
  }
  positions_ = positions;
  select_ = enclosing;
  with_.erase(with_.begin() + static_cast<ptrdiff_t>(before), with_.end());
  if (planned) WEIR_CHECK(check_plan(text_, query.at, *planned->plan));
  return planned;
}

// Joins the domain, the distinct values of the outer columns, so that the subquery is evaluated for each of them.
void QueryPlanner::join_outer_domain(Input& input) const {
  if (outer_ == nullptr || outer_->domain == nullptr) return;
  if (std::ranges::any_of(input.scope.columns, &ScopeColumn::is_outer)) return;  // already added for a relation in FROM
  input.query.plan = joined(input.query.plan, outer_->domain, {}, false, false);
  input.query.outer_columns = outer_->columns.size();
  // With LATERAL, a key identifies a row among those of one outer value.
  if (!rules().has_lateral_subqueries) input.query.is_keyed = false;
  input.scope.schema = input.query.plan->schema;
  add_outer_columns(input);
}

void QueryPlanner::add_outer_columns(Input& input) const {
  const size_t before = input.scope.schema->fields.size() - outer_->columns.size();
  for (size_t i = 0; i < outer_->columns.size(); ++i) {
    const OuterReferences::Column& column = outer_->columns[i];
    input.scope.columns.push_back(
        {.relation = column.relation, .name = column.name, .column = before + i, .is_visible = false, .is_outer = true});
  }
}

Result<Query> QueryPlanner::plan_body(const Select& query, QueryRole role) {
  const std::vector<columnar::Type>* const target_types = std::exchange(target_types_, nullptr);
  WEIR_TRY(Input from, input(query.from));
  WEIR_TRY(const bool has_view_order, take_input_order(query, from));
  WEIR_CHECK(check_plan(text_, query.at, *from.query.plan));
  if (plan_depth(*from.query.plan) > kPlanDepthMax - 5) {
    return text_.error_at(query.from.at, SqlState::kStatementTooComplex,
                          fmt::format("views and subqueries are nested more than {} levels deep", kPlanDepthMax),
                          "make one of them a materialized view");
  }
  WEIR_CHECK(check_order(query, role));
  join_outer_domain(from);
  WEIR_TRY(Items selected, items(query, from.scope, role));
  for (const ResultOrder& by : has_view_order ? from.query.order : std::vector<ResultOrder>()) {
    selected.order.push_back({selected.all.size(), by.order});
    selected.all.push_back({fmt::format("?order {}?", selected.all.size()), nullptr, by.column, query.at});
  }
  for (const Item& item : selected.all) {
    const bool is_given =
        item.expr != nullptr && !(item.expr->kind == Expr::Kind::kName && item.expr->words.back().text == item.name);
    if (is_given) from.scope.output_aliases.push_back(item.name);
    const Expr* const clock = item.expr != nullptr && has_time_filters() ? find_current_time(*item.expr) : nullptr;
    if (clock != nullptr) return current_time_error(text_, clock->at);
  }
  if (query.where != nullptr) WEIR_CHECK(apply_where(*query.where, from));
  const bool is_grouped =
      !query.group_by.empty() || query.having != nullptr ||
      std::ranges::any_of(selected.all, [](const Item& item) { return item.expr != nullptr && has_aggregate(*item.expr); });
  if (from.sessions && query.group_by.empty()) return session_group_error(text_, from.sessions->at);
  WEIR_TRY(Query planned, is_grouped ? plan_grouped_query(query, from, selected, target_types)
                                     : plan_ungrouped_query(from, selected, target_types));
  planned.has_view_order = has_view_order;
  planned.catalog_types = catalog_types_of(selected, from.scope);
  return apply_distinct_and_limit(query, role, std::move(planned), selected);
}

Result<void> QueryPlanner::apply_where(const Expr& where, Input& from, std::string_view clause) {
  ClausePlanner clause_planner(*this, outer_, false, clause);
  Binder binder(text_, from.scope, clause, nullptr, &clause_planner);
  WEIR_CHECK(clause_planner.bind_filter(where, binder));
  if (from.sessions && from.sessions->has_bound(clause_planner.input_columns())) {
    return text_.error_at(where.at, SqlState::kGroupingError, "the bounds of a session are not allowed in WHERE",
                          "WHERE is applied before sessions are formed; use HAVING");
  }
  const std::vector<ExpressionPtr> by = clause_planner.is_empty() ? std::vector<ExpressionPtr>() : columns_of(*from.scope.schema);
  WEIR_TRY(from.query.plan, clause_planner.apply_filter(from.query.plan, by, where.at));
  return {};
}

Result<ExpressionPtr> QueryPlanner::bind_item(Binder& binder, const Expr& expr, size_t index,
                                              const std::vector<columnar::Type>* target_types, Query& result) const {
  WEIR_TRY(ExpressionPtr column, binder.value(expr));
  if (column->type().kind != columnar::TypeKind::kUnknown) return column;
  if (index < result.is_untyped.size()) result.is_untyped[index] = true;
  const bool has_target_type = target_types != nullptr && index < target_types->size();
  const columnar::Type type = has_target_type ? (*target_types)[index] : columnar::Type{columnar::TypeKind::kText};
  return text_.locate(expr.at, columnar::make_cast(column, type));
}

Result<Query> QueryPlanner::plan_ungrouped_query(const Input& input, const Items& items,
                                                 const std::vector<columnar::Type>* target_types) {
  ClausePlanner clause_planner(*this, outer_, true, "SELECT");
  Binder binder(text_, input.scope, "SELECT", nullptr, &clause_planner);
  std::vector<ExpressionPtr> columns;
  std::vector<std::string> names;
  std::set<std::string> taken;
  Query result;
  result.is_untyped.resize(items.visible);
  for (const Item& item : items.all) {
    names.push_back(unique_name(item.name, taken));
    if (names.size() <= items.visible) result.names.push_back(item.name);
    if (item.expr == nullptr) {
      columns.push_back(column_of(*input.scope.schema, item.column));
      if (!item.merged_kind) continue;
      WEIR_TRY(columns.back(), columnar::make_cast(columns.back(), {*item.merged_kind}));
      continue;
    }
    WEIR_TRY(ExpressionPtr column, bind_item(binder, *item.expr, columns.size(), target_types, result));
    columns.push_back(std::move(column));
  }
  PlanPtr plan = input.query.plan;
  std::vector<size_t> outer_columns;
  for (const ScopeColumn& column : input.scope.columns) {
    if (column.is_outer) outer_columns.push_back(column.column);
  }
  if (!clause_planner.is_empty()) {
    const std::vector<ExpressionPtr> by = columns_of(*input.scope.schema);
    pass_distinct_on(items, columns, clause_planner);
    plan = clause_planner.apply(std::move(plan), by, outer_columns, positions_.in_result);
    for (ExpressionPtr& column : columns) column = column->substitute(by);
  }
  if (positions_.in_result && clause_planner.has_set_returning_calls()) {
    result.order.push_back({columns.size(), {}});
    columns.push_back(column_of(*plan->schema, plan->schema->fields.size() - 1));
    names.push_back(generate_column_name("position"));
  }
  std::vector<ExpressionPtr> selected(columns.begin(), columns.begin() + static_cast<ptrdiff_t>(items.visible));
  for (size_t i = 0; i < selected.size(); ++i) {  // a column of USING remains a key in a wider type that does not round
    const Expr* const expr = items.all[i].expr;
    const bool is_name = expr != nullptr && expr->kind == Expr::Kind::kName;
    const std::optional<columnar::TypeKind> kind = is_name ? input.scope.merged_kind(*expr) : items.all[i].merged_kind;
    if (kind && !columnar::is_float(*kind)) selected[i] = ExpressionPtr(selected[i]->operands()[0]);
  }
  const std::optional<std::vector<size_t>> key = visible_key(input.query.key, selected);
  result.is_keyed = input.query.is_keyed && key && clause_planner.is_empty();
  if (result.is_keyed) result.key = *key;
  result.has_ambiguous_null_key = result.is_keyed && input.query.has_ambiguous_null_key;
  result.outer_columns = outer_columns.size();
  for (const size_t column : outer_columns) {
    columns.push_back(column_of(*input.scope.schema, column));
    names.push_back(generate_column_name("outer"));
  }
  result.plan = mapped(std::move(plan), std::move(columns), std::move(names));
  return result;
}

Result<void> QueryPlanner::check_order(const Select& query, QueryRole role) const {
  const bool has_limit = query.limit != nullptr || query.offset != nullptr;
  if (role != QueryRole::kView || view_ != nullptr || query.order.empty() || has_limit || !query.distinct_on.empty()) return {};
  return text_.error_at(query.order_at, SqlState::kFeatureNotSupported, "ORDER BY without LIMIT is not supported in this query",
                        "remove it, or add LIMIT to keep the top rows");
}

// Applies DISTINCT, ORDER BY and LIMIT to the select list.
Result<Query> QueryPlanner::apply_distinct_and_limit(const Select& query, QueryRole role, Query result, const Items& items) {
  result.visible = items.visible;
  result.order.insert(result.order.begin(), items.order.begin(), items.order.end());
  const PlanPtr select_list = result.plan;
  const columnar::SchemaPtr schema = select_list->schema;
  if (query.is_distinct || !items.distinct_on.empty()) result.has_ambiguous_null_key = false;
  if (query.is_distinct) {
    result.plan = grouped(std::move(result.plan), columns_of(*schema), {}, names_of_fields(*schema));
    result.key = first_columns(result.visible);
    result.is_keyed = result.visible == items.all.size();
  }
  if (!items.distinct_on.empty() && !items.is_distinct_before_sets) {
    std::vector<ExpressionPtr> each;
    for (size_t i = schema->fields.size() - result.outer_columns; i < schema->fields.size(); ++i)
      each.push_back(column_of(*schema, i));
    for (const size_t column : items.distinct_on) each.push_back(column_of(*schema, column));
    result.plan = top_n(std::move(result.plan), std::move(each), sort_keys_of(*schema, result.order), 0, 1);
    result.is_keyed = std::ranges::all_of(items.distinct_on, [&](size_t column) { return column < result.visible; });
    result.key = result.is_keyed ? items.distinct_on : std::vector<size_t>();
  }
  if (role == QueryRole::kAdHoc) return result;
  WEIR_TRY(const Limits wanted, limits(query));
  if (wanted.limit || wanted.offset > 0) {
    result.plan = apply_limits(result, wanted);
    result.is_single_row = false;
  }
  if (role != QueryRole::kView || result.visible == schema->fields.size()) return result;
  result.order = order_by_visible_columns(result.order, *select_list, result.visible);
  if (std::ranges::any_of(result.order, [&](const ResultOrder& by) { return by.column >= result.visible; }))
    result.ordered_plan = result.plan;
  // Drop the columns that only ORDER BY uses; they are not part of the view.
  std::vector<ExpressionPtr> columns = columns_of(*result.plan->schema);
  columns.resize(result.visible);
  std::vector<std::string> names;
  for (size_t i = 0; i < result.visible; ++i) names.push_back(schema->fields[i].name);
  result.plan = mapped(std::move(result.plan), std::move(columns), std::move(names));
  return result;
}

}  // namespace weir::sql
