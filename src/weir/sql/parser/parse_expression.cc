// Parses expressions by precedence climbing, with PostgreSQL's precedence (section 4.1.6 of its manual).
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/base/work_scope.h"
#include "weir/sql/parser/grammar.h"
#include "weir/sql/parser/precedence.h"
#include "weir/sql/parser/unsupported_syntax.h"

namespace weir::sql {
namespace {

Result<ExprPtr> parse_is_test(TokenStream& in, ParseState& state, ExprPtr left) {
  const Token& first = in.take();
  ExprPtr expr = make_expr(Expr::Kind::kIs, left->at);
  expr->operands.push_back(std::move(left));
  expr->is_negated = first.text == "notnull" || (first.text == "is" && in.take_words("not"));
  if (first.text != "is") {
    expr->words.push_back({"null", first.at});
  } else if (in.take_words("distinct from")) {
    expr->kind = Expr::Kind::kDistinct;
    expr->words.push_back(identifier_of(first));
    WEIR_CHECK(parse_operand_of(in, state, *expr, kCompareLevel));
    if (level_of(in.peek(), in.peek(1)) == kIsLevel) return in.unexpected("AND or OR");
  } else if (in.is_at("null") || in.is_at("true") || in.is_at("false") || in.is_at("unknown")) {
    expr->words.push_back({in.take().text, first.at});
  } else {
    return in.unexpected("NULL, TRUE, FALSE, UNKNOWN or DISTINCT FROM");
  }
  return finish_expr(in, std::move(expr));
}

Result<ExprPtr> parse_quantified(TokenStream& in, ParseState& state, ExprPtr value, const Identifier& comparison);

// [NOT] BETWEEN, IN, LIKE.
Result<ExprPtr> parse_range_predicate(TokenStream& in, ParseState& state, ExprPtr left, bool is_negated) {
  const Token& what = in.take();
  if ((what.text == "like" || what.text == "ilike") && (in.is_at("any") || in.is_at("all") || in.is_at("some"))) {
    const Identifier comparison{fmt::format("{}~~{}", is_negated ? "!" : "", what.text == "ilike" ? "*" : ""), what.at};
    WEIR_TRY(ExprPtr quantified, parse_quantified(in, state, std::move(left), comparison));
    quantified->has_last = true;  // earlier planner versions accept only the operators
    return quantified;
  }
  const bool is_in = what.text == "in";
  if (what.text == "similar") WEIR_CHECK(in.expect_words("to"));
  ExprPtr expr = make_expr(is_in ? Expr::Kind::kIn : what.text == "between" ? Expr::Kind::kBetween : Expr::Kind::kLike, left->at);
  expr->is_negated = is_negated;
  expr->words.push_back(identifier_of(what));
  expr->operands.push_back(std::move(left));
  if (is_in) {
    if (const UnsupportedSyntax* known = unsupported_expression(in.rest()))
      return in.error_at(in.peek(), known->state, known->summary, known->hint);
    if (in.is_at_symbol("(") && (in.peek(1).is_word("select") || in.peek(1).is_word("with") || in.peek(1).is_word("values"))) {
      expr->kind = Expr::Kind::kInQuery;
      WEIR_TRY(expr->query, parse_subquery(in, state));
      return finish_expr(in, std::move(expr));
    }
    WEIR_CHECK(in.expect_symbol("("));
    WEIR_CHECK(parse_expression_list(in, state, expr->operands));
    WEIR_CHECK(in.expect_list_end());
    return finish_expr(in, std::move(expr));
  }
  if (expr->kind == Expr::Kind::kBetween && !in.take_words("asymmetric")) expr->has_last = in.take_words("symmetric");
  WEIR_CHECK(parse_operand_of(in, state, *expr, kOperatorLevel));
  if (expr->kind == Expr::Kind::kBetween ? in.is_at("and") : in.is_at("escape")) {
    in.take();
    WEIR_CHECK(parse_operand_of(in, state, *expr, kOperatorLevel));
  } else if (expr->kind == Expr::Kind::kBetween) {
    return in.unexpected("AND and the upper bound");
  }
  if (level_of(in.peek(), in.peek(1)) == kRangeLevel) return in.unexpected("AND or OR");
  return finish_expr(in, std::move(expr));
}

// An operator symbol, or OPERATOR(pg_catalog.~) as drivers write it.
Result<Identifier> parse_operator(TokenStream& in) {
  const Token& first = in.take();
  if (!first.is_word("operator")) return identifier_of(first);
  WEIR_CHECK(in.expect_symbol("("));
  if (in.peek().kind == TokenKind::kName) {
    in.take();
    WEIR_CHECK(in.expect_symbol("."));
  }
  if (in.peek().kind != TokenKind::kSymbol) return in.unexpected("an operator");
  Identifier word = identifier_of(in.take());
  WEIR_CHECK(in.expect_symbol(")"));
  return word;
}

// value = ANY (array), value = ANY (SELECT ...).
Result<ExprPtr> parse_quantified(TokenStream& in, ParseState& state, ExprPtr value, const Identifier& comparison) {
  const bool is_all = in.take().text == "all";
  if (!in.is_at_symbol("(")) return in.unexpected("\"(\"");
  const bool is_query = in.peek(1).is_word("select") || in.peek(1).is_word("with") || in.peek(1).is_word("values");
  ExprPtr expr = make_expr(is_query ? Expr::Kind::kInQuery : Expr::Kind::kQuantified, value->at);
  expr->words.push_back(comparison);
  expr->operands.push_back(std::move(value));
  if (is_query) {
    expr->is_negated = is_all;
    WEIR_TRY(expr->query, parse_subquery(in, state));
    return finish_expr(in, std::move(expr));
  }
  in.take();
  expr->has_first = is_all;
  WEIR_CHECK(parse_operand_of(in, state, *expr));
  WEIR_CHECK(in.expect_symbol(")"));
  return finish_expr(in, std::move(expr));
}

Result<ExprPtr> parse_infix(TokenStream& in, ParseState& state, ExprPtr left, Level level) {
  ExprPtr expr = make_expr(level == kOrLevel    ? Expr::Kind::kOr
                           : level == kAndLevel ? Expr::Kind::kAnd
                                                : Expr::Kind::kInfix,
                           left->at);
  expr->operands.push_back(std::move(left));
  do {
    if (in.is_at_symbol("=="))
      return in.error_at(in.peek(), SqlState::kUndefinedFunction, "operator does not exist: ==", "use =");
    WEIR_TRY(Identifier word, parse_operator(in));
    if (level == kZoneLevel) {
      WEIR_CHECK(in.expect_words("time zone"));
      word.text = "at time zone";
    }
    if (in.is_at("any") || in.is_at("all") || in.is_at("some")) {
      if (expr->operands.size() > 1)
        return in.error_at(in.peek(), SqlState::kSyntaxError, "the left operand of ANY, SOME or ALL must be in parentheses");
      return parse_quantified(in, state, std::move(expr->operands[0]), word);
    }
    if (level > kAndLevel) expr->words.push_back(std::move(word));
    WEIR_TRY(ExprPtr right, parse_expression(in, state, above(level)));
    expr->operands.push_back(std::move(right));
  } while (level != kCompareLevel && level_of(in.peek(), in.peek(1)) == level);
  if (level == kCompareLevel && level_of(in.peek(), in.peek(1)) == level) {
    const Expr& right = *expr->operands.back();
    const auto is_and = [](const Identifier& word) { return word.text == "&&"; };
    const auto written = std::ranges::find_if(right.words, is_and);
    if (right.kind == Expr::Kind::kInfix && written != right.words.end())
      return in.text().error_at(written->at, SqlState::kUndefinedFunction, "operator && applies only to arrays", "use AND");
    return in.error_at(in.peek(), SqlState::kSyntaxError, "comparison operators cannot be chained", "use a < b AND b < c");
  }
  return finish_expr(in, std::move(expr));
}

// Parses the operators of `level` that follow `left`.
Result<ExprPtr> parse_operator_tail(TokenStream& in, ParseState& state, ExprPtr left, Level level) {
  if (level == kIsLevel) return parse_is_test(in, state, std::move(left));
  if (level == kRangeLevel) {
    const bool is_negated = in.take_words("not");
    return parse_range_predicate(in, state, std::move(left), is_negated);
  }
  return parse_infix(in, state, std::move(left), level);
}

}  // namespace

Level level_of(const Token& token, const Token& next) {
  const auto is_range = [](const Token& t) {
    return t.is_word("between") || t.is_word("in") || t.is_word("like") || t.is_word("ilike") || t.is_word("similar");
  };
  if (token.kind == TokenKind::kName) {
    if (token.text == "or") return kOrLevel;
    if (token.text == "and") return kAndLevel;
    if (token.text == "is" || token.text == "isnull" || token.text == "notnull") return kIsLevel;
    if (is_range(token) || (token.text == "not" && is_range(next))) return kRangeLevel;
    if (token.text == "operator" && next.is_symbol("(")) return kOperatorLevel;
    return token.text == "at" && next.is_word("time") ? kZoneLevel : kNoLevel;
  }
  if (token.kind != TokenKind::kSymbol || std::string_view("()[],.;:").contains(token.text[0]) || token.text == "=>")
    return kNoLevel;
  if (token.text == "+" || token.text == "-") return kSumLevel;
  if (token.text == "*" || token.text == "/" || token.text == "%") return kProductLevel;
  if (token.text == "^") return kPowerLevel;
  constexpr std::string_view kComparisons[] = {"=", "<>", "<", ">", "<=", ">="};
  return std::ranges::contains(kComparisons, token.text) ? kCompareLevel : kOperatorLevel;
}

ExprPtr make_expr(Expr::Kind kind, Span begin) {
  auto expr = std::make_unique<Expr>();
  expr->kind = kind;
  expr->at = begin;
  return expr;
}

ExprPtr make_word_expr(Expr::Kind kind, Identifier word) {
  ExprPtr expr = make_expr(kind, word.at);
  expr->words.push_back(std::move(word));
  return expr;
}

Result<ExprPtr> finish_expr(const TokenStream& in, ExprPtr expr) {
  uint32_t deepest = expr->filter != nullptr ? expr->filter->depth : 0;
  for (const ExprPtr& operand : expr->operands) deepest = std::max(deepest, operand->depth);
  expr->depth = deepest + 1;
  expr->at = in.since(expr->at);
  if (expr->depth <= kDepthMax) return expr;
  return in.text().error_at(expr->at, SqlState::kStatementTooComplex,
                            fmt::format("expression is nested more than {} levels deep", kDepthMax),
                            "compute the inner part in a view");
}

Result<ExprPtr> parse_expression(TokenStream& in, ParseState& state, Level min_level) {
  constexpr uint64_t kParsedExpressionUnits = 50;
  if (!charge_work(kParsedExpressionUnits)) return fail(ErrorCode::kCancelled, "canceling statement due to user request");
  if (state.depth >= kDepthMax) {
    return in.error_at(in.peek(), SqlState::kStatementTooComplex,
                       fmt::format("expression is nested more than {} levels deep", kDepthMax),
                       "compute the inner part in a view");
  }
  ++state.depth;
  Result<ExprPtr> left = parse_operand(in, state);
  while (left) {
    const Level level = level_of(in.peek(), in.peek(1));
    if (level == kNoLevel || level < min_level) break;
    left = parse_operator_tail(in, state, std::move(*left), level);
    if (left && in.is_at_symbol("::")) left = parse_suffixes(in, state, std::move(*left));  // a IN (1)::text is (a IN (1))::text
  }
  --state.depth;
  return left;
}

Result<void> parse_operand_of(TokenStream& in, ParseState& state, Expr& parent, Level min_level) {
  WEIR_TRY(parent.operands.emplace_back(), parse_expression(in, state, min_level));
  return {};
}

Result<void> parse_expression_list(TokenStream& in, ParseState& state, std::vector<ExprPtr>& list) {
  do {
    WEIR_TRY(list.emplace_back(), parse_expression(in, state));
  } while (in.take_symbol(","));
  return {};
}

Result<ExprPtr> parse_expression_with_now(TokenStream& in, ParseState& state) {
  const bool allowed = std::exchange(state.allows_now, true);
  Result<ExprPtr> expr = parse_expression(in, state);
  state.allows_now = allowed;
  return expr;
}

}  // namespace weir::sql
