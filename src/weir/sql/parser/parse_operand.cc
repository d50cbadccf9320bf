// What stands between operators: literals, columns, calls, CASE, and what is in parentheses.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/sql/parser/keywords.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/refusals.h"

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

Result<TermPtr> Parser::operand() {
  const Token& first = peek();
  TermPtr term;
  if (first.is_word("not")) {
    term = make(Term::Kind::kNot, take().at);
    WEIR_TRY(TermPtr inner, expression(kNotLevel));
    term->operands.push_back(std::move(inner));
    return finish(std::move(term));
  }
  if (first.kind == TokenKind::kSymbol && std::string_view("+-~!@#^&|`?/%<>=").contains(first.text[0]) && first.text != "=>") {
    if (first.text != "+" && first.text != "-" && first.text != "~" && first.text != "@") return unexpected("a value");
    term = make(Term::Kind::kPrefix, first.at);
    term->words.push_back(word_of(take()));
    WEIR_TRY(TermPtr inner, expression(term->words[0].text == "+" || term->words[0].text == "-" ? kSignLevel : kSumLevel));
    term->operands.push_back(std::move(inner));
    return finish(std::move(term));
  }
  const bool is_in_parentheses = first.is_symbol("(");
  WEIR_TRY(term, primary());
  if (is_in_parentheses && is_at_symbol(".")) {
    take();
    TermPtr field = make(Term::Kind::kField, term->at);
    WEIR_TRY(Word word, name("a field"));
    field->words.push_back(std::move(word));
    field->operands.push_back(std::move(term));
    WEIR_TRY(term, finish(std::move(field)));
  }
  return suffixes(std::move(term));
}

// Over ::type, [number] and COLLATE, as often as they stand there.
Result<TermPtr> Parser::suffixes(TermPtr term) {
  for (;;) {
    if (is_at_symbol("::")) {
      TermPtr cast = make(Term::Kind::kCast, term->at);
      cast->words.push_back(word_of(take()));
      WEIR_TRY(cast->type, type_name());
      cast->operands.push_back(std::move(term));
      WEIR_TRY(term, finish(std::move(cast)));
    } else if (is_at_symbol("[")) {
      TermPtr element = make(Term::Kind::kCall, term->at);
      element->words.push_back({"[]", take().at});
      element->operands.push_back(std::move(term));
      WEIR_TRY(TermPtr index, expression());
      element->operands.push_back(std::move(index));
      if (take_symbol(":")) {
        WEIR_TRY(TermPtr last, expression());
        element->operands.push_back(std::move(last));
      }
      if (!take_symbol("]")) return unexpected("]");
      WEIR_TRY(term, finish(std::move(element)));
    } else if (is_at("collate")) {
      WEIR_CHECK(collation());
    } else {
      return term;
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
  return refuse(first, SqlState::kUndefinedObject, "there is no COLLATE but \"C\"", "text sorts by its bytes");
}

// EXISTS, ARRAY and what stands in parentheses: at the first word of the query.
Result<TermPtr> Parser::query_term(Term::Kind kind, Span begin) {
  TermPtr term = make(kind, begin);
  const uint32_t outer = std::exchange(depth_of_exists_, kind == Term::Kind::kExists ? depth_ + 1 : 0);
  Result<Select> parsed = nested_query();
  depth_of_exists_ = outer;
  WEIR_TRY(Select inner, std::move(parsed));
  term->query = std::make_shared<Select>(std::move(inner));
  return finish(std::move(term));
}

// ARRAY[a, b], ARRAY(SELECT ...).
Result<TermPtr> Parser::array() {
  const Token& word = take();
  if (is_at_symbol("(")) return query_term(Term::Kind::kArrayQuery, word.at);
  TermPtr term = make(Term::Kind::kCall, word.at);
  term->words.push_back(word_of(word));
  if (!take_symbol("[")) return unexpected("[ or (SELECT ...)");
  if (take_symbol("]")) return finish(std::move(term));
  do {
    WEIR_TRY(TermPtr element, expression());
    term->operands.push_back(std::move(element));
  } while (take_symbol(","));
  if (!take_symbol("]")) return unexpected("\",\" or ]");
  return finish(std::move(term));
}

bool Parser::is_at_clock() const {
  constexpr std::string_view kWords[] = {"current_timestamp", "current_date", "localtimestamp"};
  constexpr std::string_view kCalls[] = {"now", "transaction_timestamp", "statement_timestamp", "clock_timestamp"};
  const auto is_here = [&](std::string_view word) { return is_at(word); };
  return !needs_from_ && (std::ranges::any_of(kWords, is_here) ||
                          (std::ranges::any_of(kCalls, is_here) && peek(1).is_symbol("(") && peek(2).is_symbol(")")));
}

Result<TermPtr> Parser::clock() {
  TermPtr term = make(Term::Kind::kCall, peek().at);
  term->words.push_back(word_of(take()));
  if (take_symbol("(")) {
    if (peek().kind == TokenKind::kNumber) take();  // digits of the seconds: all are shown
    WEIR_CHECK(expect_symbol(")"));
  }
  return finish(std::move(term));
}

Result<TermPtr> Parser::primary() {
  const Token& here = peek();
  if (is_at_clock()) return clock();
  if (const Refusal* known = refusal_in_expression(rest())) return refuse(here, known->state, known->sentence, known->hint);
  if (here.kind == TokenKind::kParameter) {
    if (text_.parameters() == nullptr)
      return refuse(here, SqlState::kUndefinedParameter, "there are no parameters", "write the value");
    TermPtr term = make(Term::Kind::kParameter, here.at);
    term->words.push_back({std::string(text_.at(here.at).substr(1)), here.at});
    take();
    return finish(std::move(term));
  }
  if (here.is_word("exists") && peek(1).is_symbol("(")) {
    take();
    return query_term(Term::Kind::kExists, here.at);
  }
  if (here.is_word("array")) return array();
  if (here.is_symbol("(")) {
    const bool is_query = peek(1).is_word("select") || peek(1).is_word("with") || peek(1).is_word("values");
    return is_query ? query_term(Term::Kind::kQuery, here.at) : parenthesised();
  }
  if (here.kind == TokenKind::kNumber || here.kind == TokenKind::kString || here.is_word("null") || here.is_word("true") ||
      here.is_word("false")) {
    return literal();
  }
  if (here.is_word("case")) return case_term();
  constexpr std::string_view kSelf[] = {"current_user", "session_user",    "user",
                                        "current_role", "current_catalog", "current_schema"};
  const bool is_self = std::ranges::any_of(kSelf, [&](std::string_view word) { return here.is_word(word); });
  if (is_self && !peek(1).is_symbol("(")) {  // functions without parentheses
    TermPtr term = make(Term::Kind::kCall, here.at);
    term->words.push_back(word_of(take()));
    return finish(std::move(term));
  }
  if (here.is_word("cast")) return cast_call();
  if (is_at_typed_literal()) return typed_literal();
  if (here.kind == TokenKind::kName || here.kind == TokenKind::kQuotedName) {
    const WordKind kind = here.kind == TokenKind::kName ? kind_of(here.text) : WordKind::kFree;
    if (peek(1).is_symbol("(") && kind != WordKind::kReserved) return call();
    if (kind == WordKind::kFree || kind == WordKind::kColumn) return column();
  }
  if (place_ > 0 && tokens_[place_ - 1].is_symbol(",") && here.kind != TokenKind::kBad) {
    return refuse(
        tokens_[place_ - 1], SqlState::kSyntaxError,
        fmt::format("nothing stands between this comma and {}", here.kind == TokenKind::kEnd ? "the end" : text_.at(here.at)),
        "leave the comma out");
  }
  return unexpected("a value or a column");
}

Result<TermPtr> Parser::parenthesised() {
  const Span begin = take().at;
  Result<TermPtr> inner = expression();
  if (!inner) return inner;
  if (!is_at_symbol(",")) {
    WEIR_CHECK(expect_symbol(")"));
    return inner;
  }
  TermPtr row = make(Term::Kind::kRow, begin);
  row->operands.push_back(std::move(*inner));
  while (take_symbol(",")) {
    WEIR_TRY(TermPtr next, expression());
    row->operands.push_back(std::move(next));
  }
  WEIR_CHECK(expect_list_end());
  return finish(std::move(row));
}

Result<TermPtr> Parser::literal() {
  const Token& token = take();
  const bool is_boolean = token.kind == TokenKind::kName && token.text != "null";
  TermPtr term = make(token.kind == TokenKind::kNumber   ? Term::Kind::kNumber
                      : token.kind == TokenKind::kString ? Term::Kind::kString
                      : is_boolean                       ? Term::Kind::kBoolean
                                                         : Term::Kind::kNull,
                      token.at);
  term->words.push_back(word_of(token));
  return term;
}

Result<TermPtr> Parser::case_term() {
  TermPtr term = make(Term::Kind::kCase, take().at);
  if (!is_at("when")) {
    term->has_first = true;
    WEIR_TRY(TermPtr value, expression());
    term->operands.push_back(std::move(value));
  }
  WEIR_CHECK(expect_words("when"));
  do {
    WEIR_TRY(TermPtr condition, expression());
    term->operands.push_back(std::move(condition));
    WEIR_CHECK(expect_words("then"));
    WEIR_TRY(TermPtr result, expression());
    term->operands.push_back(std::move(result));
  } while (take_words("when"));
  if (take_words("else")) {
    term->has_last = true;
    WEIR_TRY(TermPtr otherwise, expression());
    term->operands.push_back(std::move(otherwise));
  }
  if (!take_words("end")) return unexpected(term->has_last ? "END" : "WHEN, ELSE or END");
  return finish(std::move(term));
}

Result<TermPtr> Parser::column() {
  TermPtr term = make(Term::Kind::kName, peek().at);
  term->words.push_back(word_of(take()));
  while (take_symbol(".")) {
    if (take_symbol("*")) {
      term->kind = Term::Kind::kStar;
      break;
    }
    if (peek().kind != TokenKind::kName && peek().kind != TokenKind::kQuotedName) return unexpected("a column or *");
    term->words.push_back(word_of(take()));
  }
  if (is_at_symbol("(")) {
    // As drivers write it.
    const std::string& schema = term->words[0].text;
    const bool is_ours = term->words.size() == 2 && (schema == "pg_catalog" || schema == "information_schema");
    if (!is_ours)
      return refuse(peek(), SqlState::kInvalidSchemaName, "functions have no schema", "write the name of the function alone");
    --place_;
    return call();
  }
  return finish(std::move(term));
}

Result<TermPtr> Parser::call() {
  const Token& name = peek();
  if (name.is_word("extract") || name.is_word("substring") || name.is_word("position") || name.is_word("trim") ||
      name.is_word("overlay"))
    return special_call();
  TermPtr term = make(Term::Kind::kCall, name.at);
  term->words.push_back(word_of(take()));
  take();
  if (take_symbol("*")) {
    term->has_first = true;
  } else if (!is_at_symbol(")")) {
    term->is_distinct = take_words("distinct");
    if (!term->is_distinct) take_words("all");
    do {
      WEIR_TRY(TermPtr argument, expression());
      term->operands.push_back(std::move(argument));
    } while (take_symbol(","));
    if (take_words("order")) WEIR_CHECK(order_by(term->order));
  }
  WEIR_CHECK(expect_list_end());
  WEIR_CHECK(after_call(*term));
  return finish(std::move(term));
}

// What an aggregate or a window function has behind its parentheses.
Result<void> Parser::after_call(Term& term) {
  if (take_words("within")) {
    WEIR_CHECK(expect_words("group"));
    WEIR_CHECK(expect_symbol("("));
    WEIR_CHECK(expect_words("order"));
    WEIR_CHECK(order_by(term.order));
    WEIR_CHECK(expect_symbol(")"));
  }
  if (take_words("filter")) {
    WEIR_CHECK(expect_symbol("("));
    WEIR_CHECK(expect_words("where"));
    WEIR_TRY(term.filter, expression());
    WEIR_CHECK(expect_symbol(")"));
  }
  if (take_words("over")) {
    if (is_at_symbol("(")) {
      WEIR_TRY(term.over, window_spec());
    } else {
      WEIR_TRY(Word window, name("(PARTITION BY ... ORDER BY ...) or the name of a window"));
      named_windows_.emplace_back(&term, std::move(window));
    }
  }
  return {};
}

// Functions with words between their arguments: has_last says that they were used.
Result<TermPtr> Parser::special_call() {
  TermPtr term = make(Term::Kind::kCall, peek().at);
  term->words.push_back(word_of(take()));
  const std::string function = term->words[0].text;
  take();
  if (function == "extract") {
    const Token& field = take();
    if (field.kind != TokenKind::kName && field.kind != TokenKind::kString) {
      --place_;
      return unexpected("what to take: year, month, day, hour, epoch");
    }
    TermPtr name = make(Term::Kind::kString, field.at);
    name->words.push_back(word_of(field));
    term->operands.push_back(std::move(name));
    WEIR_CHECK(expect_words("from"));
    term->has_last = true;
  } else if (function == "trim" && (is_at("both") || is_at("leading") || is_at("trailing"))) {
    term->words.push_back(word_of(take()));
    term->has_last = true;
    if (is_at("from")) take();
  }
  WEIR_TRY(TermPtr first, expression(function == "position" ? kOperatorLevel : kAnyLevel));
  term->operands.push_back(std::move(first));
  if (function == "position") {
    WEIR_CHECK(expect_words("in"));
    term->has_last = true;
    WEIR_TRY(TermPtr second, expression(kOperatorLevel));
    term->operands.push_back(std::move(second));
  } else if (function == "overlay" && take_words("placing")) {
    term->has_last = true;
    WEIR_TRY(TermPtr part, expression());
    term->operands.push_back(std::move(part));
    WEIR_CHECK(expect_words("from"));
    do {
      WEIR_TRY(TermPtr number, expression());
      term->operands.push_back(std::move(number));
    } while (term->operands.size() < 4 && take_words("for"));
  } else if (function == "substring" && take_words("for")) {  // from the first character on
    term->has_last = true;
    term->operands.push_back(make(Term::Kind::kNumber, term->at));
    term->operands.back()->words.push_back({"1", term->at});
    WEIR_TRY(TermPtr count, expression());
    term->operands.push_back(std::move(count));
  } else if (function != "extract" && take_words("from")) {
    term->has_last = true;
    WEIR_TRY(TermPtr second, expression());
    term->operands.push_back(std::move(second));
    if (function == "substring" && take_words("for")) {
      WEIR_TRY(TermPtr third, expression());
      term->operands.push_back(std::move(third));
    }
  } else {
    while (!term->has_last && take_symbol(",")) {
      WEIR_TRY(TermPtr next, expression());
      term->operands.push_back(std::move(next));
    }
  }
  WEIR_CHECK(expect_symbol(")"));
  return finish(std::move(term));
}

Result<TermPtr> Parser::cast_call() {
  TermPtr term = make(Term::Kind::kCast, peek().at);
  term->words.push_back(word_of(take()));
  WEIR_CHECK(expect_symbol("("));
  WEIR_TRY(TermPtr value, expression());
  term->operands.push_back(std::move(value));
  WEIR_CHECK(expect_words("as"));
  WEIR_TRY(term->type, type_name());
  WEIR_CHECK(expect_symbol(")"));
  return finish(std::move(term));
}

bool Parser::is_at_typed_literal() const {
  const Token& first = peek();
  if (first.kind != TokenKind::kName || kind_of(first.text) == WordKind::kReserved) return false;
  const Token& next = peek(1);
  return next.kind == TokenKind::kString || (first.text == "timestamp" && (next.is_word("with") || next.is_word("without"))) ||
         (first.text == "double" && next.is_word("precision"));
}

// INTERVAL '5 minutes', INTERVAL '5' MINUTE, DATE '2026-01-01'.
Result<TermPtr> Parser::typed_literal() {
  TermPtr term = make(Term::Kind::kCast, peek().at);
  term->words.push_back(word_of(peek()));
  WEIR_TRY(term->type, type_name());
  if (peek().kind != TokenKind::kString) return unexpected("the value in single quotes");
  WEIR_TRY(TermPtr value, literal());
  term->operands.push_back(std::move(value));
  if (term->type.name == "interval" && is_unit(peek())) term->type.parameters.push_back(take().text);
  return finish(std::move(term));
}

Result<TypeName> Parser::type_name() {
  TypeName type;
  if (is_at("pg_catalog") && peek(1).is_symbol(".")) place_ += 2;
  const Token& first = peek();
  if (first.kind != TokenKind::kName && first.kind != TokenKind::kQuotedName) return unexpected("a type");
  if (first.kind == TokenKind::kName && kind_of(first.text) == WordKind::kReserved) return unexpected("a type");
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
      return refuse(peek(), SqlState::kFeatureNotSupported, "arrays have one dimension", "take jsonb for lists of lists");
    if (peek().kind == TokenKind::kNumber) take();  // the length is not checked, in PostgreSQL neither
    if (!take_symbol("]")) return unexpected("]");
    type.is_array = true;
  }
  type.is_array = take_words("array") || type.is_array;
  type.at = since(first.at);
  return type;
}

}  // namespace weir::sql
