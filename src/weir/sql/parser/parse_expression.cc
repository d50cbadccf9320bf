// Expressions by precedence, as in PostgreSQL's grammar (section 4.1.6 of its manual).
#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/precedence.h"
#include "weir/sql/parser/refusals.h"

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

TermPtr Parser::make(Term::Kind kind, Span begin) const {
  auto term = std::make_unique<Term>();
  term->kind = kind;
  term->at = begin;
  return term;
}

Result<TermPtr> Parser::finish(TermPtr term) const {
  uint32_t deepest = term->filter != nullptr ? term->filter->depth : 0;
  for (const TermPtr& operand : term->operands) deepest = std::max(deepest, operand->depth);
  term->depth = deepest + 1;
  term->at = since(term->at);
  if (term->depth <= kDepthMax) return term;
  return text_.refuse(term->at, SqlState::kStatementTooComplex,
                      fmt::format("this expression is nested more than {} deep", kDepthMax), "make a view of its inner part");
}

Result<TermPtr> Parser::expression(Level least) {
  if (depth_ >= kDepthMax) {
    return refuse(peek(), SqlState::kStatementTooComplex, fmt::format("this expression is nested more than {} deep", kDepthMax),
                  "make a view of its inner part");
  }
  ++depth_;
  Result<TermPtr> left = operand();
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
Result<TermPtr> Parser::continued(TermPtr left, Level level) {
  if (level == kIsLevel) return is_test(std::move(left));
  if (level == kRangeLevel) {
    const bool is_negated = take_words("not");
    return negatable(std::move(left), is_negated);
  }
  return infix(std::move(left), level);
}

Result<TermPtr> Parser::infix(TermPtr left, Level level) {
  TermPtr term = make(level == kOrLevel ? Term::Kind::kOr : level == kAndLevel ? Term::Kind::kAnd : Term::Kind::kInfix, left->at);
  term->operands.push_back(std::move(left));
  do {
    if (is_at_symbol("==")) return refuse(peek(), SqlState::kUndefinedFunction, "there is no operator ==", "write =");
    WEIR_TRY(Word word, operator_word());
    if (level == kZoneLevel) {
      WEIR_CHECK(expect_words("time zone"));
      word.text = "at time zone";
    }
    if (is_at("any") || is_at("all") || is_at("some")) {
      if (term->operands.size() > 1)
        return refuse(peek(), SqlState::kSyntaxError, "put what stands before this operator in parentheses");
      return quantified(std::move(term->operands[0]), word);
    }
    if (level > kAndLevel) term->words.push_back(std::move(word));
    WEIR_TRY(TermPtr right, expression(above(level)));
    term->operands.push_back(std::move(right));
  } while (level != kCompareLevel && level_of(peek(), peek(1)) == level);
  if (level == kCompareLevel && level_of(peek(), peek(1)) == level) {
    const Term& right = *term->operands.back();
    const auto is_and = [](const Word& word) { return word.text == "&&"; };
    const auto written = std::ranges::find_if(right.words, is_and);
    if (right.kind == Term::Kind::kInfix && written != right.words.end())
      return text_.refuse(written->at, SqlState::kUndefinedFunction, "&& compares arrays", "write AND");
    return refuse(peek(), SqlState::kSyntaxError, "comparisons cannot follow one another", "write a < b AND b < c");
  }
  return finish(std::move(term));
}

Result<Word> Parser::operator_word() {
  const Token& first = take();
  if (!first.is_word("operator")) return word_of(first);
  WEIR_CHECK(expect_symbol("("));
  if (peek().kind == TokenKind::kName) {
    take();
    WEIR_CHECK(expect_symbol("."));
  }
  if (peek().kind != TokenKind::kSymbol) return unexpected("an operator");
  Word word = word_of(take());
  WEIR_CHECK(expect_symbol(")"));
  return word;
}

// value = ANY (array), value = ANY (SELECT ...).
Result<TermPtr> Parser::quantified(TermPtr value, const Word& comparison) {
  const bool is_all = take().text == "all";
  if (!is_at_symbol("(")) return unexpected("(");
  const bool is_query = peek(1).is_word("select") || peek(1).is_word("with") || peek(1).is_word("values");
  TermPtr term = make(is_query ? Term::Kind::kInQuery : Term::Kind::kQuantified, value->at);
  term->words.push_back(comparison);
  term->operands.push_back(std::move(value));
  if (is_query) {
    term->is_negated = is_all;
    if (comparison.text != (is_all ? "<>" : "="))
      return text_.refuse(comparison.at, SqlState::kFeatureNotSupported, "of a query only = ANY and <> ALL are there",
                          "compare with its min or max");
    WEIR_TRY(Select inner, nested_query());
    term->query = std::make_shared<Select>(std::move(inner));
    return finish(std::move(term));
  }
  take();
  term->has_first = is_all;
  WEIR_TRY(TermPtr array, expression());
  term->operands.push_back(std::move(array));
  WEIR_CHECK(expect_symbol(")"));
  return finish(std::move(term));
}

// [NOT] BETWEEN, IN, LIKE.
Result<TermPtr> Parser::negatable(TermPtr left, bool is_negated) {
  const Token& what = take();
  const bool is_in = what.text == "in";
  if (what.text == "similar") WEIR_CHECK(expect_words("to"));
  TermPtr term = make(is_in ? Term::Kind::kIn : what.text == "between" ? Term::Kind::kBetween : Term::Kind::kLike, left->at);
  term->is_negated = is_negated;
  term->words.push_back(word_of(what));
  term->operands.push_back(std::move(left));
  if (is_in) {
    if (const Refusal* known = refusal_in_expression(rest())) return refuse(peek(), known->state, known->sentence, known->hint);
    if (is_at_symbol("(") && (peek(1).is_word("select") || peek(1).is_word("with") || peek(1).is_word("values"))) {
      term->kind = Term::Kind::kInQuery;
      WEIR_TRY(Select inner, nested_query());
      term->query = std::make_shared<Select>(std::move(inner));
      return finish(std::move(term));
    }
    WEIR_CHECK(expect_symbol("("));
    do {
      WEIR_TRY(TermPtr value, expression());
      term->operands.push_back(std::move(value));
    } while (take_symbol(","));
    WEIR_CHECK(expect_list_end());
    return finish(std::move(term));
  }
  if (is_at("symmetric"))
    return refuse(peek(), SqlState::kFeatureNotSupported, "SYMMETRIC is not there", "write the smaller value first");
  if (term->kind == Term::Kind::kBetween) take_words("asymmetric");
  WEIR_TRY(TermPtr second, expression(kOperatorLevel));
  term->operands.push_back(std::move(second));
  if (term->kind == Term::Kind::kBetween ? is_at("and") : is_at("escape")) {
    take();
    WEIR_TRY(TermPtr third, expression(kOperatorLevel));
    term->operands.push_back(std::move(third));
  } else if (term->kind == Term::Kind::kBetween) {
    return unexpected("AND and the upper bound");
  }
  if (level_of(peek(), peek(1)) == kRangeLevel) return unexpected("AND or OR");
  return finish(std::move(term));
}

Result<TermPtr> Parser::is_test(TermPtr left) {
  const Token& first = take();
  TermPtr term = make(Term::Kind::kIs, left->at);
  term->operands.push_back(std::move(left));
  term->is_negated = first.text == "notnull" || (first.text == "is" && take_words("not"));
  if (first.text != "is") {
    term->words.push_back({"null", first.at});
  } else if (take_words("distinct from")) {
    term->kind = Term::Kind::kDistinct;
    term->words.push_back(word_of(first));
    WEIR_TRY(TermPtr right, expression(kCompareLevel));
    term->operands.push_back(std::move(right));
    if (level_of(peek(), peek(1)) == kIsLevel) return unexpected("AND or OR");
  } else if (is_at("null") || is_at("true") || is_at("false") || is_at("unknown")) {
    term->words.push_back({take().text, first.at});
  } else {
    return unexpected("NULL, TRUE, FALSE, UNKNOWN or DISTINCT FROM");
  }
  return finish(std::move(term));
}

}  // namespace weir::sql
