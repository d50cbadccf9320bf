// Terms with operators, literals and names.
#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "weir/columnar/functions/function.h"
#include "weir/sql/binder/binder.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/planning_budget.h"

namespace weir::sql {

namespace {

using columnar::TypeKind;
using columnar::Value;

// By PostgreSQL's rule: integer if it fits, then bigint, then numeric; what has more digits than that is a float8.
Result<ExpressionPtr> number(const std::string& written) {
  int64_t whole = 0;
  const auto [end, problem] = std::from_chars(written.data(), written.data() + written.size(), whole);
  if (problem == std::errc() && end == written.data() + written.size()) {
    return columnar::make_literal({{std::in_range<int32_t>(whole) ? TypeKind::kInteger : TypeKind::kBigint}, whole});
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

// For PlanningBudget: a name is looked up among the columns, a call among the functions. `compared`: the size of an expression
// that is compared with the keys of a grouping.
uint64_t binding_work(const Term& term, const Scope& scope, uint64_t compared) {
  constexpr uint64_t kColumnsPerUnit = 32;
  constexpr uint64_t kCallWork = 10;
  if (term.kind == Term::Kind::kName) return 1 + scope.columns.size() / kColumnsPerUnit + compared;
  return (term.operands.empty() ? 1 : kCallWork) + compared;
}

}  // namespace

Result<ExpressionPtr> Binder::made(const Term& term, Span at, Result<ExpressionPtr> result) const {
  if (result) return result;
  // What is wrong with a literal is shown at the literal.
  for (const TermPtr& operand : term.operands) {
    const bool is_named =
        operand->kind == Term::Kind::kString && result.error().message().contains(fmt::format("\"{}\"", operand->words[0].text));
    if (is_named) return text_.refuse(operand->at, result.error());
  }
  return text_.refuse(at, result.error());
}

Result<ExpressionPtr> Binder::call(const Term& term, Span at, std::string_view function,
                                   std::vector<ExpressionPtr> arguments) const {
  Result<ExpressionPtr> result = columnar::make_call(function, arguments);
  if (!result && result.error().sql_state() == SqlState::kUndefinedFunction &&
      (columnar::is_operator(function) || function == "in" || function == "nullif")) {
    std::string_view hint = "cast one side: CAST(value AS type)";
    if (function == "&&")
      hint = "write AND";
    else if (function == "||" && arguments[0]->type().kind == TypeKind::kBoolean)
      hint = "write OR";
    else if (is_text_and_number(arguments))
      hint = "text stands in quotes, a number does not; or cast one side: value::text";
    return text_.refuse(at, result.error(), hint);
  }
  return made(term, at, std::move(result));
}

Result<std::vector<ExpressionPtr>> Binder::bind_all(const std::vector<TermPtr>& terms) {
  std::vector<ExpressionPtr> bound;
  for (const TermPtr& term : terms) {
    WEIR_TRY(ExpressionPtr one, bind(*term));
    bound.push_back(std::move(one));
  }
  return bound;
}

Result<ExpressionPtr> Binder::bind(const Term& term) {
  const size_t loose_before = loose_.size();
  Result<ExpressionPtr> bound = bind_shape(term);
  if (!bound) return bound;
  WEIR_CHECK(check_expression(text_, term.at, **bound, binding_work(term, scope_, grouping_ != nullptr ? (*bound)->size() : 0)));
  if (grouping_ == nullptr || in_aggregate_) return bound;
  return as_key(std::move(*bound), loose_before);
}

Result<ExpressionPtr> Binder::bind_shape(const Term& term) {
  using Kind = Term::Kind;
  switch (term.kind) {
    case Kind::kName: return name(term);
    case Kind::kStar:
      return text_.refuse(term.at, SqlState::kSyntaxError, "* stands for all columns, in SELECT only", "name a column");
    case Kind::kNull: return columnar::make_literal({});
    case Kind::kBoolean: return columnar::make_literal({{TypeKind::kBoolean}, term.words[0].text == "true"});
    case Kind::kNumber: return made(term, term.at, number(term.words[0].text));
    case Kind::kString: return columnar::make_literal({{}, term.words[0].text});
    case Kind::kParameter: return parameter(term);
    case Kind::kCast: return cast(term);
    case Kind::kInfix: return infix(term);
    case Kind::kLike: return like(term);
    case Kind::kBetween: return between(term);
    case Kind::kIn: return in(term);
    case Kind::kCase: return case_of(term);
    case Kind::kCall: return function(term);
    case Kind::kQuantified: {
      WEIR_TRY(std::vector<ExpressionPtr> sides, bind_all(term.operands));
      return made(term, term.words[0].at,
                  columnar::make_quantified(term.words[0].text, std::move(sides[0]), std::move(sides[1]), term.has_first));
    }
    case Kind::kField: return field(term);
    case Kind::kRow:
      return text_.refuse(term.at, SqlState::kFeatureNotSupported, "there are no rows as values", "name the columns one by one");
    case Kind::kQuery:
    case Kind::kExists:
    case Kind::kInQuery:
    case Kind::kArrayQuery: return with_query(term);
    case Kind::kPrefix:
    case Kind::kAnd:
    case Kind::kOr:
    case Kind::kNot:
    case Kind::kIs:
    case Kind::kDistinct: break;
  }
  // The sign belongs to the number: -2147483648 is an integer.
  const bool is_negative = term.kind == Kind::kPrefix && term.words[0].text == "-" && term.operands[0]->kind == Kind::kNumber;
  if (is_negative && !keeps_first_plan()) return made(term, term.at, number("-" + term.operands[0]->words[0].text));
  WEIR_TRY(std::vector<ExpressionPtr> operands, bind_all(term.operands));
  if (term.kind == Kind::kPrefix) {
    const std::string& sign = term.words[0].text;
    return call(term, term.words[0].at, sign == "@" ? "abs" : sign, std::move(operands));
  }
  const std::string_view negation = term.is_negated ? "not " : "";
  const std::string name = term.kind == Kind::kAnd   ? "and"
                           : term.kind == Kind::kOr  ? "or"
                           : term.kind == Kind::kNot ? "not"
                           : term.kind == Kind::kIs  ? fmt::format("is {}{}", negation, term.words[0].text)
                                                     : fmt::format("is {}distinct from", negation);
  return call(term, term.at, name, std::move(operands));
}

Result<ExpressionPtr> Binder::name(const Term& term) {
  WEIR_TRY(const std::optional<size_t> found, scope_.find(text_, term));
  if (found) {
    if (!in_aggregate_) loose_.push_back({term.at, *found});
    return column_of(*scope_.schema, *found);
  }
  if (around_ != nullptr) {
    WEIR_TRY(ExpressionPtr outer, around_->outer_column(term));
    if (outer != nullptr) return outer;
  }
  return scope_.missing(text_, term);
}

Result<ExpressionPtr> Binder::with_query(const Term& term) {
  if (!term.operands.empty() && term.operands[0]->kind == Term::Kind::kRow) {
    return text_.refuse(term.operands[0]->at, SqlState::kFeatureNotSupported, "rows are not there yet before IN (SELECT ...)",
                        "write EXISTS (SELECT FROM ... WHERE x = a AND y = b)");
  }
  if (around_ == nullptr || in_aggregate_) {
    return text_.refuse(term.at, SqlState::kFeatureNotSupported,
                        fmt::format("a query cannot stand in {}", in_aggregate_ ? "an aggregate" : place_),
                        "make a view of it, and join");
  }
  return around_->nested(term, *this, &term == condition_ && !term.is_negated);
}

// (information_schema._pg_expandarray(column)).n: pairs of an element and its number, of which jsonb is made.
Result<ExpressionPtr> Binder::field(const Term& term) {
  WEIR_TRY(ExpressionPtr value, bind(*term.operands[0]));
  const std::string& name = term.words[0].text;
  if (value->type().kind != TypeKind::kJsonb || (name != "x" && name != "n")) {
    return text_.refuse(term.at, SqlState::kFeatureNotSupported, "there are no rows as values", "name the columns one by one");
  }
  WEIR_TRY(ExpressionPtr part, call(term, term.at, "->>", {std::move(value), columnar::make_literal({{TypeKind::kText}, name})}));
  return made(term, term.at, columnar::make_cast(std::move(part), {name == "n" ? TypeKind::kInteger : TypeKind::kBigint}));
}

Result<ExpressionPtr> Binder::parameter(const Term& term) const {
  const std::string& written = term.words[0].text;
  size_t number = 0;
  std::from_chars(written.data(), written.data() + written.size(), number);
  std::vector<columnar::Type>& types = *text_.parameters();
  if (number < 1 || number > types.size())
    return text_.refuse(term.at, SqlState::kUndefinedParameter, fmt::format("there is no parameter ${}", written));
  return columnar::make_parameter(&types[number - 1]);
}

Result<ExpressionPtr> Binder::infix(const Term& term) {
  const auto is_row = [](const TermPtr& operand) { return operand->kind == Term::Kind::kRow; };
  if (std::ranges::any_of(term.operands, is_row)) return compare_rows(term.words[0], *term.operands[0], *term.operands[1]);
  const size_t loose_before = loose_.size();
  WEIR_TRY(ExpressionPtr left, bind(*term.operands[0]));
  for (size_t i = 1; i < term.operands.size(); ++i) {
    WEIR_TRY(ExpressionPtr right, bind(*term.operands[i]));
    const Word& word = term.words[i - 1];
    // In a view it is a mistake. Programs ask with it: their parameters may be NULL.
    const bool is_for_good = text_.now() == 0 && text_.parameters() == nullptr;
    const bool is_comparison = is_for_good && (word.text == "=" || word.text == "<>");
    if (is_comparison && (term.operands[i]->kind == Term::Kind::kNull || term.operands[i - 1]->kind == Term::Kind::kNull)) {
      return text_.refuse(word.at, SqlState::kInvalidObjectDefinition, "a comparison with NULL is never true",
                          word.text == "=" ? "write IS NULL" : "write IS NOT NULL");
    }
    std::vector<ExpressionPtr> sides{std::move(left), std::move(right)};
    WEIR_TRY(left, call(term, word.at, word.text, std::move(sides)));
    WEIR_CHECK(check_expression(text_, word.at, *left, binding_work(term, scope_, grouping_ != nullptr ? left->size() : 0)));
    if (grouping_ != nullptr && !in_aggregate_ && i + 1 < term.operands.size()) left = as_key(std::move(left), loose_before);
  }
  return left;
}

Result<ExpressionPtr> Binder::like(const Term& term) {
  WEIR_TRY(std::vector<ExpressionPtr> operands, bind_all(term.operands));
  if (term.words[0].text == "similar") {
    std::vector<ExpressionPtr> pattern(operands.begin() + 1, operands.end());
    WEIR_TRY(ExpressionPtr regular, call(term, term.at, "similar to", std::move(pattern)));
    return call(term, term.words[0].at, term.is_negated ? "!~" : "~", {operands[0], std::move(regular)});
  }
  if (operands.size() > 2) {
    std::vector<ExpressionPtr> escaped{operands[1], operands[2]};
    WEIR_TRY(operands[1], call(term, term.at, "like_escape", std::move(escaped)));
    operands.pop_back();
  }
  const std::string name = fmt::format("{}~~{}", term.is_negated ? "!" : "", term.words[0].text == "ilike" ? "*" : "");
  return call(term, term.words[0].at, name, std::move(operands));
}

Result<ExpressionPtr> Binder::between(const Term& term) {
  WEIR_TRY(const std::vector<ExpressionPtr> operands, bind_all(term.operands));
  const Span at = term.words[0].at;
  WEIR_TRY(ExpressionPtr low, call(term, at, term.is_negated ? "<" : ">=", {operands[0], operands[1]}));
  WEIR_TRY(ExpressionPtr high, call(term, at, term.is_negated ? ">" : "<=", {operands[0], operands[2]}));
  return call(term, at, term.is_negated ? "or" : "and", {std::move(low), std::move(high)});
}

Result<ExpressionPtr> Binder::in(const Term& term) {
  if (term.operands[0]->kind == Term::Kind::kRow) return in_rows(term);
  WEIR_TRY(std::vector<ExpressionPtr> operands, bind_all(term.operands));
  WEIR_TRY(ExpressionPtr found, call(term, term.words[0].at, "in", std::move(operands)));
  if (!term.is_negated) return found;
  return call(term, term.words[0].at, "not", {std::move(found)});
}

// CASE x WHEN y is CASE WHEN x = y.
Result<ExpressionPtr> Binder::case_of(const Term& term) {
  WEIR_TRY(const std::vector<ExpressionPtr> operands, bind_all(term.operands));
  std::vector<columnar::CaseBranch> branches;
  size_t at = term.has_first ? 1 : 0;
  for (; at + 1 < operands.size(); at += 2) {
    ExpressionPtr condition = operands[at];
    if (term.has_first) {
      WEIR_TRY(condition, call(term, term.operands[at]->at, "=", {operands[0], condition}));
    }
    branches.push_back({std::move(condition), operands[at + 1]});
  }
  return made(term, term.at, columnar::make_case(std::move(branches), term.has_last ? operands.back() : nullptr));
}

}  // namespace weir::sql
