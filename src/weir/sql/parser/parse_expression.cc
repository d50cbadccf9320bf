// Expressions by precedence, as in PostgreSQL's grammar (section 4.1.6 of its manual).
#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/precedence.h"
#include "weir/sql/parser/unsupported_syntax.h"

namespace weir::sql {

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
  for (const std::string_view one : kComparisons) {
    if (token.text == one) return kCompareLevel;
  }
  return kOperatorLevel;
}

ExprPtr Parser::make(Expr::Kind kind, Span begin) const {
  auto expr = std::make_unique<Expr>();
  expr->kind = kind;
  expr->at = begin;
  return expr;
}

Result<ExprPtr> Parser::finish(ExprPtr expr) const {
  uint32_t deepest = expr->filter != nullptr ? expr->filter->depth : 0;
  for (const ExprPtr& operand : expr->operands) deepest = std::max(deepest, operand->depth);
  expr->depth = deepest + 1;
  expr->at = since(expr->at);
  if (expr->depth <= kDepthMax) return expr;
  return text_.error_at(expr->at, SqlState::kStatementTooComplex,
                        fmt::format("this expression is nested more than {} deep", kDepthMax), "make a view of its inner part");
}

Result<ExprPtr> Parser::expression(Level least) {
  if (depth_ >= kDepthMax) {
    return error_at(peek(), SqlState::kStatementTooComplex, fmt::format("this expression is nested more than {} deep", kDepthMax),
                    "make a view of its inner part");
  }
  ++depth_;
  Result<ExprPtr> left = operand();
  while (left) {
    const Level level = level_of(peek(), peek(1));
    if (level == kNoLevel || level < least) break;
    left = continued(std::move(*left), level);
    if (left && is_at_symbol("::")) left = suffixes(std::move(*left));  // a IN (1)::text is (a IN (1))::text
  }
  --depth_;
  return left;
}

// `left` and what stands behind it at this level.
Result<ExprPtr> Parser::continued(ExprPtr left, Level level) {
  if (level == kIsLevel) return is_test(std::move(left));
  if (level == kRangeLevel) {
    const bool is_negated = take_words("not");
    return negatable(std::move(left), is_negated);
  }
  return infix(std::move(left), level);
}

Result<ExprPtr> Parser::infix(ExprPtr left, Level level) {
  ExprPtr expr = make(level == kOrLevel ? Expr::Kind::kOr : level == kAndLevel ? Expr::Kind::kAnd : Expr::Kind::kInfix, left->at);
  expr->operands.push_back(std::move(left));
  do {
    if (is_at_symbol("==")) return error_at(peek(), SqlState::kUndefinedFunction, "there is no operator ==", "write =");
    WEIR_TRY(Identifier word, operator_word());
    if (level == kZoneLevel) {
      WEIR_CHECK(expect_words("time zone"));
      word.text = "at time zone";
    }
    if (is_at("any") || is_at("all") || is_at("some")) {
      if (expr->operands.size() > 1)
        return error_at(peek(), SqlState::kSyntaxError, "put what stands before this operator in parentheses");
      return quantified(std::move(expr->operands[0]), word);
    }
    if (level > kAndLevel) expr->words.push_back(std::move(word));
    WEIR_TRY(ExprPtr right, expression(above(level)));
    expr->operands.push_back(std::move(right));
  } while (level != kCompareLevel && level_of(peek(), peek(1)) == level);
  if (level == kCompareLevel && level_of(peek(), peek(1)) == level) {
    const Expr& right = *expr->operands.back();
    const auto is_and = [](const Identifier& word) { return word.text == "&&"; };
    const auto written = std::ranges::find_if(right.words, is_and);
    if (right.kind == Expr::Kind::kInfix && written != right.words.end())
      return text_.error_at(written->at, SqlState::kUndefinedFunction, "&& compares arrays", "write AND");
    return error_at(peek(), SqlState::kSyntaxError, "comparisons cannot follow one another", "write a < b AND b < c");
  }
  return finish(std::move(expr));
}

Result<Identifier> Parser::operator_word() {
  const Token& first = take();
  if (!first.is_word("operator")) return identifier_of(first);
  WEIR_CHECK(expect_symbol("("));
  if (peek().kind == TokenKind::kName) {
    take();
    WEIR_CHECK(expect_symbol("."));
  }
  if (peek().kind != TokenKind::kSymbol) return unexpected("an operator");
  Identifier word = identifier_of(take());
  WEIR_CHECK(expect_symbol(")"));
  return word;
}

// value = ANY (array), value = ANY (SELECT ...).
Result<ExprPtr> Parser::quantified(ExprPtr value, const Identifier& comparison) {
  const bool is_all = take().text == "all";
  if (!is_at_symbol("(")) return unexpected("(");
  const bool is_query = peek(1).is_word("select") || peek(1).is_word("with") || peek(1).is_word("values");
  ExprPtr expr = make(is_query ? Expr::Kind::kInQuery : Expr::Kind::kQuantified, value->at);
  expr->words.push_back(comparison);
  expr->operands.push_back(std::move(value));
  if (is_query) {
    expr->is_negated = is_all;
    if (comparison.text != (is_all ? "<>" : "="))
      return text_.error_at(comparison.at, SqlState::kFeatureNotSupported, "of a query only = ANY and <> ALL are there",
                            "compare with its min or max");
    WEIR_TRY(Select inner, nested_query());
    expr->query = std::make_shared<Select>(std::move(inner));
    return finish(std::move(expr));
  }
  take();
  expr->has_first = is_all;
  WEIR_TRY(ExprPtr array, expression());
  expr->operands.push_back(std::move(array));
  WEIR_CHECK(expect_symbol(")"));
  return finish(std::move(expr));
}

// [NOT] BETWEEN, IN, LIKE.
Result<ExprPtr> Parser::negatable(ExprPtr left, bool is_negated) {
  const Token& what = take();
  const bool is_in = what.text == "in";
  if (what.text == "similar") WEIR_CHECK(expect_words("to"));
  ExprPtr expr = make(is_in ? Expr::Kind::kIn : what.text == "between" ? Expr::Kind::kBetween : Expr::Kind::kLike, left->at);
  expr->is_negated = is_negated;
  expr->words.push_back(identifier_of(what));
  expr->operands.push_back(std::move(left));
  if (is_in) {
    if (const UnsupportedSyntax* known = unsupported_expression(rest()))
      return error_at(peek(), known->state, known->summary, known->hint);
    if (is_at_symbol("(") && (peek(1).is_word("select") || peek(1).is_word("with") || peek(1).is_word("values"))) {
      expr->kind = Expr::Kind::kInQuery;
      WEIR_TRY(Select inner, nested_query());
      expr->query = std::make_shared<Select>(std::move(inner));
      return finish(std::move(expr));
    }
    WEIR_CHECK(expect_symbol("("));
    do {
      WEIR_TRY(ExprPtr value, expression());
      expr->operands.push_back(std::move(value));
    } while (take_symbol(","));
    WEIR_CHECK(expect_list_end());
    return finish(std::move(expr));
  }
  if (is_at("symmetric"))
    return error_at(peek(), SqlState::kFeatureNotSupported, "SYMMETRIC is not there", "write the smaller value first");
  if (expr->kind == Expr::Kind::kBetween) take_words("asymmetric");
  WEIR_TRY(ExprPtr second, expression(kOperatorLevel));
  expr->operands.push_back(std::move(second));
  if (expr->kind == Expr::Kind::kBetween ? is_at("and") : is_at("escape")) {
    take();
    WEIR_TRY(ExprPtr third, expression(kOperatorLevel));
    expr->operands.push_back(std::move(third));
  } else if (expr->kind == Expr::Kind::kBetween) {
    return unexpected("AND and the upper bound");
  }
  if (level_of(peek(), peek(1)) == kRangeLevel) return unexpected("AND or OR");
  return finish(std::move(expr));
}

Result<ExprPtr> Parser::is_test(ExprPtr left) {
  const Token& first = take();
  ExprPtr expr = make(Expr::Kind::kIs, left->at);
  expr->operands.push_back(std::move(left));
  expr->is_negated = first.text == "notnull" || (first.text == "is" && take_words("not"));
  if (first.text != "is") {
    expr->words.push_back({"null", first.at});
  } else if (take_words("distinct from")) {
    expr->kind = Expr::Kind::kDistinct;
    expr->words.push_back(identifier_of(first));
    WEIR_TRY(ExprPtr right, expression(kCompareLevel));
    expr->operands.push_back(std::move(right));
    if (level_of(peek(), peek(1)) == kIsLevel) return unexpected("AND or OR");
  } else if (is_at("null") || is_at("true") || is_at("false") || is_at("unknown")) {
    expr->words.push_back({take().text, first.at});
  } else {
    return unexpected("NULL, TRUE, FALSE, UNKNOWN or DISTINCT FROM");
  }
  return finish(std::move(expr));
}

}  // namespace weir::sql
