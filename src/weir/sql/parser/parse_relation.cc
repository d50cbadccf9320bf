// Parses the FROM clause.
#include <algorithm>
#include <iterator>
#include <optional>

#include <fmt/format.h>

#include "weir/columnar/keywords.h"
#include "weir/sql/parser/grammar.h"
#include "weir/sql/parser/match_syntax.h"
#include "weir/sql/parser/unsupported_syntax.h"
#include "weir/sql/parser/window_functions.h"

namespace weir::sql {

namespace {

constexpr size_t kRelationsMax = 100;  // in one join

// Whether the parenthesis that `tokens` begin with encloses a query, as in ((SELECT 1) UNION SELECT 2), and not a join, as in
// ((SELECT 1) AS a JOIN b ON ...). What follows each of the leading inner parentheses decides.
bool begins_subquery(std::span<const Token> tokens) {
  size_t at = 1;
  while (tokens[at].is_symbol("(")) ++at;
  if (!tokens[at].is_word("select") && !tokens[at].is_word("with") && !tokens[at].is_word("values")) return false;
  constexpr std::string_view kContinuations[] = {"union", "intersect", "except", "order", "limit", "offset", "fetch", "for"};
  for (size_t leading = at, depth = at; leading > 1 && at + 1 < tokens.size(); ++at) {
    if (tokens[at].is_symbol("(")) ++depth;
    if (!tokens[at].is_symbol(")") || depth-- > leading) continue;
    --leading;
    const Token& next = tokens[at + 1];
    if (next.kind == TokenKind::kQuotedName ||
        (next.kind == TokenKind::kName && !std::ranges::contains(kContinuations, next.text)))
      return false;
  }
  return true;
}

Result<Relation> parse_joined_relation(TokenStream& in, ParseState& state);

// Joins in parentheses.
Result<Relation> parse_parenthesized_join(TokenStream& in, ParseState& state) {
  if (state.depth >= kDepthMax)
    return in.error_at(in.peek(), SqlState::kStatementTooComplex,
                       fmt::format("queries are nested more than {} levels deep", kDepthMax));
  ++state.depth;
  in.take();
  Result<Relation> inner = parse_joined_relation(in, state);
  --state.depth;
  if (inner) WEIR_CHECK(in.expect_symbol(")"));
  return inner;
}

std::optional<WindowFunction> window_function_at(const TokenStream& in) {
  for (size_t i = 0; i < std::size(kWindowFunctionSyntax); ++i) {
    if (in.is_at(kWindowFunctionSyntax[i].word) && in.peek(1).is_symbol("(")) return static_cast<WindowFunction>(i);
  }
  return std::nullopt;
}

// function(relation, time_column, [slide,] size [, time_zone] [, offset])
Result<Relation> parse_time_window(TokenStream& in, ParseState& state, WindowFunction function) {
  in.skip(2);
  const std::string_view example = syntax_of(function).hint;
  Relation relation;
  relation.window_function = function;
  if (in.is_at("table"))
    return in.error_at(in.peek(), SqlState::kSyntaxError, "TABLE and DESCRIPTOR are Flink syntax and are not supported", example);
  if (in.is_at_symbol("(")) {
    WEIR_TRY(relation.query, parse_subquery(in, state));
  } else {
    WEIR_TRY(relation.name, parse_relation_name(in, state, "a source or a view"));
    WEIR_CHECK(parse_column_clauses(in, relation));
  }
  WEIR_CHECK(in.expect_symbol(","));
  if (in.is_at("descriptor"))
    return in.error_at(in.peek(), SqlState::kSyntaxError, "DESCRIPTOR is Flink syntax and is not supported",
                       "use the column name alone");
  if (in.peek(1).kind == TokenKind::kString)
    return in.error_at(in.peek(), SqlState::kSyntaxError, "missing event time column", example);
  WEIR_TRY(relation.time_column, parse_field_path(in, "the event time column"));
  WEIR_CHECK(in.expect_symbol(","));
  if (syntax_of(function).has_slide) {
    WEIR_TRY(relation.slide, parse_expression(in, state));
    if (in.is_at_symbol(")")) return in.error_at(in.peek(), SqlState::kSyntaxError, "missing window size", example);
    WEIR_CHECK(in.expect_symbol(","));
  }
  WEIR_TRY(relation.window, parse_expression(in, state));
  while (relation.alignment.size() < 2 && in.take_symbol(",")) {
    WEIR_TRY(ExprPtr argument, parse_expression(in, state));
    relation.alignment.push_back(std::move(argument));
  }
  WEIR_CHECK(in.expect_symbol(")"));
  return relation;
}

Result<Relation> parse_function_relation(TokenStream& in, ParseState& state) {
  Relation relation;
  WEIR_TRY(relation.function, parse_primary(in, state));
  if (relation.function->kind != Expr::Kind::kCall)
    return in.text().error_at(relation.function->at, SqlState::kSyntaxError, "expected a function call in FROM");
  if (in.take_words("with")) {
    WEIR_CHECK(in.expect_words("ordinality"));
    relation.has_ordinal = true;
  }
  return relation;
}

// Whether AS OF and a time follow. `of` is not reserved, so it is an alias unless the next tokens can only begin an expression.
bool is_at_as_of(const TokenStream& in) {
  if (!in.is_at("as") || !in.peek(1).is_word("of")) return false;
  const Token& first = in.peek(2);
  const Token& second = in.peek(3);
  if (first.is_symbol("(")) {  // AS of (a, b) renames columns
    const bool is_name = second.kind == TokenKind::kName || second.kind == TokenKind::kQuotedName;
    return !is_name || (!in.peek(4).is_symbol(",") && !in.peek(4).is_symbol(")"));
  }
  if (first.kind != TokenKind::kName)
    return first.kind == TokenKind::kString || first.kind == TokenKind::kParameter || first.kind == TokenKind::kNumber ||
           first.is_symbol(":");
  constexpr std::string_view kExpressionWords[] = {"timestamp",         "cast",         "case",          "null",
                                                   "current_timestamp", "current_date", "localtimestamp"};
  if (std::ranges::contains(kExpressionWords, first.text)) return true;
  const columnar::KeywordCategory kind = columnar::keyword_category(first.text);
  const bool is_free = kind == columnar::KeywordCategory::kUnreserved || kind == columnar::KeywordCategory::kColumnName;
  return is_free && !columnar::begins_clause(first.text) && (second.kind == TokenKind::kString || second.is_symbol("("));
}

// An optional AS OF time or FOR SYSTEM_TIME AS OF time. Flink's proctime() is read as now().
Result<void> parse_as_of(TokenStream& in, ParseState& state, Relation& relation) {
  if (relation.as_of != nullptr || relation.function != nullptr) return {};
  relation.is_system_time = in.take_words("for system_time");
  if (!relation.is_system_time && !is_at_as_of(in)) return {};
  WEIR_CHECK(in.expect_words("as of"));
  if (in.is_at("proctime") && in.peek(1).is_symbol("(") && in.peek(2).is_symbol(")")) {
    ExprPtr now = make_word_expr(Expr::Kind::kCall, {"now", in.peek().at});
    in.skip(3);
    WEIR_TRY(relation.as_of, finish_expr(in, std::move(now)));
    return {};
  }
  WEIR_TRY(relation.as_of, parse_expression_with_now(in, state));
  return {};
}

Result<Relation> parse_relation(TokenStream& in, ParseState& state) {
  const Span begin = in.peek().at;
  Relation relation;
  const bool is_lateral = in.take_words("lateral");
  if (in.is_at_symbol("(")) {
    if (!begins_subquery(in.rest())) {
      WEIR_TRY(relation, parse_parenthesized_join(in, state));
      return relation;
    }
    WEIR_TRY(relation.query, parse_subquery(in, state));
    relation.is_lateral = is_lateral;
  } else if (const std::optional<WindowFunction> function = window_function_at(in)) {
    WEIR_TRY(relation, parse_time_window(in, state, *function));
  } else {
    if (in.is_at("table") && in.peek(1).is_symbol("(")) {
      return in.error_at(in.peek(), SqlState::kSyntaxError, "TABLE(...) is Flink syntax and is not supported",
                         "use FROM TUMBLE(relation, time_column, INTERVAL '1 hour')");
    }
    in.take_words("only");
    const bool is_function = in.peek(1).is_symbol("(") || (in.peek(1).is_symbol(".") && in.peek(3).is_symbol("("));
    if (is_function) {
      WEIR_TRY(relation, parse_function_relation(in, state));
    } else {
      WEIR_TRY(relation.name, parse_relation_name(in, state, "a source, a view, topics.NAME, TUMBLE(...) or (SELECT ...)"));
      WEIR_CHECK(parse_column_clauses(in, relation));
    }
  }
  WEIR_CHECK(parse_as_of(in, state, relation));
  if (!is_at_match_recognize(in)) {
    WEIR_TRY(relation.alias, parse_alias(in));
  }
  if (relation.alias) {
    WEIR_TRY(relation.column_names, parse_column_names(in));
    WEIR_CHECK(parse_as_of(in, state, relation));
  }
  if (is_at_match_recognize(in)) WEIR_CHECK(parse_match_recognize(in, state, relation));
  relation.at = in.since(begin);
  return relation;
}

Result<void> parse_join_condition(TokenStream& in, ParseState& state, Join& join, bool is_cross) {
  if (is_cross || join.is_natural) return {};
  if (join.is_as_of && !in.is_at("on")) return in.unexpected("ON a.key = b.key AND a.time >= b.time");
  if (in.take_words("using")) {
    WEIR_TRY(join.using_columns, in.expect_name_list("a column that both relations have"));
    return {};
  }
  if (!in.take_words("on")) return in.unexpected("ON condition, or USING (column, ...)");
  WEIR_TRY(join.condition, parse_expression(in, state));
  return {};
}

Result<Relation> parse_joined_relation(TokenStream& in, ParseState& state) {
  WEIR_TRY(Relation all, parse_relation(in, state));
  for (size_t count = 1;; ++count) {
    Join join;
    join.at = in.peek().at;
    join.is_as_of = in.take_words("asof");
    join.is_natural = !join.is_as_of && in.take_words("natural");
    const bool is_cross = !join.is_natural && !join.is_as_of && in.take_words("cross");
    if (!is_cross) {
      constexpr std::pair<std::string_view, JoinKind> kKinds[] = {
          {"left", JoinKind::kLeft}, {"right", JoinKind::kRight}, {"full", JoinKind::kFull}};
      for (const auto& [word, kind] : kKinds) {
        if (!in.is_at(word)) continue;
        in.take();
        in.take_words("outer");
        join.kind = kind;
        if (!in.is_at("join") && !in.is_at("asof")) return in.unexpected("JOIN");
      }
      const bool has_type = join.kind != JoinKind::kInner || in.take_words("inner");
      if (has_type && in.is_at("asof"))
        return in.error_at(in.peek(), SqlState::kSyntaxError, "ASOF must precede the join type",
                           "write ASOF JOIN or ASOF LEFT JOIN");
    }
    if (!in.is_at("join")) {
      if (join.is_natural || is_cross || join.is_as_of) return in.unexpected("JOIN");
      return all;
    }
    if (count == kRelationsMax)
      return in.error_at(in.peek(), SqlState::kStatementTooComplex,
                         fmt::format("joins can have at most {} relations", kRelationsMax));
    join.at = in.take().at;
    WEIR_TRY(Relation next, parse_relation(in, state));
    WEIR_CHECK(parse_join_condition(in, state, join, is_cross));
    all = join_of(std::move(all), std::move(next), std::move(join));
  }
}

}  // namespace

Relation join_of(Relation left, Relation right, Join join) {
  const Span at{left.at.begin, right.at.end};
  join.left = std::move(left);
  join.right = std::move(right);
  Relation both;
  both.join = std::make_shared<Join>(std::move(join));
  both.at = at;
  return both;
}

Result<Relation> parse_from_list(TokenStream& in, ParseState& state) {
  WEIR_TRY(Relation all, parse_joined_relation(in, state));
  for (size_t count = 1; in.is_at_symbol(","); ++count) {
    if (count == kRelationsMax)
      return in.error_at(in.peek(), SqlState::kStatementTooComplex,
                         fmt::format("joins can have at most {} relations", kRelationsMax));
    Join pairs;
    pairs.at = in.take().at;
    pairs.is_comma_join = true;
    WEIR_TRY(Relation next, parse_joined_relation(in, state));
    all = join_of(std::move(all), std::move(next), std::move(pairs));
  }
  return all;
}

Result<std::vector<Identifier>> parse_column_names(TokenStream& in) {
  if (!in.is_at_symbol("(")) return {};
  return in.expect_name_list("a column name");
}

Result<std::optional<Identifier>> parse_alias(TokenStream& in) {
  if (in.take_words("as")) {
    WEIR_TRY(Identifier word, in.expect_name("a name"));
    return word;
  }
  const Token& next = in.peek();
  if (next.kind == TokenKind::kQuotedName) return identifier_of(in.take());
  if (next.kind != TokenKind::kName || columnar::begins_clause(next.text) || unsupported_clause(in.rest()) != nullptr)
    return std::nullopt;
  if (const columnar::KeywordCategory kind = columnar::keyword_category(next.text);
      kind != columnar::KeywordCategory::kUnreserved && kind != columnar::KeywordCategory::kColumnName)
    return std::nullopt;
  in.mark_bare_alias();
  return identifier_of(in.take());
}

}  // namespace weir::sql
