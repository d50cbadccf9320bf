#include "weir/sql/planner/clause_planner.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/optimizer/steps.h"
#include "weir/sql/pg_catalog/catalog_functions.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {

using columnar::TypeKind;

namespace {

// Whether `expr` has ANY or ALL before a subquery, and is not the same as IN or NOT IN.
bool is_quantified_subquery(const Expr& expr) {
  return expr.kind == Expr::Kind::kInQuery && expr.words[0].text != "in" && expr.words[0].text != (expr.is_negated ? "<>" : "=");
}

std::vector<std::string_view> deciding_bounds(std::string_view comparison, bool is_all) {
  if (comparison == "<" || comparison == "<=") return {is_all ? "min" : "max"};
  if (comparison == ">" || comparison == ">=") return {is_all ? "max" : "min"};
  if (comparison == "=" || comparison == "<>") return {"min", "max"};
  return {};
}

}  // namespace

std::unexpected<Error> outer_reference_in_join_error(const SourceText& text, Span at) {
  return text.error_at(at, SqlState::kFeatureNotSupported,
                       "references to the outer query are not supported in the ON clause of a subquery",
                       "for an inner join, move the condition to WHERE");
}

Result<ExpressionPtr> ClausePlanner::outer_column(const Expr& name) {
  if (outer_ == nullptr) return nullptr;
  Result<ExpressionPtr> found = outer_->enclosing->bind_operand(name);
  if (!found) return nullptr;
  if ((*found)->literal() != nullptr) return found;  // from a query further out that is in its first pass
  // In the second pass, the scope has the outer columns. They are joined to the result of FROM, so ON cannot see them.
  if (outer_->domain != nullptr) {
    lacks_outer_columns_ = true;
    if (clause_ == "ON") return outer_reference_in_join_error(planner_.text(), name.at);
    return nullptr;
  }
  const std::string relation = name.words.size() > 1 ? name.words[name.words.size() - 2].text : "";
  const std::string& column = name.words.back().text;
  const auto is_same = [&](const OuterReferences::Column& one) { return one.relation == relation && one.name == column; };
  const columnar::Type type = (*found)->type();
  if (std::ranges::none_of(outer_->columns, is_same)) {
    outer_->columns.push_back({relation, column, *found});
    // The subquery is evaluated once for equal values, but it can tell 1.0 from 1.00.
    const bool has_fixed_scale = type.kind == TypeKind::kNumeric && type != columnar::without_modifiers(type);
    if (rules().has_view_order && !has_fixed_scale && !(has_canonical_form(type.kind) && has_canonical_form(type.element))) {
      WEIR_TRY(ExpressionPtr text, columnar::make_cast(*found, {TypeKind::kText}));
      outer_->columns.push_back({relation, fmt::format("?text of {}?", column), std::move(text)});
    }
  }
  // The subquery is planned again once all outer references are known. Until then, any value of the type will do.
  return columnar::make_literal({type, {}});
}

Result<ExpressionPtr> ClausePlanner::catalog_call(std::string_view name, std::vector<ExpressionPtr>& arguments) {
  if (name == "grouping") return bind_grouping_call(arguments);
  return bind_catalog_function(planner_.catalog(), name, arguments);
}
Result<ExpressionPtr> ClausePlanner::catalog_cast(const ExpressionPtr& value, std::string_view type) {
  return bind_catalog_cast(planner_.catalog(), value, type);
}

// One bit for each argument, the last of which is the least significant.
Result<ExpressionPtr> ClausePlanner::bind_grouping_call(const std::vector<ExpressionPtr>& arguments) const {
  constexpr size_t kGroupingArgumentsMax = 31;
  if (arguments.empty()) return fail(SqlState::kSyntaxError, "GROUPING requires at least one argument");
  if (arguments.size() > kGroupingArgumentsMax)
    return fail(SqlState::kTooManyArguments,
                fmt::format("GROUPING must have fewer than {} arguments", kGroupingArgumentsMax + 1));
  if (clause_ != "SELECT" && clause_ != "HAVING")
    return fail(SqlState::kGroupingError, fmt::format("grouping operations are not allowed in {}", clause_));
  const GroupingColumns columns = grouping_columns_.value_or(GroupingColumns{});
  const auto integer = [](int64_t value) { return columnar::make_literal({{TypeKind::kInteger}, value}); };
  ExpressionPtr mask;
  for (const ExpressionPtr& argument : arguments) {
    const std::optional<size_t> column = as_column(*argument);
    if (!column || *column < columns.first_key || *column >= columns.first_key + columns.key_count)
      return fail(SqlState::kGroupingError, "arguments to GROUPING must be grouping expressions of the associated query level");
    const ExpressionPtr flag = !columns.has_flags ? integer(0)
                                                  : columnar::make_column(*column + columns.key_count, {TypeKind::kInteger},
                                                                          fmt::format("grouping({})", argument->text()));
    mask = mask == nullptr ? flag : checked_call("+", {checked_call("*", {mask, integer(2)}), flag});
  }
  return mask;
}

Result<ExpressionPtr> ClausePlanner::bind_subquery(const Expr& expr, Binder& binder, bool is_condition) {
  constexpr size_t kNestedMax = 100;  // in one clause
  const SourceText& text = planner_.text();
  if (subqueries_.size() >= kNestedMax)
    return text.error_at(expr.at, SqlState::kStatementTooComplex,
                         fmt::format("at most {} subqueries are allowed in {}", kNestedMax, clause_));
  const bool is_quantified = is_quantified_subquery(expr);  // compares with the array of the subquery's values
  if (is_quantified && !rules().has_tool_queries) {
    return text.error_at(expr.words[0].at, SqlState::kFeatureNotSupported, "only = ANY and <> ALL are supported with a subquery",
                         "compare with the subquery's min or max");
  }
  Subquery subquery{.kind = is_quantified ? Expr::Kind::kArrayQuery : expr.kind,
                    .is_condition = is_condition,
                    .slot = std::make_shared<ExpressionPtr>()};
  WEIR_TRY(subquery.query, planner_.plan_subquery(*expr.query, binder, subquery.outer, expr.kind == Expr::Kind::kArrayQuery));
  if (subquery.outer.domain != nullptr) subquery.domain = subquery.outer.domain->name;
  const bool has_row = !expr.operands.empty() && expr.operands[0]->kind == Expr::Kind::kRow;
  if (expr.kind != Expr::Kind::kExists && subquery.query.visible != (has_row ? expr.operands[0]->operands.size() : 1)) {
    return text.error_at(expr.at, SqlState::kSyntaxError,
                         has_row ? "subquery must return as many columns as the row has" : "subquery must return only one column",
                         fmt::format("number of columns: {}", subquery.query.visible));
  }
  // EXISTS (SELECT FROM ...) has no column.
  const columnar::Type column = subquery.query.visible == 0 ? columnar::Type{} : subquery.query.plan->schema->fields[0].type;
  subquery.type = {TypeKind::kBoolean};
  if (expr.kind == Expr::Kind::kQuery) subquery.type = column;
  if (subquery.kind == Expr::Kind::kArrayQuery) {
    if (column.kind == TypeKind::kArray)
      return text.error_at(expr.at, SqlState::kFeatureNotSupported, "multidimensional arrays are not supported",
                           "use jsonb for nested arrays");
    subquery.type = columnar::array_of(column.kind);
  }
  for (size_t i = 0; subquery.kind == Expr::Kind::kInQuery && i < subquery.query.visible; ++i)
    WEIR_CHECK(bind_in(expr, binder, subquery));
  ExpressionPtr value =
      columnar::make_deferred(subquery.type, fmt::format("query {}", planner_.generate_column_name("value")), subquery.slot);
  if (is_quantified) subquery.bounds = deciding_bounds(expr.words[0].text, expr.is_negated);
  subqueries_.push_back(std::move(subquery));
  if (is_quantified) {
    WEIR_TRY(ExpressionPtr left, binder.bind_operand(*expr.operands[0]));
    return text.locate(expr.words[0].at, columnar::make_quantified(expr.words[0].text, std::move(left), value, expr.is_negated));
  }
  if (!expr.is_negated) return value;
  return columnar::make_call("not", {std::move(value)});
}

// Binds the next column of the subquery and its left operand. Casts both as the = operator would.
Result<void> ClausePlanner::bind_in(const Expr& expr, Binder& binder, Subquery& subquery) const {
  const size_t later_steps = windows_.size() + set_returning_calls_.size();
  const size_t column = subquery.left.size();
  const Expr& left = *expr.operands[0];
  WEIR_TRY(ExpressionPtr value, binder.bind_operand(left.kind == Expr::Kind::kRow ? *left.operands[column] : left));
  if (windows_.size() + set_returning_calls_.size() != later_steps) {  // they are computed after the subqueries
    return planner_.text().error_at(expr.operands[0]->at, SqlState::kFeatureNotSupported,
                                    "window functions and set-returning functions are not supported before IN (SELECT ...)",
                                    "compute the value in a subquery in FROM");
  }
  const columnar::Schema& schema = *subquery.query.plan->schema;
  if (value->type().kind == TypeKind::kUnknown) {
    WEIR_TRY(value, columnar::make_cast(std::move(value), columnar::without_modifiers(schema.fields[column].type)));
  }
  const auto as_left = columnar::make_column(0, value->type(), "the value");
  const Result<ExpressionPtr> equal = columnar::make_call("=", {as_left, column_of(schema, column)});
  if (!equal) return planner_.text().error_at(expr.words.empty() ? expr.at : expr.words[0].at, equal.error());
  const std::span<const ExpressionPtr> sides = (*equal)->operands();
  subquery.left.push_back(sides[0]->substitute({std::move(value)}));
  subquery.right.push_back(sides[1]);
  return {};
}

Result<ExpressionPtr> ClausePlanner::bind_set_function(const Expr& expr, ExpressionPtr array, Binder&) {
  if (!allows_windows_) {
    return planner_.text().error_at(expr.words[0].at, SqlState::kFeatureNotSupported,
                                    fmt::format("set-returning functions are not allowed in {}", clause_),
                                    "move it to the FROM clause");
  }
  if (std::ranges::any_of(expr.operands, [](const ExprPtr& operand) { return has_set_returning_call(*operand); })) {
    return planner_.text().error_at(expr.words[0].at, SqlState::kFeatureNotSupported,
                                    "nested set-returning functions are not supported", "move the inner function to FROM");
  }
  if (array->type().kind != TypeKind::kArray) return array;
  const columnar::Type element = element_of(array->type());
  std::string text = fmt::format("each {}", array->text());
  SetReturningCall rows{std::move(array), std::make_shared<ExpressionPtr>()};
  ExpressionPtr value = columnar::make_deferred(element, std::move(text), rows.slot);
  set_returning_calls_.push_back(std::move(rows));
  return value;
}

bool ClausePlanner::has_same_window(const Window& a, const Window& b) {
  const auto same_key = [](const columnar::SortKey& x, const columnar::SortKey& y) {
    return x.order == y.order && x.value->text() == y.value->text();
  };
  const auto same_text = [](const ExpressionPtr& x, const ExpressionPtr& y) { return x->text() == y->text(); };
  return std::ranges::equal(a.partition, b.partition, same_text) && std::ranges::equal(a.order, b.order, same_key);
}

void ClausePlanner::keep_first_rows(std::vector<ExpressionPtr> partition, std::vector<columnar::SortKey> order) {
  distinct_on_ = std::move(partition);
  distinct_order_ = std::move(order);
}

PlanPtr ClausePlanner::apply(PlanPtr plan, const std::vector<ExpressionPtr>& by, const std::vector<size_t>& outer_columns,
                             bool adds_position) {
  // Taking the outer values from the plan with the earlier subqueries doubles that plan each time.
  const PlanPtr input = plan;
  for (Subquery& subquery : subqueries_) plan = attach(plan, rules().shares_subquery_input ? input : plan, by, subquery);
  std::vector<Window*> open;
  for (Window& window : windows_) open.push_back(&window);
  while (!open.empty()) {  // one step for all functions with the same partitioning and order
    const Window& first = *open[0];
    std::vector<Window*> same;
    std::vector<Window*> others;
    for (Window* const window : open) (has_same_window(first, *window) ? same : others).push_back(window);
    plan = rank(std::move(plan), by, outer_columns, std::move(same));
    open = std::move(others);
  }
  if (!distinct_on_.empty()) {
    std::vector<ExpressionPtr> partition;
    for (const size_t column : outer_columns) partition.push_back(column_of(*plan->schema, column));
    for (const ExpressionPtr& value : distinct_on_) partition.push_back(value->substitute(by));
    for (columnar::SortKey& key : distinct_order_) key.value = key.value->substitute(by);
    plan = top_n(std::move(plan), std::move(partition), distinct_order_, 0, 1);
  }
  if (set_returning_calls_.empty()) return plan;
  std::vector<ExpressionPtr> arrays;
  std::vector<std::string> names;
  for (const SetReturningCall& rows : set_returning_calls_) {
    arrays.push_back(rows.array->substitute(by));
    names.push_back(planner_.generate_column_name("element"));
  }
  const size_t before = plan->schema->fields.size();
  if (adds_position) names.push_back(planner_.generate_column_name("ordinality"));
  plan = unnested(std::move(plan), std::move(arrays), std::move(names), adds_position, false);
  for (size_t i = 0; i < set_returning_calls_.size(); ++i) *set_returning_calls_[i].slot = column_of(*plan->schema, before + i);
  return plan;
}

}  // namespace weir::sql
