// Parses queries: WITH, SELECT, VALUES, set operations, ORDER BY and LIMIT.
#include <utility>

#include <fmt/format.h>

#include "weir/columnar/keywords.h"
#include "weir/sql/parser/grammar.h"

namespace weir::sql {
namespace {

// Whether `name` is among the relations that are joined by inner joins.
bool joins_relation(const Relation& from, std::string_view name) {
  const Relation* rest = &from;
  for (; rest->join != nullptr && rest->join->kind == JoinKind::kInner; rest = &rest->join->left) {
    if (rest->join->right.name.text == name) return true;
  }
  return rest->name.text == name;
}

Result<void> parse_with_clause(TokenStream& in, ParseState& state, std::vector<NamedQuery>& with) {
  const std::optional<Span> recursive_at = in.is_at("recursive") ? std::optional(in.take().at) : std::nullopt;
  do {
    NamedQuery one;
    WEIR_TRY(one.name, in.expect_name("a query name"));
    WEIR_TRY(one.column_names, parse_column_names(in));
    WEIR_CHECK(in.expect_words("as"));
    if (!in.take_words("materialized")) in.take_words("not materialized");
    if (!in.is_at_symbol("(")) return in.unexpected("(SELECT ...)");
    if (recursive_at) state.with_names.push_back(one.name.text);
    WEIR_TRY(one.query, parse_subquery(in, state));
    if (recursive_at) {  // only for QueryPlanner::plan_recursion()
      std::vector<SetPart> parts = std::move(one.query->parts);
      if (state.is_stored_query || parts.size() != 2 || parts[1].operation != SetOperation::kUnion || !one.query->with.empty() ||
          !joins_relation(parts[1].query->from, one.name.text)) {
        return in.text().error_at(*recursive_at, SqlState::kFeatureNotSupported, "WITH RECURSIVE is not supported",
                                  "a query cannot refer to itself");
      }
      one.query = std::move(parts[0].query);
      one.recursive_at = recursive_at;
    } else {
      state.with_names.push_back(one.name.text);
    }
    with.push_back(std::move(one));
  } while (in.take_symbol(","));
  return {};
}

Result<Select> parse_values(TokenStream& in, ParseState& state) {
  constexpr size_t kRowsMax = 100'000;
  Select query;
  const Span begin = in.take().at;
  do {
    WEIR_CHECK(in.expect_symbol("("));
    std::vector<ExprPtr> row;
    WEIR_CHECK(parse_expression_list(in, state, row));
    WEIR_CHECK(in.expect_list_end());
    if (!query.rows.empty() && row.size() != query.rows.front().size()) {
      return in.text().error_at(row.back()->at, SqlState::kSyntaxError, "VALUES lists must all be the same length",
                                fmt::format("the first list has length {}", query.rows.front().size()));
    }
    if (query.rows.size() == kRowsMax)
      return in.error_at(in.peek(), SqlState::kProgramLimitExceeded, fmt::format("VALUES can have at most {} rows", kRowsMax),
                         "split the rows over several statements");
    query.rows.push_back(std::move(row));
  } while (in.take_symbol(","));
  query.at = in.since(begin);
  return query;
}

Result<Select> parse_select(TokenStream& in, ParseState& state) {
  Select query;
  const Span begin = in.peek().at;
  const size_t windows = state.window_references.size();
  WEIR_CHECK(in.expect_words("select"));
  query.is_distinct = in.take_words("distinct");
  if (query.is_distinct && in.take_words("on")) {
    query.is_distinct = false;
    WEIR_CHECK(in.expect_symbol("("));
    WEIR_CHECK(parse_expression_list(in, state, query.distinct_on));
    WEIR_CHECK(in.expect_list_end());
  } else if (!query.is_distinct) {
    in.take_words("all");
  }
  if (in.is_at("from") && state.depth > 0 && state.depth == state.exists_depth) {  // EXISTS (SELECT FROM a): any column will do
    query.items.push_back({.value = make_word_expr(Expr::Kind::kNumber, {"1", in.peek().at})});
  } else {
    do {
      WEIR_TRY(SelectItem item, parse_select_item(in, state));
      query.items.push_back(std::move(item));
    } while (in.take_symbol(","));
  }
  if (in.take_words("from")) {
    WEIR_TRY(query.from, parse_from_list(in, state));
    state.expected_next = "WHERE, GROUP BY or end of statement";
  } else if (state.is_stored_query && state.depth == 0 && state.clock_error == nullptr) {  // not a plain view
    return in.unexpected("\",\" or FROM");
  } else {
    state.expected_next = "\",\", FROM or end of statement";
  }
  if (in.take_words("where")) {
    WEIR_TRY(query.where, parse_expression_with_now(in, state));
    state.expected_next = "AND, OR, GROUP BY or end of statement";
  }
  if (in.take_words("group")) {
    WEIR_TRY(query.group_by, parse_group_by(in, state));
    state.expected_next = "\",\", HAVING or end of statement";
  }
  if (in.take_words("having")) {
    WEIR_TRY(query.having, parse_expression_with_now(in, state));
    state.expected_next = "AND, OR or end of statement";
  }
  WEIR_CHECK(parse_window_clause(in, state, windows));
  query.at = in.since(begin);
  return query;
}

// INTERSECT binds more tightly than UNION and EXCEPT, which are left-associative.
Result<Select> parse_set_operation(TokenStream& in, ParseState& state, SetOperation strongest) {
  constexpr size_t kPartsMax = 1000;
  const bool is_product = strongest == SetOperation::kIntersect;
  const auto part = [&]() -> Result<Select> {
    if (!is_product) return parse_set_operation(in, state, SetOperation::kIntersect);
    if (!in.is_at_symbol("(")) return in.is_at("values") ? parse_values(in, state) : parse_select(in, state);
    WEIR_TRY(const std::unique_ptr<Select> inner, parse_subquery(in, state));
    return std::move(*inner);
  };
  const Span begin = in.peek().at;
  WEIR_TRY(Select first, part());
  const auto operation = [&]() -> std::optional<SetOperation> {
    if (in.is_at("intersect")) return is_product ? std::optional(SetOperation::kIntersect) : std::nullopt;
    if (is_product) return std::nullopt;
    return in.is_at("union")    ? std::optional(SetOperation::kUnion)
           : in.is_at("except") ? std::optional(SetOperation::kExcept)
                                : std::nullopt;
  };
  if (!operation()) return first;
  Select all;
  all.parts.emplace_back();
  all.parts.back().query = std::make_unique<Select>(std::move(first));
  while (const std::optional<SetOperation> next = operation()) {
    if (all.parts.size() == kPartsMax)
      return in.error_at(in.peek(), SqlState::kStatementTooComplex,
                         fmt::format("set operations can combine at most {} queries", kPartsMax));
    SetPart more;
    more.operation = *next;
    more.at = in.take().at;
    more.is_all = in.take_words("all");
    if (!more.is_all) in.take_words("distinct");
    WEIR_TRY(Select query, part());
    more.query = std::make_unique<Select>(std::move(query));
    all.parts.push_back(std::move(more));
  }
  all.at = in.since(begin);
  return all;
}

// FETCH FIRST 5 ROWS ONLY
Result<ExprPtr> parse_fetch_first(TokenStream& in, ParseState& state) {
  in.take();
  if (!in.take_words("first")) WEIR_CHECK(in.expect_words("next"));
  ExprPtr count = make_word_expr(Expr::Kind::kNumber, {"1", in.peek().at});
  if (!in.is_at("row") && !in.is_at("rows")) {
    WEIR_TRY(count, parse_expression(in, state, kOperatorLevel));
  }
  if (!in.take_words("rows")) WEIR_CHECK(in.expect_words("row"));
  if (in.is_at("with") && in.peek(1).is_word("ties"))
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "FETCH ... WITH TIES is not supported",
                       "use ONLY, or filter on rank() OVER (ORDER BY ...) in a subquery");
  WEIR_CHECK(in.expect_words("only"));
  return count;
}

Result<void> parse_order_and_limit(TokenStream& in, ParseState& state, Select& query) {
  const auto begins = [&](std::string_view clause, bool is_taken) -> Result<void> {
    if (query.order_at.end == 0) query.order_at = in.peek().at;
    if (!is_taken) return {};
    return in.error_at(in.peek(), SqlState::kSyntaxError, fmt::format("multiple {} clauses not allowed", clause),
                       "wrap the inner query in SELECT * FROM (...)");
  };
  if (in.is_at("order")) {
    WEIR_CHECK(begins("ORDER BY", !query.order.empty()));
    in.take();
    WEIR_CHECK(parse_order_by(in, state, query.order));
  }
  while (in.is_at("limit") || in.is_at("fetch") || in.is_at("offset")) {
    const bool is_offset = in.is_at("offset");
    WEIR_CHECK(begins(is_offset ? "OFFSET" : "LIMIT", (is_offset ? query.offset : query.limit) != nullptr));
    if (in.take_words("limit")) {
      if (in.take_words("all")) continue;
      WEIR_TRY(query.limit, parse_expression(in, state));
    } else if (in.take_words("offset")) {
      WEIR_TRY(query.offset, parse_expression(in, state));
      if (!in.take_words("rows")) in.take_words("row");
    } else {
      WEIR_TRY(query.limit, parse_fetch_first(in, state));
    }
  }
  return {};
}

}  // namespace

bool is_at_query(const TokenStream& in) { return in.is_at("select") || in.is_at("with") || in.is_at("values"); }

// A query in parentheses.
Result<std::unique_ptr<Select>> parse_subquery(TokenStream& in, ParseState& state) {
  if (state.depth >= kDepthMax) {
    return in.error_at(in.peek(), SqlState::kStatementTooComplex,
                       fmt::format("queries are nested more than {} levels deep", kDepthMax), "move the inner query to a view");
  }
  in.take();
  ++state.depth;
  const bool allowed_now = std::exchange(state.allows_now, false);
  WEIR_TRY(Select inner, parse_query(in, state));
  state.allows_now = allowed_now;
  --state.depth;
  WEIR_CHECK(in.expect_symbol(")"));
  return std::make_unique<Select>(std::move(inner));
}

Result<Select> parse_query(TokenStream& in, ParseState& state) {
  const Span begin = in.peek().at;
  std::vector<NamedQuery> names;
  if (in.take_words("with")) WEIR_CHECK(parse_with_clause(in, state, names));
  WEIR_TRY(Select query, parse_set_operation(in, state, SetOperation::kUnion));
  // (SELECT ... LIMIT 5) ORDER BY a is one query, as in PostgreSQL.
  WEIR_CHECK(parse_order_and_limit(in, state, query));
  state.with_names.resize(state.with_names.size() - names.size());
  if (!names.empty() && !query.with.empty())
    return in.text().error_at(begin, SqlState::kSyntaxError, "multiple WITH clauses not allowed",
                              "combine them into one WITH clause");
  if (!names.empty()) query.with = std::move(names);
  query.at = in.since(begin);
  return query;
}

Result<void> parse_order_by(TokenStream& in, ParseState& state, std::vector<OrderItem>& order) {
  WEIR_CHECK(in.expect_words("by"));
  do {
    OrderItem item;
    WEIR_TRY(item.value, parse_expression(in, state));
    // No planner rule covers USING, so nothing that is stored may have it.
    if (!state.is_stored_query && state.variables == nullptr && in.take_words("using")) {
      item.is_descending = in.take_symbol(">");
      if (!item.is_descending && !in.take_symbol("<")) return in.unexpected("< or >");
    } else {
      item.is_descending = in.take_words("desc");
      if (!item.is_descending) in.take_words("asc");
    }
    if (in.take_words("nulls")) {
      item.has_nulls_first = in.is_at("first");
      if (!in.take_words("first") && !in.take_words("last")) return in.unexpected("FIRST or LAST");
    }
    order.push_back(std::move(item));
  } while (in.take_symbol(","));
  state.expected_next = "\",\", LIMIT, OFFSET or end of statement";
  return {};
}

Result<SelectItem> parse_select_item(TokenStream& in, ParseState& state) {
  SelectItem item;
  if (in.is_at_symbol("*")) {
    item.value = make_expr(Expr::Kind::kStar, in.take().at);
    return item;
  }
  WEIR_TRY(item.value, parse_expression(in, state));
  if (in.take_words("as")) {
    if (in.peek().kind != TokenKind::kName && in.peek().kind != TokenKind::kQuotedName) return in.unexpected("a name");
    item.name = identifier_of(in.take());
    return item;
  }
  const Token& next = in.peek();
  if (next.kind == TokenKind::kQuotedName ||
      (next.kind == TokenKind::kName && !columnar::requires_as_keyword(next.text) && !columnar::begins_clause(next.text))) {
    if (next.kind == TokenKind::kName) in.mark_bare_alias();
    item.name = identifier_of(in.take());
  }
  return item;
}

}  // namespace weir::sql
