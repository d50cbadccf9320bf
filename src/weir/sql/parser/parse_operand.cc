// What stands between operators: literals, columns, calls, CASE, and what is in parentheses.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/sql/parser/keywords.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/unsupported_syntax.h"

namespace weir::sql {

namespace {

bool is_unit(const Token& token) {
  constexpr std::string_view kUnits[] = {"year", "month", "day", "hour", "minute", "second"};
  for (const std::string_view unit : kUnits) {
    if (token.is_word(unit)) return true;
  }
  return false;
}

}  // namespace

Result<ExprPtr> Parser::operand() {
  const Token& first = peek();
  ExprPtr expr;
  if (first.is_word("not")) {
    expr = make(Expr::Kind::kNot, take().at);
    WEIR_TRY(ExprPtr inner, expression(kNotLevel));
    expr->operands.push_back(std::move(inner));
    return finish(std::move(expr));
  }
  if (first.kind == TokenKind::kSymbol && std::string_view("+-~!@#^&|`?/%<>=").contains(first.text[0]) && first.text != "=>") {
    if (first.text != "+" && first.text != "-" && first.text != "~" && first.text != "@") return unexpected("a value");
    expr = make(Expr::Kind::kPrefix, first.at);
    expr->words.push_back(identifier_of(take()));
    WEIR_TRY(ExprPtr inner, expression(expr->words[0].text == "+" || expr->words[0].text == "-" ? kSignLevel : kSumLevel));
    expr->operands.push_back(std::move(inner));
    return finish(std::move(expr));
  }
  const bool is_in_parentheses = first.is_symbol("(");
  WEIR_TRY(expr, primary());
  if (is_in_parentheses && is_at_symbol(".")) {
    take();
    ExprPtr field = make(Expr::Kind::kField, expr->at);
    WEIR_TRY(Identifier word, name("a field"));
    field->words.push_back(std::move(word));
    field->operands.push_back(std::move(expr));
    WEIR_TRY(expr, finish(std::move(field)));
  }
  return suffixes(std::move(expr));
}

// Over ::type, [number] and COLLATE, as often as they stand there.
Result<ExprPtr> Parser::suffixes(ExprPtr expr) {
  for (;;) {
    if (is_at_symbol("::")) {
      ExprPtr cast = make(Expr::Kind::kCast, expr->at);
      cast->words.push_back(identifier_of(take()));
      WEIR_TRY(cast->type, type_name());
      cast->operands.push_back(std::move(expr));
      WEIR_TRY(expr, finish(std::move(cast)));
    } else if (is_at_symbol("[")) {
      ExprPtr element = make(Expr::Kind::kCall, expr->at);
      element->words.push_back({"[]", take().at});
      element->operands.push_back(std::move(expr));
      WEIR_TRY(ExprPtr index, expression());
      element->operands.push_back(std::move(index));
      if (take_symbol(":")) {
        WEIR_TRY(ExprPtr last, expression());
        element->operands.push_back(std::move(last));
      }
      if (!take_symbol("]")) return unexpected("]");
      WEIR_TRY(expr, finish(std::move(element)));
    } else if (is_at("collate")) {
      WEIR_CHECK(collation());
    } else {
      return expr;
    }
  }
}

// Those by which text sorts as it does here anyway.
Result<void> Parser::collation() {
  const Token& first = take();
  if (take_words("pg_catalog")) WEIR_CHECK(expect_symbol("."));
  const Token& collation = take();
  constexpr std::string_view kSame[] = {"default", "c", "C", "posix", "POSIX", "ucs_basic", "C.UTF-8", "c.utf8"};
  if (std::ranges::find(kSame, collation.text) != std::end(kSame)) return {};
  return error_at(first, SqlState::kUndefinedObject, "there is no COLLATE but \"C\"", "text sorts by its bytes");
}

// EXISTS, ARRAY and what stands in parentheses: at the first word of the query.
Result<ExprPtr> Parser::subquery_expr(Expr::Kind kind, Span begin) {
  ExprPtr expr = make(kind, begin);
  const uint32_t outer = std::exchange(depth_of_exists_, kind == Expr::Kind::kExists ? depth_ + 1 : 0);
  Result<Select> parsed = nested_query();
  depth_of_exists_ = outer;
  WEIR_TRY(Select inner, std::move(parsed));
  expr->query = std::make_shared<Select>(std::move(inner));
  return finish(std::move(expr));
}

// ARRAY[a, b], ARRAY(SELECT ...).
Result<ExprPtr> Parser::array() {
  const Token& word = take();
  if (is_at_symbol("(")) return subquery_expr(Expr::Kind::kArrayQuery, word.at);
  ExprPtr expr = make(Expr::Kind::kCall, word.at);
  expr->words.push_back(identifier_of(word));
  if (!take_symbol("[")) return unexpected("[ or (SELECT ...)");
  if (take_symbol("]")) return finish(std::move(expr));
  do {
    WEIR_TRY(ExprPtr element, expression());
    expr->operands.push_back(std::move(element));
  } while (take_symbol(","));
  if (!take_symbol("]")) return unexpected("\",\" or ]");
  return finish(std::move(expr));
}

bool Parser::is_at_clock() const {
  constexpr std::string_view kWords[] = {"current_timestamp", "current_date", "localtimestamp"};
  constexpr std::string_view kCalls[] = {"now", "transaction_timestamp", "statement_timestamp", "clock_timestamp"};
  const auto is_here = [&](std::string_view word) { return is_at(word); };
  return !needs_from_ && (std::ranges::any_of(kWords, is_here) ||
                          (std::ranges::any_of(kCalls, is_here) && peek(1).is_symbol("(") && peek(2).is_symbol(")")));
}

Result<ExprPtr> Parser::clock() {
  ExprPtr expr = make(Expr::Kind::kCall, peek().at);
  expr->words.push_back(identifier_of(take()));
  if (take_symbol("(")) {
    if (peek().kind == TokenKind::kNumber) take();  // digits of the seconds: all are shown
    WEIR_CHECK(expect_symbol(")"));
  }
  return finish(std::move(expr));
}

Result<ExprPtr> Parser::primary() {
  const Token& here = peek();
  if (is_at_clock()) return clock();
  if (const UnsupportedSyntax* known = unsupported_expression(rest()))
    return error_at(here, known->state, known->summary, known->hint);
  if (here.kind == TokenKind::kParameter) {
    if (text_.parameters() == nullptr)
      return error_at(here, SqlState::kUndefinedParameter, "there are no parameters", "write the value");
    ExprPtr expr = make(Expr::Kind::kParameter, here.at);
    expr->words.push_back({std::string(text_.at(here.at).substr(1)), here.at});
    take();
    return finish(std::move(expr));
  }
  if (here.is_word("exists") && peek(1).is_symbol("(")) {
    take();
    return subquery_expr(Expr::Kind::kExists, here.at);
  }
  if (here.is_word("array")) return array();
  if (here.is_symbol("(")) {
    const bool is_query = peek(1).is_word("select") || peek(1).is_word("with") || peek(1).is_word("values");
    return is_query ? subquery_expr(Expr::Kind::kQuery, here.at) : parenthesised();
  }
  if (here.kind == TokenKind::kNumber || here.kind == TokenKind::kString || here.is_word("null") || here.is_word("true") ||
      here.is_word("false")) {
    return literal();
  }
  if (here.is_word("case")) return case_expr();
  constexpr std::string_view kSelf[] = {"current_user", "session_user",    "user",
                                        "current_role", "current_catalog", "current_schema"};
  const bool is_self = std::ranges::any_of(kSelf, [&](std::string_view word) { return here.is_word(word); });
  if (is_self && !peek(1).is_symbol("(")) {  // functions without parentheses
    ExprPtr expr = make(Expr::Kind::kCall, here.at);
    expr->words.push_back(identifier_of(take()));
    return finish(std::move(expr));
  }
  if (here.is_word("cast")) return cast_call();
  if (is_at_typed_literal()) return typed_literal();
  if (here.kind == TokenKind::kName || here.kind == TokenKind::kQuotedName) {
    const KeywordCategory kind = here.kind == TokenKind::kName ? keyword_category(here.text) : KeywordCategory::kUnreserved;
    if (peek(1).is_symbol("(") && kind != KeywordCategory::kReserved) return call();
    if (kind == KeywordCategory::kUnreserved || kind == KeywordCategory::kColumnName) return column();
  }
  if (place_ > 0 && tokens_[place_ - 1].is_symbol(",") && here.kind != TokenKind::kError) {
    return error_at(
        tokens_[place_ - 1], SqlState::kSyntaxError,
        fmt::format("nothing stands between this comma and {}", here.kind == TokenKind::kEnd ? "the end" : text_.at(here.at)),
        "leave the comma out");
  }
  return unexpected("a value or a column");
}

Result<ExprPtr> Parser::parenthesised() {
  const Span begin = take().at;
  Result<ExprPtr> inner = expression();
  if (!inner) return inner;
  if (!is_at_symbol(",")) {
    WEIR_CHECK(expect_symbol(")"));
    return inner;
  }
  ExprPtr row = make(Expr::Kind::kRow, begin);
  row->operands.push_back(std::move(*inner));
  while (take_symbol(",")) {
    WEIR_TRY(ExprPtr next, expression());
    row->operands.push_back(std::move(next));
  }
  WEIR_CHECK(expect_list_end());
  return finish(std::move(row));
}

Result<ExprPtr> Parser::literal() {
  const Token& token = take();
  const bool is_boolean = token.kind == TokenKind::kName && token.text != "null";
  ExprPtr expr = make(token.kind == TokenKind::kNumber   ? Expr::Kind::kNumber
                      : token.kind == TokenKind::kString ? Expr::Kind::kString
                      : is_boolean                       ? Expr::Kind::kBoolean
                                                         : Expr::Kind::kNull,
                      token.at);
  expr->words.push_back(identifier_of(token));
  return expr;
}

Result<ExprPtr> Parser::case_expr() {
  ExprPtr expr = make(Expr::Kind::kCase, take().at);
  if (!is_at("when")) {
    expr->has_first = true;
    WEIR_TRY(ExprPtr value, expression());
    expr->operands.push_back(std::move(value));
  }
  WEIR_CHECK(expect_words("when"));
  do {
    WEIR_TRY(ExprPtr condition, expression());
    expr->operands.push_back(std::move(condition));
    WEIR_CHECK(expect_words("then"));
    WEIR_TRY(ExprPtr result, expression());
    expr->operands.push_back(std::move(result));
  } while (take_words("when"));
  if (take_words("else")) {
    expr->has_last = true;
    WEIR_TRY(ExprPtr otherwise, expression());
    expr->operands.push_back(std::move(otherwise));
  }
  if (!take_words("end")) return unexpected(expr->has_last ? "END" : "WHEN, ELSE or END");
  return finish(std::move(expr));
}

Result<ExprPtr> Parser::column() {
  ExprPtr expr = make(Expr::Kind::kName, peek().at);
  expr->words.push_back(identifier_of(take()));
  while (take_symbol(".")) {
    if (take_symbol("*")) {
      expr->kind = Expr::Kind::kStar;
      break;
    }
    if (peek().kind != TokenKind::kName && peek().kind != TokenKind::kQuotedName) return unexpected("a column or *");
    expr->words.push_back(identifier_of(take()));
  }
  if (is_at_symbol("(")) {
    // As drivers write it.
    const std::string& schema = expr->words[0].text;
    const bool is_ours = expr->words.size() == 2 && (schema == "pg_catalog" || schema == "information_schema");
    if (!is_ours)
      return error_at(peek(), SqlState::kInvalidSchemaName, "functions have no schema", "write the name of the function alone");
    --place_;
    return call();
  }
  return finish(std::move(expr));
}

Result<ExprPtr> Parser::call() {
  const Token& name = peek();
  if (name.is_word("extract") || name.is_word("substring") || name.is_word("position") || name.is_word("trim") ||
      name.is_word("overlay"))
    return special_call();
  ExprPtr expr = make(Expr::Kind::kCall, name.at);
  expr->words.push_back(identifier_of(take()));
  take();
  if (take_symbol("*")) {
    expr->has_first = true;
  } else if (!is_at_symbol(")")) {
    expr->is_distinct = take_words("distinct");
    if (!expr->is_distinct) take_words("all");
    do {
      WEIR_TRY(ExprPtr argument, expression());
      expr->operands.push_back(std::move(argument));
    } while (take_symbol(","));
    if (take_words("order")) WEIR_CHECK(order_by(expr->order));
  }
  WEIR_CHECK(expect_list_end());
  WEIR_CHECK(after_call(*expr));
  return finish(std::move(expr));
}

// What an aggregate or a window function has behind its parentheses.
Result<void> Parser::after_call(Expr& expr) {
  if (take_words("within")) {
    WEIR_CHECK(expect_words("group"));
    WEIR_CHECK(expect_symbol("("));
    WEIR_CHECK(expect_words("order"));
    WEIR_CHECK(order_by(expr.order));
    WEIR_CHECK(expect_symbol(")"));
  }
  if (take_words("filter")) {
    WEIR_CHECK(expect_symbol("("));
    WEIR_CHECK(expect_words("where"));
    WEIR_TRY(expr.filter, expression());
    WEIR_CHECK(expect_symbol(")"));
  }
  if (take_words("over")) {
    if (is_at_symbol("(")) {
      WEIR_TRY(expr.over, window_spec());
    } else {
      WEIR_TRY(Identifier window, name("(PARTITION BY ... ORDER BY ...) or the name of a window"));
      named_windows_.emplace_back(&expr, std::move(window));
    }
  }
  return {};
}

// Functions with words between their arguments: has_last says that they were used.
Result<ExprPtr> Parser::special_call() {
  ExprPtr expr = make(Expr::Kind::kCall, peek().at);
  expr->words.push_back(identifier_of(take()));
  const std::string function = expr->words[0].text;
  take();
  if (function == "extract") {
    const Token& field = take();
    if (field.kind != TokenKind::kName && field.kind != TokenKind::kString) {
      --place_;
      return unexpected("what to take: year, month, day, hour, epoch");
    }
    ExprPtr name = make(Expr::Kind::kString, field.at);
    name->words.push_back(identifier_of(field));
    expr->operands.push_back(std::move(name));
    WEIR_CHECK(expect_words("from"));
    expr->has_last = true;
  } else if (function == "trim" && (is_at("both") || is_at("leading") || is_at("trailing"))) {
    expr->words.push_back(identifier_of(take()));
    expr->has_last = true;
    if (is_at("from")) take();
  }
  WEIR_TRY(ExprPtr first, expression(function == "position" ? kOperatorLevel : kAnyLevel));
  expr->operands.push_back(std::move(first));
  if (function == "position") {
    WEIR_CHECK(expect_words("in"));
    expr->has_last = true;
    WEIR_TRY(ExprPtr second, expression(kOperatorLevel));
    expr->operands.push_back(std::move(second));
  } else if (function == "overlay" && take_words("placing")) {
    expr->has_last = true;
    WEIR_TRY(ExprPtr part, expression());
    expr->operands.push_back(std::move(part));
    WEIR_CHECK(expect_words("from"));
    do {
      WEIR_TRY(ExprPtr number, expression());
      expr->operands.push_back(std::move(number));
    } while (expr->operands.size() < 4 && take_words("for"));
  } else if (function == "substring" && take_words("for")) {  // from the first character on
    expr->has_last = true;
    expr->operands.push_back(make(Expr::Kind::kNumber, expr->at));
    expr->operands.back()->words.push_back({"1", expr->at});
    WEIR_TRY(ExprPtr count, expression());
    expr->operands.push_back(std::move(count));
  } else if (function != "extract" && take_words("from")) {
    expr->has_last = true;
    WEIR_TRY(ExprPtr second, expression());
    expr->operands.push_back(std::move(second));
    if (function == "substring" && take_words("for")) {
      WEIR_TRY(ExprPtr third, expression());
      expr->operands.push_back(std::move(third));
    }
  } else {
    while (!expr->has_last && take_symbol(",")) {
      WEIR_TRY(ExprPtr next, expression());
      expr->operands.push_back(std::move(next));
    }
  }
  WEIR_CHECK(expect_symbol(")"));
  return finish(std::move(expr));
}

Result<ExprPtr> Parser::cast_call() {
  ExprPtr expr = make(Expr::Kind::kCast, peek().at);
  expr->words.push_back(identifier_of(take()));
  WEIR_CHECK(expect_symbol("("));
  WEIR_TRY(ExprPtr value, expression());
  expr->operands.push_back(std::move(value));
  WEIR_CHECK(expect_words("as"));
  WEIR_TRY(expr->type, type_name());
  WEIR_CHECK(expect_symbol(")"));
  return finish(std::move(expr));
}

bool Parser::is_at_typed_literal() const {
  const Token& first = peek();
  if (first.kind != TokenKind::kName || keyword_category(first.text) == KeywordCategory::kReserved) return false;
  const Token& next = peek(1);
  return next.kind == TokenKind::kString || (first.text == "timestamp" && (next.is_word("with") || next.is_word("without"))) ||
         (first.text == "double" && next.is_word("precision"));
}

// INTERVAL '5 minutes', INTERVAL '5' MINUTE, DATE '2026-01-01'.
Result<ExprPtr> Parser::typed_literal() {
  ExprPtr expr = make(Expr::Kind::kCast, peek().at);
  expr->words.push_back(identifier_of(peek()));
  WEIR_TRY(expr->type, type_name());
  if (peek().kind != TokenKind::kString) return unexpected("the value in single quotes");
  WEIR_TRY(ExprPtr value, literal());
  expr->operands.push_back(std::move(value));
  if (expr->type.name == "interval" && is_unit(peek())) expr->type.parameters.push_back(take().text);
  return finish(std::move(expr));
}

Result<TypeName> Parser::type_name() {
  TypeName type;
  if (is_at("pg_catalog") && peek(1).is_symbol(".")) place_ += 2;
  const Token& first = peek();
  if (first.kind != TokenKind::kName && first.kind != TokenKind::kQuotedName) return unexpected("a type");
  if (first.kind == TokenKind::kName && keyword_category(first.text) == KeywordCategory::kReserved) return unexpected("a type");
  type.name = take().text;
  if (type.name == "double" && take_words("precision")) type.name = "double precision";
  if ((type.name == "character" || type.name == "char") && take_words("varying")) type.name = "character varying";
  if (take_symbol("(")) {
    do {
      if (peek().kind != TokenKind::kNumber) return unexpected("a number");
      type.parameters.push_back(take().text);
    } while (take_symbol(","));
    WEIR_CHECK(expect_list_end());
  }
  if (type.name == "timestamp" || type.name == "time") {
    if (take_words("with time zone"))
      type.name += " with time zone";
    else if (take_words("without time zone"))
      type.name += " without time zone";
  }
  while (take_symbol("[")) {
    if (type.is_array)
      return error_at(peek(), SqlState::kFeatureNotSupported, "arrays have one dimension", "take jsonb for lists of lists");
    if (peek().kind == TokenKind::kNumber) take();  // the length is not checked, in PostgreSQL neither
    if (!take_symbol("]")) return unexpected("]");
    type.is_array = true;
  }
  type.is_array = take_words("array") || type.is_array;
  type.at = since(first.at);
  return type;
}

}  // namespace weir::sql
