// Parses operands: literals, column references, calls, CASE and parenthesized expressions.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/columnar/keywords.h"
#include "weir/sql/parser/grammar.h"
#include "weir/sql/parser/unsupported_syntax.h"
#include "weir/sql/schema_names.h"

namespace weir::sql {

namespace {

// Accepts only the collations that sort by bytes, as Weir always does.
Result<void> parse_collation(TokenStream& in) {
  const Token& first = in.take();
  if (in.take_words("pg_catalog")) WEIR_CHECK(in.expect_symbol("."));
  const Token& collation = in.take();
  constexpr std::string_view kSame[] = {"default", "c", "C", "posix", "POSIX", "ucs_basic", "C.UTF-8", "c.utf8"};
  if (std::ranges::find(kSame, collation.text) != std::end(kSame)) return {};
  return in.error_at(first, SqlState::kUndefinedObject, "only collation \"C\" is supported", "strings are sorted by their bytes");
}

// EXISTS (...), ARRAY(...) or a scalar subquery. The next token is the opening parenthesis.
Result<ExprPtr> parse_subquery_expr(TokenStream& in, ParseState& state, Expr::Kind kind, Span begin) {
  ExprPtr expr = make_expr(kind, begin);
  const uint32_t outer = std::exchange(state.exists_depth, kind == Expr::Kind::kExists ? state.depth + 1 : 0);
  WEIR_TRY(expr->query, parse_subquery(in, state));
  state.exists_depth = outer;
  return finish_expr(in, std::move(expr));
}

// ARRAY[a, b], ARRAY(SELECT ...).
Result<ExprPtr> parse_array(TokenStream& in, ParseState& state) {
  const Token& word = in.take();
  if (in.is_at_symbol("(")) return parse_subquery_expr(in, state, Expr::Kind::kArrayQuery, word.at);
  ExprPtr expr = make_word_expr(Expr::Kind::kCall, identifier_of(word));
  if (!in.take_symbol("[")) return in.unexpected("[ or (SELECT ...)");
  if (in.take_symbol("]")) return finish_expr(in, std::move(expr));
  WEIR_CHECK(parse_expression_list(in, state, expr->operands));
  if (!in.take_symbol("]")) return in.unexpected("\",\" or \"]\"");
  return finish_expr(in, std::move(expr));
}

// now() and similar functions, which a stored query can use only in some clauses.
bool is_at_current_time(const TokenStream& in, const ParseState& state) {
  constexpr std::string_view kWords[] = {"current_timestamp", "current_date", "localtimestamp", "localtime"};
  constexpr std::string_view kCalls[] = {"now", "transaction_timestamp", "statement_timestamp", "clock_timestamp"};
  const auto is_here = [&](std::string_view word) { return in.is_at(word); };
  return (!state.is_stored_query || state.allows_now || state.clock_error != nullptr) &&
         (std::ranges::any_of(kWords, is_here) ||
          (std::ranges::any_of(kCalls, is_here) && in.peek(1).is_symbol("(") && in.peek(2).is_symbol(")")));
}

Result<ExprPtr> parse_current_time(TokenStream& in, const ParseState& state) {
  if (state.clock_error != nullptr && !*state.clock_error && !state.allows_now) {
    if (const UnsupportedSyntax* const known = unsupported_expression(in.rest()))
      *state.clock_error = in.error_at(in.peek(), known->state, known->summary, known->hint).error();
  }
  ExprPtr expr = make_word_expr(Expr::Kind::kCall, identifier_of(in.take()));
  if (in.take_symbol("(")) {
    if (in.peek().kind == TokenKind::kNumber) in.take();  // the precision is ignored
    WEIR_CHECK(in.expect_symbol(")"));
  }
  return finish_expr(in, std::move(expr));
}

Result<ExprPtr> parse_parenthesized(TokenStream& in, ParseState& state) {
  const Span begin = in.take().at;
  Result<ExprPtr> inner = parse_expression(in, state);
  if (!inner) return inner;
  if (!in.take_symbol(",")) {
    WEIR_CHECK(in.expect_symbol(")"));
    return inner;
  }
  ExprPtr row = make_expr(Expr::Kind::kRow, begin);
  row->operands.push_back(std::move(*inner));
  WEIR_CHECK(parse_expression_list(in, state, row->operands));
  WEIR_CHECK(in.expect_list_end());
  if (!in.is_at("overlaps") || row->operands.size() != 2) return finish_expr(in, std::move(row));
  row->kind = Expr::Kind::kCall;  // (a, b) OVERLAPS (c, d)
  row->has_last = true;
  row->words.push_back(identifier_of(in.take()));
  for (const std::string_view before : {"(", ","}) {
    WEIR_CHECK(in.expect_symbol(before));
    WEIR_CHECK(parse_operand_of(in, state, *row));
  }
  WEIR_CHECK(in.expect_symbol(")"));
  return finish_expr(in, std::move(row));
}

Result<ExprPtr> parse_literal(TokenStream& in) {
  const Token& token = in.take();
  const bool is_boolean = token.kind == TokenKind::kName && token.text != "null";
  const Expr::Kind kind = token.kind == TokenKind::kNumber   ? Expr::Kind::kNumber
                          : token.kind == TokenKind::kString ? Expr::Kind::kString
                          : is_boolean                       ? Expr::Kind::kBoolean
                                                             : Expr::Kind::kNull;
  return make_word_expr(kind, identifier_of(token));
}

Result<ExprPtr> parse_case(TokenStream& in, ParseState& state) {
  ExprPtr expr = make_expr(Expr::Kind::kCase, in.take().at);
  if (!in.is_at("when")) {
    expr->has_first = true;
    WEIR_CHECK(parse_operand_of(in, state, *expr));
  }
  WEIR_CHECK(in.expect_words("when"));
  do {
    WEIR_CHECK(parse_operand_of(in, state, *expr));
    WEIR_CHECK(in.expect_words("then"));
    WEIR_CHECK(parse_operand_of(in, state, *expr));
  } while (in.take_words("when"));
  if (in.take_words("else")) {
    expr->has_last = true;
    WEIR_CHECK(parse_operand_of(in, state, *expr));
  }
  if (!in.take_words("end")) return in.unexpected(expr->has_last ? "END" : "WHEN, ELSE or END");
  return finish_expr(in, std::move(expr));
}

// Functions with keywords between their arguments. `has_last` records that the keywords were used.
Result<ExprPtr> parse_special_call(TokenStream& in, ParseState& state) {
  ExprPtr expr = make_word_expr(Expr::Kind::kCall, identifier_of(in.take()));
  const std::string function = expr->words[0].text;
  in.take();
  if (function == "extract") {
    const Token& field = in.take();
    if (field.kind != TokenKind::kName && field.kind != TokenKind::kString) {
      in.put_back();
      return in.unexpected("a field such as year, month, day, hour or epoch");
    }
    expr->operands.push_back(make_word_expr(Expr::Kind::kString, identifier_of(field)));
    WEIR_CHECK(in.expect_words("from"));
    expr->has_last = true;
  } else if (function == "trim" && (in.is_at("both") || in.is_at("leading") || in.is_at("trailing"))) {
    expr->words.push_back(identifier_of(in.take()));
    expr->has_last = true;
    if (in.is_at("from")) in.take();
  }
  WEIR_CHECK(parse_operand_of(in, state, *expr, function == "position" ? kOperatorLevel : kAnyLevel));
  if (function == "position") {
    WEIR_CHECK(in.expect_words("in"));
    expr->has_last = true;
    WEIR_CHECK(parse_operand_of(in, state, *expr, kOperatorLevel));
  } else if (function == "overlay" && in.take_words("placing")) {
    expr->has_last = true;
    WEIR_CHECK(parse_operand_of(in, state, *expr));
    WEIR_CHECK(in.expect_words("from"));
    do {
      WEIR_CHECK(parse_operand_of(in, state, *expr));
    } while (expr->operands.size() < 4 && in.take_words("for"));
  } else if (function == "substring" && in.take_words("for")) {  // starts at the first character
    expr->has_last = true;
    expr->operands.push_back(make_word_expr(Expr::Kind::kNumber, {"1", expr->at}));
    WEIR_CHECK(parse_operand_of(in, state, *expr));
  } else if (function != "extract" && in.take_words("from")) {
    expr->has_last = true;
    WEIR_CHECK(parse_operand_of(in, state, *expr));
    if (function == "substring" && in.take_words("for")) WEIR_CHECK(parse_operand_of(in, state, *expr));
  } else if (!expr->has_last && in.take_symbol(",")) {
    WEIR_CHECK(parse_expression_list(in, state, expr->operands));
  }
  WEIR_CHECK(in.expect_symbol(")"));
  return finish_expr(in, std::move(expr));
}

// The WITHIN GROUP, FILTER and OVER clauses of a call.
Result<void> parse_call_suffix(TokenStream& in, ParseState& state, Expr& expr) {
  if (in.take_words("within")) {
    WEIR_CHECK(in.expect_words("group"));
    WEIR_CHECK(in.expect_symbol("("));
    WEIR_CHECK(in.expect_words("order"));
    WEIR_CHECK(parse_order_by(in, state, expr.order));
    WEIR_CHECK(in.expect_symbol(")"));
  }
  if (in.take_words("filter")) {
    WEIR_CHECK(in.expect_symbol("("));
    WEIR_CHECK(in.expect_words("where"));
    WEIR_TRY(expr.filter, parse_expression(in, state));
    WEIR_CHECK(in.expect_symbol(")"));
  }
  if (in.take_words("over")) {
    if (in.is_at_symbol("(")) {
      WEIR_TRY(expr.over, parse_window_spec(in, state));
    } else {
      WEIR_TRY(Identifier window, in.expect_name("(PARTITION BY ... ORDER BY ...) or a window name"));
      state.window_references.emplace_back(&expr, std::move(window));
    }
  }
  return {};
}

// value, VARIADIC array, name => value, or name := value.
Result<ExprPtr> parse_call_argument(TokenStream& in, ParseState& state) {
  const Token& first = in.peek();
  const bool is_name = first.kind == TokenKind::kName || first.kind == TokenKind::kQuotedName;
  ExprPtr expr = make_expr(Expr::Kind::kPrefix, first.at);
  if (in.is_at("variadic")) {
    expr->words = {identifier_of(in.take())};
  } else if (is_name && (in.peek(1).is_symbol("=>") || in.peek(1).is_symbol(":="))) {
    expr->words = {{"=>", first.at}, identifier_of(first)};
    in.skip(2);
  } else {
    return parse_expression(in, state);
  }
  WEIR_CHECK(parse_operand_of(in, state, *expr));
  return finish_expr(in, std::move(expr));
}

Result<ExprPtr> parse_call(TokenStream& in, ParseState& state) {
  const Token& name = in.peek();
  if (name.is_word("extract") || name.is_word("substring") || name.is_word("position") || name.is_word("trim") ||
      name.is_word("overlay"))
    return parse_special_call(in, state);
  ExprPtr expr = make_word_expr(Expr::Kind::kCall, identifier_of(in.take()));
  in.take();
  if (in.take_symbol("*")) {
    expr->has_first = true;
  } else if (!in.is_at_symbol(")")) {
    expr->is_distinct = in.take_words("distinct");
    if (!expr->is_distinct) in.take_words("all");
    do {
      WEIR_TRY(ExprPtr argument, parse_call_argument(in, state));
      expr->operands.push_back(std::move(argument));
    } while (in.take_symbol(","));
    if (in.take_words("order")) WEIR_CHECK(parse_order_by(in, state, expr->order));
  }
  WEIR_CHECK(in.expect_list_end());
  WEIR_CHECK(parse_call_suffix(in, state, *expr));
  return finish_expr(in, std::move(expr));
}

Result<ExprPtr> parse_column_reference(TokenStream& in, ParseState& state) {
  ExprPtr expr = make_word_expr(Expr::Kind::kName, identifier_of(in.take()));
  while (in.take_symbol(".")) {
    if (in.take_symbol("*")) {
      expr->kind = Expr::Kind::kStar;
      break;
    }
    if (in.peek().kind != TokenKind::kName && in.peek().kind != TokenKind::kQuotedName) return in.unexpected("a column or *");
    expr->words.push_back(identifier_of(in.take()));
  }
  if (!in.is_at_symbol("(") || expr->kind == Expr::Kind::kStar) return finish_expr(in, std::move(expr));
  std::vector<Identifier>& words = expr->words;
  if (words.size() == 3 && words[0].text == "weir") words.erase(words.begin());
  if (words.size() != 2)
    return in.error_at(in.peek(), SqlState::kInvalidSchemaName, "functions cannot be qualified with this schema",
                       "use the unqualified function name");
  in.put_back();
  WEIR_TRY(ExprPtr call, parse_call(in, state));
  // Drivers qualify built-in functions with their schema.
  if (words[0].text == "pg_catalog" || words[0].text == "information_schema" || words[0].text == kPublicSchema) return call;
  call->words[0] = qualified_by(words[0], std::move(call->words[0]));
  call->at.begin = expr->at.begin;
  return call;
}

Result<ExprPtr> parse_cast(TokenStream& in, ParseState& state) {
  ExprPtr expr = make_word_expr(Expr::Kind::kCast, identifier_of(in.take()));
  expr->has_first = expr->words[0].text == "try_cast";
  WEIR_CHECK(in.expect_symbol("("));
  WEIR_CHECK(parse_operand_of(in, state, *expr));
  WEIR_CHECK(in.expect_words("as"));
  WEIR_TRY(expr->type, parse_type_name(in));
  if (!expr->is_try_cast()) WEIR_CHECK(parse_interval_fields(in, expr->type));
  WEIR_CHECK(in.expect_symbol(")"));
  return finish_expr(in, std::move(expr));
}

bool is_at_typed_literal(const TokenStream& in) {
  const Token& first = in.peek();
  if (first.kind != TokenKind::kName || columnar::keyword_category(first.text) == columnar::KeywordCategory::kReserved)
    return false;
  const bool has_modifier = columnar::find_type_kind(first.text) && in.peek(1).is_symbol("(") &&
                            in.peek(2).kind == TokenKind::kNumber && in.peek(3).is_symbol(")");  // char(5) 'a'
  const size_t after = has_modifier ? 4 : 1;
  const Token& next = in.peek(after);
  const bool has_zone = next.is_word("with") || next.is_word("without");
  return next.kind == TokenKind::kString || (first.text == "timestamp" && has_zone) ||
         (first.text == "time" && has_zone && in.peek(after + 1).is_word("time")) ||
         (first.text == "double" && next.is_word("precision"));
}

// INTERVAL '5 minutes', INTERVAL '5' MINUTE, DATE '2026-01-01'.
Result<ExprPtr> parse_typed_literal(TokenStream& in) {
  ExprPtr expr = make_word_expr(Expr::Kind::kCast, identifier_of(in.peek()));
  WEIR_TRY(expr->type, parse_type_name(in));
  expr->has_last = !expr->type.parameters.empty();
  if (in.peek().kind != TokenKind::kString) return in.unexpected("the value in single quotes");
  WEIR_TRY(ExprPtr value, parse_literal(in));
  expr->operands.push_back(std::move(value));
  WEIR_CHECK(parse_interval_fields(in, expr->type));
  return finish_expr(in, std::move(expr));
}

}  // namespace

Result<ExprPtr> parse_operand(TokenStream& in, ParseState& state) {
  const Token& first = in.peek();
  ExprPtr expr;
  if (first.is_word("not")) {
    expr = make_expr(Expr::Kind::kNot, in.take().at);
    WEIR_CHECK(parse_operand_of(in, state, *expr, kNotLevel));
    return finish_expr(in, std::move(expr));
  }
  if (first.kind == TokenKind::kSymbol && std::string_view("+-~!@#^&|`?/%<>=").contains(first.text[0]) && first.text != "=>") {
    if (first.text != "+" && first.text != "-" && first.text != "~" && first.text != "@") return in.unexpected("a value");
    expr = make_word_expr(Expr::Kind::kPrefix, identifier_of(in.take()));
    WEIR_CHECK(
        parse_operand_of(in, state, *expr, expr->words[0].text == "+" || expr->words[0].text == "-" ? kSignLevel : kSumLevel));
    return finish_expr(in, std::move(expr));
  }
  const bool is_in_parentheses = first.is_symbol("(");
  WEIR_TRY(expr, parse_primary(in, state));
  while (is_in_parentheses && in.is_at_symbol(".")) {
    in.take();
    ExprPtr field = make_expr(Expr::Kind::kField, expr->at);
    WEIR_TRY(Identifier word, in.expect_name("a field"));
    field->words.push_back(std::move(word));
    field->operands.push_back(std::move(expr));
    WEIR_TRY(expr, finish_expr(in, std::move(field)));
  }
  return parse_suffixes(in, state, std::move(expr));
}

// Parses any number of ::type, [index] and COLLATE suffixes.
Result<ExprPtr> parse_suffixes(TokenStream& in, ParseState& state, ExprPtr expr) {
  for (;;) {
    if (in.is_at_symbol("::")) {
      ExprPtr cast = make_expr(Expr::Kind::kCast, expr->at);
      cast->words.push_back(identifier_of(in.take()));
      WEIR_TRY(cast->type, parse_type_name(in));
      const size_t parameters = cast->type.parameters.size();
      WEIR_CHECK(parse_interval_fields(in, cast->type));
      cast->has_last = cast->type.parameters.size() > parameters;
      cast->operands.push_back(std::move(expr));
      WEIR_TRY(expr, finish_expr(in, std::move(cast)));
    } else if (in.is_at_symbol("[")) {
      ExprPtr element = make_expr(Expr::Kind::kCall, expr->at);
      element->words.push_back({"[]", in.take().at});
      element->operands.push_back(std::move(expr));
      WEIR_CHECK(parse_operand_of(in, state, *element));
      if (in.take_symbol(":")) WEIR_CHECK(parse_operand_of(in, state, *element));
      if (!in.take_symbol("]")) return in.unexpected("\"]\"");
      WEIR_TRY(expr, finish_expr(in, std::move(element)));
    } else if (in.is_at("collate")) {
      WEIR_CHECK(parse_collation(in));
    } else {
      return expr;
    }
  }
}

Result<ExprPtr> parse_primary(TokenStream& in, ParseState& state) {
  const Token& here = in.peek();
  if (is_at_current_time(in, state)) return parse_current_time(in, state);
  if (state.variables != nullptr && here.is_symbol(":")) return parse_variable_reference(in, state);
  if (const UnsupportedSyntax* known = unsupported_expression(in.rest()))
    return in.error_at(here, known->state, known->summary, known->hint);
  if (here.kind == TokenKind::kParameter && !in.text().arguments().empty()) return parse_argument_reference(in);
  if (here.kind == TokenKind::kParameter) {
    if (in.text().parameters() == nullptr || state.endpoint != nullptr)
      return in.error_at(here, SqlState::kUndefinedParameter, "parameters are not allowed in this statement",
                         "use a literal value");
    ExprPtr expr = make_word_expr(Expr::Kind::kParameter, {std::string(in.text().at(here.at).substr(1)), here.at});
    in.take();
    return finish_expr(in, std::move(expr));
  }
  if (here.is_word("exists") && in.peek(1).is_symbol("(")) {
    in.take();
    return parse_subquery_expr(in, state, Expr::Kind::kExists, here.at);
  }
  if (here.is_word("array")) return parse_array(in, state);
  if (here.is_symbol("(")) {
    const bool is_query = in.peek(1).is_word("select") || in.peek(1).is_word("with") || in.peek(1).is_word("values");
    return is_query ? parse_subquery_expr(in, state, Expr::Kind::kQuery, here.at) : parse_parenthesized(in, state);
  }
  if (here.kind == TokenKind::kNumber || here.kind == TokenKind::kString || here.is_word("null") || here.is_word("true") ||
      here.is_word("false")) {
    return parse_literal(in);
  }
  if (here.is_word("case")) return parse_case(in, state);
  constexpr std::string_view kSelf[] = {"current_user", "session_user",    "user",
                                        "current_role", "current_catalog", "current_schema"};
  const bool is_self = std::ranges::any_of(kSelf, [&](std::string_view word) { return here.is_word(word); });
  if (is_self && !in.peek(1).is_symbol("(")) {  // functions without parentheses
    ExprPtr expr = make_word_expr(Expr::Kind::kCall, identifier_of(in.take()));
    return finish_expr(in, std::move(expr));
  }
  if (here.is_word("cast") || (here.is_word("try_cast") && in.peek(1).is_symbol("("))) return parse_cast(in, state);
  if (is_at_typed_literal(in)) return parse_typed_literal(in);
  if (here.kind == TokenKind::kName || here.kind == TokenKind::kQuotedName) {
    const columnar::KeywordCategory kind =
        here.kind == TokenKind::kName ? columnar::keyword_category(here.text) : columnar::KeywordCategory::kUnreserved;
    if (in.peek(1).is_symbol("(") && kind != columnar::KeywordCategory::kReserved) {
      note_name(in, identifier_of(here), NameUse::Role::kCalled);
      return parse_call(in, state);
    }
    if (kind == columnar::KeywordCategory::kUnreserved || kind == columnar::KeywordCategory::kColumnName)
      return parse_column_reference(in, state);
  }
  if (in.previous() != nullptr && in.previous()->is_symbol(",") && here.kind != TokenKind::kError) {
    return in.error_at(
        *in.previous(), SqlState::kSyntaxError,
        fmt::format("unexpected comma before {}", here.kind == TokenKind::kEnd ? "end of input" : in.text().at(here.at)),
        "remove the comma");
  }
  return in.unexpected("an expression");
}

}  // namespace weir::sql
