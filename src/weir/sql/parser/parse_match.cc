// Parses MATCH_RECOGNIZE, and checks its pattern.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/sql/parser/grammar.h"
#include "weir/sql/parser/match_syntax.h"

namespace weir::sql {
namespace {

constexpr size_t kPatternVariablesMax = 64;
constexpr size_t kMatchListMax = 1000;

void add_match_positions(Expr& expr) {
  constexpr std::string_view kOrderedAggregates[] = {"array_agg", "string_agg", "json_agg", "jsonb_agg"};
  for (const ExprPtr& operand : expr.operands) add_match_positions(*operand);
  if (expr.kind != Expr::Kind::kCall || expr.is_distinct || expr.operands.empty()) return;
  const Identifier position{std::string(kMatchPosition), expr.at, true};
  if (Expr& star = *expr.operands[0]; expr.words[0].text == "count" && star.kind == Expr::Kind::kStar) {
    star.kind = Expr::Kind::kName;
    star.words.push_back(position);
  } else if (std::ranges::contains(kOrderedAggregates, expr.words[0].text) && expr.order.empty()) {
    expr.order.push_back({.value = make_word_expr(Expr::Kind::kName, position)});
  }
}

class MatchParser {
 public:
  MatchParser(TokenStream& in, ParseState& state, MatchRecognizeClause& clause)
      : in_(in), state_(state), clause_(clause), variables_(clause.pattern.variables) {}

  Result<void> parse() {
    clause_.at = in_.take().at;
    WEIR_CHECK(in_.expect_symbol("("));
    WEIR_CHECK(parse_columns());
    if (in_.is_at("all")) return unsupported("ALL ROWS PER MATCH", "use ONE ROW PER MATCH, and array_agg() in MEASURES");
    if (in_.is_at("one")) WEIR_CHECK(in_.expect_words("one row per match"));
    WEIR_TRY(const std::optional<Identifier> target, parse_skip());
    if (in_.is_at("initial") || in_.is_at("seek")) return unsupported("INITIAL or SEEK", "remove it");
    WEIR_CHECK(parse_pattern());
    if (target) WEIR_CHECK(set_skip_variable(*target));
    if (in_.take_words("within")) {
      WEIR_TRY(clause_.within, parse_expression(in_, state_));
    }
    if (in_.is_at("subset")) return unsupported("SUBSET", "an unqualified column refers to the rows of all variables");
    return parse_definitions();
  }

 private:
  using Skip = streams::RowPattern::Skip;

  std::unexpected<Error> unsupported(std::string_view what, std::string_view hint) const {
    return in_.error_at(in_.peek(), SqlState::kFeatureNotSupported, fmt::format("{} is not supported in MATCH_RECOGNIZE", what),
                        hint);
  }

  Result<ExprPtr> parse_value() {
    if ((in_.is_at("running") || in_.is_at("final")) && in_.peek(2).is_symbol("(")) {
      constexpr std::string_view kFunctions[] = {"first", "last", "count", "sum", "avg", "min", "max"};
      if (std::ranges::contains(kFunctions, in_.peek(1).text))
        return unsupported("RUNNING or FINAL", "remove it; DEFINE is always running, and MEASURES final");
    }
    WEIR_TRY(ExprPtr value, parse_expression(in_, state_));
    add_match_positions(*value);
    return value;
  }

  Result<void> parse_columns() {
    if (in_.take_words("partition by")) WEIR_CHECK(parse_expression_list(in_, state_, clause_.partition));
    if (!in_.take_words("order")) return in_.unexpected("ORDER BY and the event time column");
    WEIR_CHECK(parse_order_by(in_, state_, clause_.order));
    for (bool has_more = in_.take_words("measures"); has_more; has_more = in_.take_symbol(",")) {
      WEIR_TRY(ExprPtr value, parse_value());
      WEIR_CHECK(in_.expect_words("as"));
      WEIR_TRY(Identifier name, in_.expect_name("the name of the measure"));
      clause_.measures.emplace_back(std::move(name), std::move(value));
    }
    if (clause_.partition.size() + clause_.order.size() + clause_.measures.size() <= kMatchListMax) return {};
    return in_.text().error_at(clause_.at, SqlState::kStatementTooComplex,
                               fmt::format("MATCH_RECOGNIZE can have at most {} keys and measures", kMatchListMax));
  }

  // Returns the variable that it names.
  Result<std::optional<Identifier>> parse_skip() {
    if (!in_.is_at("after")) return std::nullopt;
    WEIR_CHECK(in_.expect_words("after match skip"));
    if (in_.take_words("to next row")) return std::nullopt;
    clause_.pattern.skip = Skip::kPastLastRow;
    if (in_.take_words("past last row")) return std::nullopt;
    if (!in_.take_words("to")) return in_.unexpected("PAST LAST ROW, TO NEXT ROW, TO FIRST variable or TO LAST variable");
    clause_.pattern.skip = in_.take_words("first") ? Skip::kToFirst : Skip::kToLast;
    if (clause_.pattern.skip == Skip::kToLast) in_.take_words("last");
    WEIR_TRY(Identifier name, in_.expect_name("a pattern variable"));
    return name;
  }

  Result<size_t> find_variable(const Identifier& name) const {
    const auto found = std::ranges::find(variables_, name.text, &streams::PatternVariable::name);
    if (found != variables_.end()) return static_cast<size_t>(found - variables_.begin());
    return in_.text().error_at(name.at, SqlState::kUndefinedObject, fmt::format("variable \"{}\" is not in PATTERN", name.text));
  }

  Result<void> set_skip_variable(const Identifier& name) {
    WEIR_TRY(clause_.pattern.skip_variable, find_variable(name));
    if (clause_.pattern.skip_variable > 0 || (clause_.pattern.skip == Skip::kToLast && variables_[0].most != 1)) return {};
    return in_.text().error_at(name.at, SqlState::kInvalidParameterValue,
                               "AFTER MATCH SKIP cannot continue at the first row of the match", "use SKIP TO NEXT ROW");
  }

  Result<void> parse_pattern() {
    WEIR_CHECK(in_.expect_words("pattern"));
    WEIR_CHECK(in_.expect_symbol("("));
    do {
      WEIR_CHECK(parse_variable());
    } while (!in_.is_at_symbol(")"));
    if (std::ranges::all_of(variables_, [](const auto& one) { return one.least == 0; }))
      return unsupported("a pattern that can match no rows", "require at least one row");
    const auto last =
        std::find_if(variables_.rbegin(), variables_.rend(), [](const auto& one) { return one.least > 0 || one.is_greedy; });
    if (last->is_greedy)
      return unsupported("a greedy quantifier at the end of the pattern", "add a variable for the row that ends the match");
    return in_.expect_symbol(")");
  }

  Result<void> parse_variable() {
    const Token& next = in_.peek();
    const bool is_operator = next.kind == TokenKind::kSymbol || next.kind == TokenKind::kError;
    const std::string_view written = next.kind == TokenKind::kError ? in_.text().at(next.at).substr(0, 1) : next.text;
    if (is_operator && written.find_first_of("(|^${") != std::string_view::npos) {
      return unsupported("a group, an alternative, an anchor, an exclusion or PERMUTE",
                         "write a sequence of variables, each with an optional quantifier: A B+ C{2,5} D");
    }
    WEIR_TRY(const Identifier name, in_.expect_name("a pattern variable"));
    if (find_variable(name)) {
      in_.put_back();
      return unsupported("a variable that occurs twice", "use a quantifier, or another variable with the same condition");
    }
    if (variables_.size() == kPatternVariablesMax) {
      return in_.error_at(next, SqlState::kStatementTooComplex,
                          fmt::format("a pattern can have at most {} variables", kPatternVariablesMax));
    }
    variables_.push_back({.name = name.text});
    return in_.peek().kind == TokenKind::kSymbol ? parse_quantifier(variables_.back()) : Result<void>();
  }

  Result<void> parse_quantifier(streams::PatternVariable& variable) {
    constexpr std::string_view kSigns[] = {"*", "+", "?", "*?", "+?"};
    const Token& token = in_.peek();
    const std::string_view text = token.text;
    if (text.starts_with('{')) {
      WEIR_CHECK(parse_bounds(token, variable));
    } else if (std::ranges::contains(kSigns, text)) {
      variable.least = text[0] == '+' ? 1 : 0;
      if (text[0] != '?') variable.most.reset();
    } else if (text == "??") {
      variable.least = 0;
    } else {
      return {};
    }
    in_.take();
    const bool is_reluctant = text.substr(1) == "?" || in_.take_symbol("?");
    variable.is_greedy = !is_reluctant && variable.least != variable.most;
    return {};
  }

  // {n}, {n,}, {,m} or {n,m}
  Result<void> parse_bounds(const Token& token, streams::PatternVariable& variable) const {
    std::string text = token.text.substr(1, token.text.size() - 2);
    std::erase(text, ' ');
    bool is_valid = !text.empty();
    const auto bound = [&](std::string_view digits) -> std::optional<uint64_t> {
      if (digits.empty()) return std::nullopt;
      const auto number = parse_integer<int32_t>(digits);
      is_valid = is_valid && number && token.text.contains(digits);
      return number.value_or(0);
    };
    const size_t comma = text.find(',');
    variable.least = bound(text.substr(0, comma)).value_or(0);
    variable.most = comma == std::string::npos ? variable.least : bound(text.substr(comma + 1));
    if (is_valid && variable.most.value_or(UINT64_MAX) >= std::max<uint64_t>(variable.least, 1)) return {};
    return in_.error_at(token, SqlState::kSyntaxError, "invalid quantifier",
                        "use {n}, {n,}, {,m} or {n,m}, with a maximum that is positive and not below the minimum");
  }

  Result<void> parse_definitions() {
    clause_.conditions.resize(variables_.size());
    WEIR_CHECK(in_.expect_words("define"));
    do {
      WEIR_TRY(const Identifier name, in_.expect_name("a pattern variable"));
      WEIR_TRY(const size_t variable, find_variable(name));
      if (clause_.conditions[variable] != nullptr) {
        return in_.text().error_at(name.at, SqlState::kDuplicateAlias,
                                   fmt::format("variable \"{}\" is defined more than once", name.text));
      }
      WEIR_CHECK(in_.expect_words("as"));
      WEIR_TRY(clause_.conditions[variable], parse_value());
    } while (in_.take_symbol(","));
    return in_.expect_list_end();
  }

  TokenStream& in_;
  ParseState& state_;
  MatchRecognizeClause& clause_;
  std::vector<streams::PatternVariable>& variables_;
};

}  // namespace

// The word is not reserved, so it may also be an alias with column names.
bool is_at_match_recognize(const TokenStream& in) {
  return in.is_at("match_recognize") && in.peek(1).is_symbol("(") && !in.peek(3).is_symbol(",") && !in.peek(3).is_symbol(")");
}

Result<void> parse_match_recognize(TokenStream& in, ParseState& state, Relation& input) {
  if (input.function != nullptr || input.window != nullptr || input.is_lateral || input.is_system_time ||
      !input.column_names.empty()) {
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "MATCH_RECOGNIZE must follow a name or a plain subquery",
                       "move its input to a WITH query");
  }
  input.match = std::make_shared<MatchRecognizeClause>();
  const bool allows_now = std::exchange(state.allows_now, false);
  WEIR_CHECK(MatchParser(in, state, *input.match).parse());
  state.allows_now = allows_now;
  WEIR_TRY(input.alias, parse_alias(in));
  if (input.alias) {
    WEIR_TRY(input.column_names, parse_column_names(in));
  }
  return {};
}

}  // namespace weir::sql
