// Binds operators, literals and column references.
#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/columnar/expression/generic_planning.h"
#include "weir/columnar/expression/parameter.h"
#include "weir/columnar/functions/function.h"
#include "weir/columnar/functions/math_v1.h"
#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/binder/expression/call_arguments.h"
#include "weir/sql/binder/expression/function_scope.h"
#include "weir/sql/binder/expression/row_fields.h"
#include "weir/sql/pg_catalog/catalog_functions.h"
#include "weir/sql/pg_catalog/session_context.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/planning_budget.h"

namespace weir::sql {

namespace {

using columnar::TypeKind;

// Types a numeric literal as PostgreSQL does: integer if it fits, then bigint, then numeric. Longer numbers become float8.
Result<ExpressionPtr> number(const std::string& written) {
  if (const auto whole = parse_integer<int64_t>(written)) {
    return columnar::make_literal({{std::in_range<int32_t>(*whole) ? TypeKind::kInteger : TypeKind::kBigint}, *whole});
  }
  const bool is_numeric = columnar::parse_numeric(written).has_value();
  return columnar::make_cast(columnar::make_literal({{}, written}), {is_numeric ? TypeKind::kNumeric : TypeKind::kFloat8});
}

bool is_text_and_number(const std::vector<ExpressionPtr>& sides) {
  if (sides.size() != 2) return false;
  const TypeKind a = sides[0]->type().kind;
  const TypeKind b = sides[1]->type().kind;
  return (a == TypeKind::kText && is_number(b)) || (b == TypeKind::kText && is_number(a));
}

// The cost charged to PlanningBudget: a name is looked up among the columns, a call among the functions. `compared` is the size
// of an expression that is compared with the grouping keys.
uint64_t binding_work(const Expr& expr, const Scope& scope, uint64_t compared) {
  constexpr uint64_t kColumnsPerUnit = 32;
  constexpr uint64_t kCallWork = 10;
  if (expr.kind == Expr::Kind::kName) return 1 + scope.columns.size() / kColumnsPerUnit + compared;
  return (expr.operands.empty() ? 1 : kCallWork) + compared;
}

// Whether the qualifier of `name` is a relation of the query itself. A stored statement may rely on the outer one.
bool hides_outer_relation(const Scope& scope, const Expr& name) {
  const FunctionScope* const statement = FunctionScope::current();
  if (name.words.size() != 2 || statement == nullptr) return false;
  const Catalog& catalog = statement->catalog();
  const bool is_stored = catalog.plans_stored_text() || statement->use() == FunctionScope::Use::kDashboard ||
                         (catalog.session() != nullptr && catalog.session()->is_endpoint_call);
  return !is_stored && std::ranges::contains(scope.relations(), name.words[0].text);
}

Result<void> convert_oids(std::string_view function, std::vector<ExpressionPtr>& arguments) {
  const FunctionScope* const scope = FunctionScope::current();
  if (scope == nullptr || !scope->catalog().rules().has_tool_queries) return {};
  return convert_oid_arguments(scope->catalog(), function, arguments);
}

}  // namespace

Result<ExpressionPtr> Binder::locate_error(const Expr& expr, Span at, Result<ExpressionPtr> result) const {
  if (result) return result;
  // An invalid literal is reported at the literal.
  const SqlDetail* const detail = result.error().sql_detail();
  for (const ExprPtr& operand : expr.operands) {
    const bool is_invalid =
        detail != nullptr && operand->kind == Expr::Kind::kString && detail->literal == operand->words[0].text;
    if (is_invalid) return text_.error_at(operand->at, result.error());
  }
  return text_.error_at(at, result.error());
}

Result<ExpressionPtr> Binder::call(const Expr& expr, Span at, std::string_view function,
                                   std::vector<ExpressionPtr> arguments) const {
  if (const Result<void> done = convert_oids(function, arguments); !done) return locate_error(expr, at, fail(done.error()));
  const bool has_math_v1 = !rules().has_portable_math || !FunctionScope::current_rules().has_portable_math;
  Result<ExpressionPtr> result =
      has_math_v1 ? columnar::make_call_with_math_v1(function, arguments) : columnar::make_call(function, arguments);
  // A unit that the type does not have, as in extract(week FROM an_interval), fails an ad hoc query only for a value that is not
  // NULL.
  if (!result && result.error().sql_state() == SqlState::kFeatureNotSupported && context_ != nullptr &&
      !context_->is_stored_query() &&
      std::ranges::any_of(arguments, [](const ExpressionPtr& argument) { return argument->literal() == nullptr; }))
    result = columnar::make_unchecked_call(function, arguments);
  if (!result && result.error().sql_state() == SqlState::kUndefinedFunction &&
      (columnar::is_operator(function) || function == "in" || function == "nullif")) {
    std::string_view hint = "add an explicit type cast: CAST(value AS type)";
    if (function == "&&")
      hint = "use AND";
    else if (function == "@?" || function == "@@")
      hint = "jsonpath and text search are not supported; use ->, #>, @> or LIKE";
    else if (function == "||" && arguments[0]->type().kind == TypeKind::kBoolean)
      hint = "use OR";
    else if (is_text_and_number(arguments))
      hint = "quote strings but not numbers, or add an explicit type cast: value::text";
    return text_.error_at(at, result.error(), hint);
  }
  return locate_error(expr, at, std::move(result));
}

Result<std::vector<ExpressionPtr>> Binder::bind_all(const std::vector<ExprPtr>& exprs) {
  std::vector<ExpressionPtr> bound;
  for (const ExprPtr& expr : exprs) {
    WEIR_TRY(ExpressionPtr one, bind(*expr));
    bound.push_back(std::move(one));
  }
  return bound;
}

Result<ExpressionPtr> Binder::bind(const Expr& expr) {
  const size_t ungrouped_before = ungrouped_.size();
  Result<ExpressionPtr> bound = bind_node(expr);
  if (!bound) return bound;
  WEIR_CHECK(check_expression(text_, expr.at, **bound, binding_work(expr, scope_, grouping_ != nullptr ? (*bound)->size() : 0)));
  if (grouping_ == nullptr || in_aggregate_) return bound;
  return match_grouping_key(std::move(*bound), ungrouped_before);
}

Result<ExpressionPtr> Binder::bind_node(const Expr& expr) {
  using Kind = Expr::Kind;
  switch (expr.kind) {
    case Kind::kName: return name(expr);
    case Kind::kStar:
      return text_.error_at(expr.at, SqlState::kSyntaxError, "\"*\" is only allowed in a select list", "specify a column");
    case Kind::kNull: return columnar::make_literal({});
    case Kind::kBoolean: return columnar::make_literal({{TypeKind::kBoolean}, expr.words[0].text == "true"});
    case Kind::kNumber: return locate_error(expr, expr.at, number(expr.words[0].text));
    case Kind::kString: return columnar::make_literal({{}, expr.words[0].text});
    case Kind::kParameter: return parameter(expr);
    case Kind::kCast: return cast(expr);
    case Kind::kInfix: return infix(expr);
    case Kind::kLike: return like(expr);
    case Kind::kBetween: return between(expr);
    case Kind::kIn: return in(expr);
    case Kind::kCase: return case_of(expr);
    case Kind::kCall: return function(expr);
    case Kind::kQuantified: return quantified(expr);
    case Kind::kField: return field(expr);
    case Kind::kRow:
      return text_.error_at(expr.at, SqlState::kFeatureNotSupported, "row values are not supported",
                            "list the columns individually");
    case Kind::kGroupingSets:
      return text_.error_at(expr.at, SqlState::kSyntaxError, "grouping sets are only allowed as items of GROUP BY");
    case Kind::kQuery:
    case Kind::kExists:
    case Kind::kInQuery:
    case Kind::kArrayQuery: return subquery(expr);
    case Kind::kPrefix:
    case Kind::kAnd:
    case Kind::kOr:
    case Kind::kNot:
    case Kind::kIs:
    case Kind::kDistinct: break;
  }
  if (is_marked_argument(expr))
    return text_.error_at(expr.at, SqlState::kFeatureNotSupported, "this function accepts only positional arguments");
  // The sign belongs to the number: -2147483648 is an integer.
  const Expr* unsigned_part = &expr;
  bool is_negative = false;
  while (unsigned_part->kind == Kind::kPrefix && unsigned_part->words[0].text == "-") {
    unsigned_part = &*unsigned_part->operands[0];
    is_negative = !is_negative;
  }
  if (unsigned_part->kind == Kind::kNumber && rules().folds_sign_into_number)
    return locate_error(expr, expr.at, number((is_negative ? "-" : "") + unsigned_part->words[0].text));
  WEIR_TRY(std::vector<ExpressionPtr> operands, bind_all(expr.operands));
  if (expr.kind == Kind::kPrefix) {
    const std::string& sign = expr.words[0].text;
    return call(expr, expr.words[0].at, sign == "@" ? "abs" : sign, std::move(operands));
  }
  // Testing a ROW for NULL does not need its value, which is costly to decode.
  if (expr.kind == Kind::kIs && expr.words[0].text == "null" && (grouping_ == nullptr || in_aggregate_)) {
    const std::optional<size_t> column = as_column(*operands[0]);
    const std::optional<size_t> presence = column ? presence_column(scope_, *column) : std::nullopt;
    if (presence) operands[0] = column_of(*scope_.schema, *presence);
  }
  const std::string_view negation = expr.is_negated ? "not " : "";
  const std::string name = expr.kind == Kind::kAnd   ? "and"
                           : expr.kind == Kind::kOr  ? "or"
                           : expr.kind == Kind::kNot ? "not"
                           : expr.kind == Kind::kIs  ? fmt::format("is {}{}", negation, expr.words[0].text)
                                                     : fmt::format("is {}distinct from", negation);
  return call(expr, expr.at, name, std::move(operands));
}

Result<ExpressionPtr> Binder::name(const Expr& expr) {
  WEIR_TRY(const std::optional<size_t> found, scope_.find(text_, expr));
  if (found) {
    if (in_aggregate_)
      aggregated_columns_.push_back(*found);
    else
      ungrouped_.push_back({expr.at, *found});
    return scope_column(*found, scope_.merged_kind(expr));
  }
  if (context_ != nullptr && !hides_outer_relation(scope_, expr)) {
    // An outer column is identified by two words, so a longer path is passed in that form.
    for (const Expr& field : expr.words.size() > 2 ? field_references(expr) : std::vector<Expr>()) {
      WEIR_TRY(ExpressionPtr outer, context_->outer_column(field));
      if (outer != nullptr) return outer;
    }
    WEIR_TRY(ExpressionPtr outer, context_->outer_column(expr));
    if (outer != nullptr) return outer;
  }
  return scope_.missing_column(text_, expr);
}

Result<ExpressionPtr> Binder::subquery(const Expr& expr) {
  const bool is_filter = &expr == condition_ && !expr.is_negated && (clause_ == "WHERE" || clause_ == "HAVING");
  if (!expr.operands.empty() && expr.operands[0]->kind == Expr::Kind::kRow &&
      !(is_filter && (expr.words[0].text == "in" || expr.words[0].text == "=") && has_tool_queries())) {
    return text_.error_at(expr.operands[0]->at, SqlState::kFeatureNotSupported,
                          "a row can be compared with a subquery only by IN, as a whole condition of WHERE or HAVING",
                          "use EXISTS (SELECT FROM ... WHERE x = a AND y = b)");
  }
  if (in_aggregate_ && window_ == nullptr && grouping_ != nullptr && grouping_->input_context != nullptr)
    return grouping_->input_context->bind_subquery(expr, *this, false);
  if (context_ == nullptr || in_aggregate_) {
    return text_.error_at(expr.at, SqlState::kFeatureNotSupported,
                          fmt::format("subqueries are not supported in {}", in_aggregate_ ? "aggregate function calls" : clause_),
                          "move the subquery to a view and join it");
  }
  return context_->bind_subquery(expr, *this, &expr == condition_ && !expr.is_negated);
}

// (row).field, or (information_schema._pg_expandarray(column)).n: that function returns pairs of an element and its index,
// represented as jsonb.
Result<ExpressionPtr> Binder::field(const Expr& expr) {
  for (const Expr& reference : field_references(expr)) {
    Result<ExpressionPtr> found = this->name(reference);
    if (found || found.error().sql_state() == SqlState::kAmbiguousColumn) return found;
  }
  WEIR_TRY(ExpressionPtr value, bind(*expr.operands[0]));
  const std::string& name = expr.words[0].text;
  const std::optional<size_t> column = as_column(*value);
  const bool is_row = column && presence_column(scope_, *column);
  if (is_row || value->type().kind != TypeKind::kJsonb || (name != "x" && name != "n")) {
    if (std::optional<Error> error = missing_field(text_, scope_, expr)) return fail(std::move(*error));
    return text_.error_at(expr.at, SqlState::kFeatureNotSupported, "row values are not supported",
                          "list the columns individually");
  }
  WEIR_TRY(ExpressionPtr part, call(expr, expr.at, "->>", {std::move(value), columnar::make_literal({{TypeKind::kText}, name})}));
  return locate_error(expr, expr.at,
                      columnar::make_cast(std::move(part), {name == "n" ? TypeKind::kInteger : TypeKind::kBigint}));
}

Result<ExpressionPtr> Binder::parameter(const Expr& expr) const {
  const std::string& written = expr.words[0].text;
  size_t number = 0;
  std::from_chars(written.data(), written.data() + written.size(), number);
  std::vector<columnar::Type>& types = *text_.parameters();
  if (number < 1 || number > types.size())
    return text_.error_at(expr.at, SqlState::kUndefinedParameter, fmt::format("there is no parameter ${}", written));
  if (columnar::GenericPlanning::parameter_count()) return columnar::make_typed_parameter(number - 1, types[number - 1]);
  return columnar::make_parameter(&types[number - 1]);
}

Result<ExpressionPtr> Binder::infix(const Expr& expr) {
  const auto is_row = [](const ExprPtr& operand) { return operand->kind == Expr::Kind::kRow; };
  if (std::ranges::any_of(expr.operands, is_row)) return compare_rows(expr.words[0], *expr.operands[0], *expr.operands[1]);
  const size_t ungrouped_before = ungrouped_.size();
  WEIR_TRY(ExpressionPtr left, bind(*expr.operands[0]));
  for (size_t i = 1; i < expr.operands.size(); ++i) {
    WEIR_TRY(ExpressionPtr right, bind(*expr.operands[i]));
    const Identifier& word = expr.words[i - 1];
    // In a stored object this is a mistake. Ad hoc queries may contain it, because drivers substitute NULL for parameters.
    const bool is_stored_object = text_.now() == 0 && text_.parameters() == nullptr;
    const bool is_comparison = is_stored_object && (word.text == "=" || word.text == "<>");
    if (is_comparison && (expr.operands[i]->kind == Expr::Kind::kNull || expr.operands[i - 1]->kind == Expr::Kind::kNull)) {
      return text_.error_at(word.at, SqlState::kInvalidObjectDefinition, "a comparison with NULL is never true",
                            word.text == "=" ? "use IS NULL" : "use IS NOT NULL");
    }
    std::vector<ExpressionPtr> sides{std::move(left), std::move(right)};
    WEIR_TRY(left, call(expr, word.at, word.text, std::move(sides)));
    WEIR_CHECK(check_expression(text_, word.at, *left, binding_work(expr, scope_, grouping_ != nullptr ? left->size() : 0)));
    if (grouping_ != nullptr && !in_aggregate_ && i + 1 < expr.operands.size())
      left = match_grouping_key(std::move(left), ungrouped_before);
  }
  return left;
}

Result<ExpressionPtr> Binder::like(const Expr& expr) {
  WEIR_TRY(std::vector<ExpressionPtr> operands, bind_all(expr.operands));
  if (expr.words[0].text == "similar") {
    std::vector<ExpressionPtr> pattern(operands.begin() + 1, operands.end());
    WEIR_TRY(ExpressionPtr regular, call(expr, expr.at, "similar to", std::move(pattern)));
    return call(expr, expr.words[0].at, expr.is_negated ? "!~" : "~", {operands[0], std::move(regular)});
  }
  if (operands.size() > 2) {
    std::vector<ExpressionPtr> escaped{operands[1], operands[2]};
    WEIR_TRY(operands[1], call(expr, expr.at, "like_escape", std::move(escaped)));
    operands.pop_back();
  }
  const std::string name = fmt::format("{}~~{}", expr.is_negated ? "!" : "", expr.words[0].text == "ilike" ? "*" : "");
  return call(expr, expr.words[0].at, name, std::move(operands));
}

Result<ExpressionPtr> Binder::quantified(const Expr& expr) {
  const Identifier& comparison = expr.words[0];
  if (expr.has_last && !has_tool_queries())  // written with LIKE
    return text_.error_at(comparison.at, SqlState::kFeatureNotSupported, "LIKE is not supported with ANY or ALL");
  WEIR_TRY(std::vector<ExpressionPtr> sides, bind_all(expr.operands));
  if (const Result<void> done = convert_oids("any", sides); !done) return locate_error(expr, comparison.at, fail(done.error()));
  return locate_error(expr, comparison.at,
                      columnar::make_quantified(comparison.text, sides[0], sides[1], expr.compares_with_all()));
}

Result<ExpressionPtr> Binder::between(const Expr& expr) {
  WEIR_TRY(const std::vector<ExpressionPtr> operands, bind_all(expr.operands));
  const Span at = expr.words[0].at;
  const auto test = [&](size_t first, size_t last) -> Result<ExpressionPtr> {
    WEIR_TRY(ExpressionPtr low, call(expr, at, expr.is_negated ? "<" : ">=", {operands[0], operands[first]}));
    WEIR_TRY(ExpressionPtr high, call(expr, at, expr.is_negated ? ">" : "<=", {operands[0], operands[last]}));
    return call(expr, at, expr.is_negated ? "or" : "and", {std::move(low), std::move(high)});
  };
  if (!expr.has_last) return test(1, 2);
  if (!has_tool_queries())
    return text_.error_at(at, SqlState::kFeatureNotSupported, "BETWEEN SYMMETRIC is not supported", "put the lower bound first");
  WEIR_TRY(ExpressionPtr ascending, test(1, 2));
  WEIR_TRY(ExpressionPtr descending, test(2, 1));
  return call(expr, at, expr.is_negated ? "and" : "or", {std::move(ascending), std::move(descending)});
}

Result<ExpressionPtr> Binder::in(const Expr& expr) {
  if (expr.operands[0]->kind == Expr::Kind::kRow) return in_rows(expr);
  WEIR_TRY(std::vector<ExpressionPtr> operands, bind_all(expr.operands));
  WEIR_TRY(ExpressionPtr found, call(expr, expr.words[0].at, "in", std::move(operands)));
  if (!expr.is_negated) return found;
  return call(expr, expr.words[0].at, "not", {std::move(found)});
}

// CASE x WHEN y is CASE WHEN x = y.
Result<ExpressionPtr> Binder::case_of(const Expr& expr) {
  WEIR_TRY(const std::vector<ExpressionPtr> operands, bind_all(expr.operands));
  std::vector<columnar::CaseBranch> branches;
  size_t at = expr.has_test_value() ? 1 : 0;
  for (; at + 1 < operands.size(); at += 2) {
    ExpressionPtr condition = operands[at];
    if (expr.has_test_value()) {
      WEIR_TRY(condition, call(expr, expr.operands[at]->at, "=", {operands[0], condition}));
    }
    branches.push_back({std::move(condition), operands[at + 1]});
  }
  return locate_error(expr, expr.at, columnar::make_case(std::move(branches), expr.has_last ? operands.back() : nullptr));
}

}  // namespace weir::sql
