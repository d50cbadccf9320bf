// Queries: WITH, SELECT, VALUES, UNION and its like, ORDER BY, LIMIT.
#include <fmt/format.h>

#include "weir/sql/parser/keywords.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/unsupported_syntax.h"

namespace weir::sql {

bool Parser::is_at_query() const { return is_at("select") || is_at("with") || is_at("values"); }

// In parentheses.
Result<Select> Parser::nested_query() {
  if (depth_ >= kDepthMax) {
    return error_at(peek(), SqlState::kStatementTooComplex, fmt::format("queries are nested more than {} deep", kDepthMax),
                    "make a view of the inner one");
  }
  take();
  ++depth_;
  Result<Select> inner = query();
  --depth_;
  if (inner) WEIR_CHECK(expect_symbol(")"));
  return inner;
}

Result<void> Parser::with(std::vector<NamedQuery>& with) {
  if (is_at("recursive"))
    return error_at(peek(), SqlState::kFeatureNotSupported, "WITH RECURSIVE is not there", "a view cannot read itself");
  do {
    NamedQuery one;
    WEIR_TRY(one.name, name("a name for the query"));
    WEIR_TRY(one.column_names, column_names());
    WEIR_CHECK(expect_words("as"));
    if (!take_words("materialized")) take_words("not materialized");
    if (!is_at_symbol("(")) return unexpected("(SELECT ...)");
    WEIR_TRY(Select inner, nested_query());
    one.query = std::make_unique<Select>(std::move(inner));
    with.push_back(std::move(one));
  } while (take_symbol(","));
  return {};
}

Result<Select> Parser::query() {
  const Span begin = peek().at;
  std::vector<NamedQuery> names;
  if (take_words("with")) WEIR_CHECK(with(names));
  WEIR_TRY(Select query, set_operation(SetOperation::kUnion));
  // (SELECT ... LIMIT 5) ORDER BY a is one query, as in PostgreSQL.
  WEIR_CHECK(order_and_limit(query));
  if (!names.empty() && !query.with.empty())
    return text_.error_at(begin, SqlState::kSyntaxError, "multiple WITH clauses not allowed", "name all queries in one");
  if (!names.empty()) query.with = std::move(names);
  query.at = since(begin);
  return query;
}

// INTERSECT binds more tightly than UNION and EXCEPT, which are read from the left.
Result<Select> Parser::set_operation(SetOperation strongest) {
  constexpr size_t kPartsMax = 1000;
  const bool is_product = strongest == SetOperation::kIntersect;
  const auto part = [&]() -> Result<Select> {
    if (!is_product) return set_operation(SetOperation::kIntersect);
    if (is_at_symbol("(")) return nested_query();
    return is_at("values") ? values() : select();
  };
  const Span begin = peek().at;
  WEIR_TRY(Select first, part());
  const auto operation = [&]() -> std::optional<SetOperation> {
    if (is_at("intersect")) return is_product ? std::optional(SetOperation::kIntersect) : std::nullopt;
    if (is_product) return std::nullopt;
    return is_at("union")    ? std::optional(SetOperation::kUnion)
           : is_at("except") ? std::optional(SetOperation::kExcept)
                             : std::nullopt;
  };
  if (!operation()) return first;
  Select all;
  all.parts.emplace_back();
  all.parts.back().query = std::make_unique<Select>(std::move(first));
  while (const std::optional<SetOperation> next = operation()) {
    if (all.parts.size() == kPartsMax)
      return error_at(peek(), SqlState::kStatementTooComplex, fmt::format("more than {} queries are put together", kPartsMax));
    SetPart more;
    more.operation = *next;
    more.at = take().at;
    more.is_all = take_words("all");
    if (!more.is_all) take_words("distinct");
    WEIR_TRY(Select query, part());
    more.query = std::make_unique<Select>(std::move(query));
    all.parts.push_back(std::move(more));
  }
  all.at = since(begin);
  return all;
}

Result<Select> Parser::values() {
  constexpr size_t kRowsMax = 100'000;
  Select query;
  const Span begin = take().at;
  do {
    WEIR_CHECK(expect_symbol("("));
    std::vector<ExprPtr> row;
    do {
      WEIR_TRY(ExprPtr value, expression());
      row.push_back(std::move(value));
    } while (take_symbol(","));
    WEIR_CHECK(expect_list_end());
    if (!query.rows.empty() && row.size() != query.rows.front().size()) {
      return text_.error_at(row.back()->at, SqlState::kSyntaxError, "the rows of VALUES have different lengths",
                            fmt::format("the first one has {} values", query.rows.front().size()));
    }
    if (query.rows.size() == kRowsMax)
      return error_at(peek(), SqlState::kProgramLimitExceeded, fmt::format("VALUES has more than {} rows", kRowsMax),
                      "send them in parts");
    query.rows.push_back(std::move(row));
  } while (take_symbol(","));
  query.at = since(begin);
  return query;
}

Result<Select> Parser::select() {
  Select query;
  const Span begin = peek().at;
  const size_t windows = named_windows_.size();
  WEIR_CHECK(expect_words("select"));
  query.is_distinct = take_words("distinct");
  if (query.is_distinct && take_words("on")) {
    query.is_distinct = false;
    WEIR_CHECK(expect_symbol("("));
    do {
      WEIR_TRY(ExprPtr by, expression());
      query.distinct_on.push_back(std::move(by));
    } while (take_symbol(","));
    WEIR_CHECK(expect_list_end());
  } else if (!query.is_distinct) {
    take_words("all");
  }
  if (is_at("from") && depth_ > 0 && depth_ == depth_of_exists_) {  // EXISTS (SELECT FROM a): any column will do
    SelectItem any{.value = make(Expr::Kind::kNumber, peek().at)};
    any.value->words.push_back({.text = "1", .at = peek().at});
    query.items.push_back(std::move(any));
  } else {
    do {
      WEIR_TRY(SelectItem item, select_item());
      query.items.push_back(std::move(item));
    } while (take_symbol(","));
  }
  if (take_words("from")) {
    WEIR_TRY(query.from, relations());
    may_follow_ = "WHERE, GROUP BY or the end";
  } else if (needs_from_ && depth_ == 0) {
    return unexpected("\",\" or FROM");
  } else {
    may_follow_ = "\",\", FROM or the end";
  }
  if (take_words("where")) {
    WEIR_TRY(query.where, expression());
    may_follow_ = "AND, OR, GROUP BY or the end";
  }
  if (take_words("group")) {
    WEIR_CHECK(expect_words("by"));
    do {
      if (const UnsupportedSyntax* known = unsupported_expression(rest()))
        return error_at(peek(), known->state, known->summary, known->hint);
      WEIR_TRY(ExprPtr key, expression());
      if (key->kind != Expr::Kind::kRow)
        query.group_by.push_back(std::move(key));
      else  // GROUP BY (a, b)
        std::ranges::move(key->operands, std::back_inserter(query.group_by));
    } while (take_symbol(","));
    may_follow_ = "\",\", HAVING or the end";
  }
  if (take_words("having")) {
    WEIR_TRY(query.having, expression());
    may_follow_ = "AND, OR or the end";
  }
  WEIR_CHECK(named_windows(windows));
  query.at = since(begin);
  return query;
}

Result<void> Parser::order_by(std::vector<OrderItem>& order) {
  WEIR_CHECK(expect_words("by"));
  do {
    OrderItem item;
    WEIR_TRY(item.value, expression());
    item.is_descending = take_words("desc");
    if (!item.is_descending) take_words("asc");
    if (take_words("nulls")) {
      item.has_nulls_first = is_at("first");
      if (!take_words("first") && !take_words("last")) return unexpected("FIRST or LAST");
    }
    order.push_back(std::move(item));
  } while (take_symbol(","));
  may_follow_ = "\",\", LIMIT, OFFSET or the end";
  return {};
}

Result<void> Parser::order_and_limit(Select& query) {
  const auto begins = [&](std::string_view clause, bool is_taken) -> Result<void> {
    if (query.order_at.end == 0) query.order_at = peek().at;
    if (!is_taken) return {};
    return error_at(peek(), SqlState::kSyntaxError, fmt::format("multiple {} clauses not allowed", clause),
                    "write SELECT * FROM (...) around the inner one");
  };
  if (is_at("order")) {
    WEIR_CHECK(begins("ORDER BY", !query.order.empty()));
    take();
    WEIR_CHECK(order_by(query.order));
  }
  while (is_at("limit") || is_at("fetch") || is_at("offset")) {
    const bool is_offset = is_at("offset");
    WEIR_CHECK(begins(is_offset ? "OFFSET" : "LIMIT", (is_offset ? query.offset : query.limit) != nullptr));
    if (take_words("limit")) {
      if (take_words("all")) continue;
      WEIR_TRY(query.limit, expression());
    } else if (take_words("offset")) {
      WEIR_TRY(query.offset, expression());
      if (!take_words("rows")) take_words("row");
    } else {
      WEIR_TRY(query.limit, fetched_rows());
    }
  }
  return {};
}

// FETCH FIRST 5 ROWS ONLY
Result<ExprPtr> Parser::fetched_rows() {
  take();
  if (!take_words("first")) WEIR_CHECK(expect_words("next"));
  ExprPtr count = make(Expr::Kind::kNumber, peek().at);
  count->words.push_back({"1", peek().at});
  if (!is_at("row") && !is_at("rows")) {
    WEIR_TRY(count, expression(kOperatorLevel));
  }
  if (!take_words("rows")) WEIR_CHECK(expect_words("row"));
  WEIR_CHECK(expect_words("only"));
  return count;
}

Result<SelectItem> Parser::select_item() {
  SelectItem item;
  if (is_at_symbol("*")) {
    item.value = make(Expr::Kind::kStar, take().at);
    return item;
  }
  WEIR_TRY(item.value, expression());
  if (take_words("as")) {
    if (peek().kind != TokenKind::kName && peek().kind != TokenKind::kQuotedName) return unexpected("a name");
    item.name = identifier_of(take());
    return item;
  }
  const Token& next = peek();
  if (next.kind == TokenKind::kQuotedName ||
      (next.kind == TokenKind::kName && !needs_as(next.text) && !begins_clause(next.text))) {
    if (next.kind == TokenKind::kName) bare_alias_ = place_;
    item.name = identifier_of(take());
  }
  return item;
}

}  // namespace weir::sql
