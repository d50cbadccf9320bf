// What stands behind FROM.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/is_among.h"
#include "weir/sql/parser/keywords.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/unsupported_syntax.h"

namespace weir::sql {

namespace {

constexpr size_t kRelationsMax = 100;  // joined with one another

Relation join_of(Relation left, Relation right, Join join) {
  const Span at{left.at.begin, right.at.end};
  join.left = std::move(left);
  join.right = std::move(right);
  Relation both;
  both.join = std::make_shared<Join>(std::move(join));
  both.at = at;
  return both;
}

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
    if (next.kind == TokenKind::kQuotedName || (next.kind == TokenKind::kName && !is_among(kContinuations, next.text)))
      return false;
  }
  return true;
}

}  // namespace

Result<Relation> Parser::relations() {
  WEIR_TRY(Relation all, joined());
  for (size_t count = 1; is_at_symbol(","); ++count) {
    if (count == kRelationsMax)
      return error_at(peek(), SqlState::kStatementTooComplex, fmt::format("more than {} relations are joined", kRelationsMax));
    Join pairs;
    pairs.at = take().at;
    pairs.is_comma_join = true;
    WEIR_TRY(Relation next, joined());
    all = join_of(std::move(all), std::move(next), std::move(pairs));
  }
  return all;
}

Result<Relation> Parser::joined() {
  WEIR_TRY(Relation all, relation());
  for (size_t count = 1;; ++count) {
    Join join;
    join.at = peek().at;
    join.is_natural = take_words("natural");
    const bool is_cross = !join.is_natural && take_words("cross");
    if (!is_cross) {
      constexpr std::pair<std::string_view, JoinKind> kKinds[] = {
          {"left", JoinKind::kLeft}, {"right", JoinKind::kRight}, {"full", JoinKind::kFull}};
      for (const auto& [word, kind] : kKinds) {
        if (!is_at(word)) continue;
        take();
        take_words("outer");
        join.kind = kind;
        if (!is_at("join")) return unexpected("JOIN");
      }
      if (join.kind == JoinKind::kInner) take_words("inner");
    }
    if (!is_at("join")) {
      if (join.is_natural || is_cross) return unexpected("JOIN");
      return all;
    }
    if (count == kRelationsMax)
      return error_at(peek(), SqlState::kStatementTooComplex, fmt::format("more than {} relations are joined", kRelationsMax));
    join.at = take().at;
    WEIR_TRY(Relation next, relation());
    WEIR_CHECK(join_condition(join, is_cross));
    all = join_of(std::move(all), std::move(next), std::move(join));
  }
}

Result<void> Parser::join_condition(Join& join, bool is_cross) {
  if (is_cross || join.is_natural) return {};
  if (take_words("using")) {
    WEIR_CHECK(expect_symbol("("));
    do {
      WEIR_TRY(Identifier column, name("a column that both relations have"));
      join.using_columns.push_back(std::move(column));
    } while (take_symbol(","));
    return expect_list_end();
  }
  if (!take_words("on")) return unexpected("ON condition, or USING (column, ...)");
  WEIR_TRY(join.condition, expression());
  return {};
}

Result<Relation> Parser::relation() {
  const Span begin = peek().at;
  Relation relation;
  take_words("lateral");
  if (is_at_symbol("(")) {
    if (!begins_subquery(rest())) {
      WEIR_TRY(relation, deeper_relation());
      return relation;
    }
    WEIR_TRY(Select query, nested_query());
    relation.query = std::make_unique<Select>(std::move(query));
  } else if ((is_at("tumble") || is_at("hop")) && peek(1).is_symbol("(")) {
    WEIR_TRY(relation, windows());
  } else {
    if (is_at("table") && peek(1).is_symbol("(")) {
      return error_at(peek(), SqlState::kSyntaxError, "TABLE(...) is Flink's",
                      "write FROM TUMBLE(relation, time_column, INTERVAL '1 hour')");
    }
    take_words("only");
    const bool is_function = peek(1).is_symbol("(") || (is_at("pg_catalog") && peek(1).is_symbol(".") && peek(3).is_symbol("("));
    if (is_function && (is_at("session") || is_at("cumulate"))) {
      return error_at(peek(1), SqlState::kUndefinedFunction, fmt::format("there is no table function {} yet", peek().text),
                      "write FROM TUMBLE(relation, time_column, INTERVAL '1 hour')");
    }
    if (is_function) {
      WEIR_TRY(relation, function_relation());
    } else {
      WEIR_TRY(relation.name, relation_name("a source, a view, topics.NAME, TUMBLE(...) or (SELECT ...)"));
    }
  }
  WEIR_TRY(relation.alias, alias());
  if (relation.alias) {
    WEIR_TRY(relation.column_names, column_names());
  }
  relation.at = since(begin);
  return relation;
}

// Joins in parentheses.
Result<Relation> Parser::deeper_relation() {
  if (depth_ >= kDepthMax)
    return error_at(peek(), SqlState::kStatementTooComplex, fmt::format("queries are nested more than {} deep", kDepthMax));
  ++depth_;
  take();
  Result<Relation> inner = joined();
  --depth_;
  if (inner) WEIR_CHECK(expect_symbol(")"));
  return inner;
}

Result<Relation> Parser::function_relation() {
  Relation relation;
  WEIR_TRY(relation.function, primary());
  if (relation.function->kind != Expr::Kind::kCall)
    return text_.error_at(relation.function->at, SqlState::kSyntaxError, "this is no function that gives rows");
  if (take_words("with")) {
    WEIR_CHECK(expect_words("ordinality"));
    relation.has_ordinal = true;
  }
  return relation;
}

// TUMBLE(relation, time_column, length), HOP(relation, time_column, slide, length).
Result<Relation> Parser::windows() {
  const bool is_hop = take().text == "hop";
  take();
  const std::string_view example = is_hop ? "write HOP(relation, time_column, INTERVAL '5 minutes', INTERVAL '1 hour')"
                                          : "write TUMBLE(relation, time_column, INTERVAL '1 hour')";
  Relation relation;
  if (is_at("table")) return error_at(peek(), SqlState::kSyntaxError, "TABLE and DESCRIPTOR are Flink's", example);
  WEIR_TRY(relation.name, relation_name("a source or a view"));
  WEIR_CHECK(expect_symbol(","));
  if (is_at("descriptor")) return error_at(peek(), SqlState::kSyntaxError, "DESCRIPTOR is Flink's", "write the column alone");
  if (peek(1).kind == TokenKind::kString)
    return error_at(peek(), SqlState::kSyntaxError, "the column of event time is missing", example);
  WEIR_TRY(relation.time_column, name("the column of event time"));
  WEIR_CHECK(expect_symbol(","));
  if (is_hop) {
    WEIR_TRY(relation.slide, expression());
    WEIR_CHECK(expect_symbol(","));
  }
  WEIR_TRY(relation.window, expression());
  if (is_at_symbol(","))
    return error_at(peek(), SqlState::kFeatureNotSupported, "windows cannot be shifted yet", "they begin at full hours, in UTC");
  WEIR_CHECK(expect_symbol(")"));
  return relation;
}

Result<std::vector<Identifier>> Parser::column_names() {
  std::vector<Identifier> names;
  if (!take_symbol("(")) return names;
  do {
    WEIR_TRY(Identifier column, name("a name for the column"));
    names.push_back(std::move(column));
  } while (take_symbol(","));
  WEIR_CHECK(expect_list_end());
  return names;
}

Result<std::optional<Identifier>> Parser::alias() {
  if (take_words("as")) {
    WEIR_TRY(Identifier word, name("a name"));
    return word;
  }
  const Token& next = peek();
  if (next.kind == TokenKind::kQuotedName) return identifier_of(take());
  if (next.kind != TokenKind::kName || begins_clause(next.text) || unsupported_clause(rest()) != nullptr) return std::nullopt;
  if (const KeywordCategory kind = keyword_category(next.text);
      kind != KeywordCategory::kUnreserved && kind != KeywordCategory::kColumnName)
    return std::nullopt;
  bare_alias_ = place_;
  return identifier_of(take());
}

}  // namespace weir::sql
