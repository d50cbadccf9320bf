// Parses ALTER ALERT ... SILENCE, UNSILENCE or WITHDRAW, and TEST ALERT.
#include <utility>

#include "weir/sql/parser/grammar.h"

namespace weir::sql {
namespace {

// A constant as text. The binder converts it to the type of its column.
Result<Identifier> parse_alert_constant(TokenStream& in) {
  const bool is_negative = in.is_at_symbol("-") && in.peek(1).kind == TokenKind::kNumber;
  if (is_negative) in.take();
  if (in.peek().kind != TokenKind::kNumber && !in.is_at("true") && !in.is_at("false"))
    return in.expect_string("a string in single quotes, a number, TRUE or FALSE");
  Identifier constant = identifier_of(in.take());
  if (is_negative) constant.text.insert(0, "-");
  return constant;
}

// column = constant, column IN (constant, ...) or column IS NULL
Result<ColumnValues> parse_silence_match(TokenStream& in) {
  ColumnValues match;
  WEIR_TRY(match.column, in.expect_name("a column of the alert"));
  if (in.take_words("is null")) return match;
  const bool is_list = in.take_words("in");
  if (!in.take_symbol(is_list ? "(" : "=")) return in.unexpected("= value, IN (value, ...) or IS NULL");
  do {
    WEIR_TRY(Identifier value, parse_alert_constant(in));
    match.values.push_back(std::move(value));
  } while (is_list && in.take_symbol(","));
  if (is_list) WEIR_CHECK(in.expect_list_end());
  return match;
}

}  // namespace

bool is_at_silence(const TokenStream& in) {
  if (!in.is_at("alter") || !in.peek(1).is_word("alert")) return false;
  size_t at = in.peek(2).is_word("if") && in.peek(3).is_word("exists") ? 5 : 3;
  while (in.peek(at).is_symbol(".")) at += 2;
  return in.peek(at).is_word("silence") || in.peek(at).is_word("unsilence") || in.peek(at).is_word("withdraw");
}

Result<Statement> parse_silence(TokenStream& in) {
  in.skip(2);
  SilenceStatement silence;
  silence.if_exists = in.take_words("if exists");
  WEIR_TRY(silence.name, parse_object_name(in, "an alert name"));
  silence.withdraws = in.is_at("withdraw");
  const bool begins = in.take().is_word("silence");
  if (begins && in.take_words("for")) {
    in.take_words("interval");
    WEIR_TRY(silence.duration, in.expect_string("an interval in single quotes, such as '2 hours'"));
  } else if (begins) {
    if (!in.take_words("until")) return in.unexpected("FOR 'interval' or UNTIL 'timestamp'");
    if (!in.take_words("timestamptz")) in.take_words("timestamp with time zone");
    WEIR_TRY(silence.until, in.expect_string("a timestamp in single quotes, such as '2030-01-01 08:00+01'"));
  } else if (silence.withdraws && in.take_words("firing")) {
    WEIR_TRY(silence.firing, in.expect_string("the ID of a firing in single quotes"));
  }
  silence.has_condition = in.take_words("where");
  if (silence.has_condition && !in.take_words("true")) {
    do {
      WEIR_TRY(ColumnValues match, parse_silence_match(in));
      silence.matches.push_back(std::move(match));
    } while (in.take_words("and"));
  }
  if (begins && in.take_words("comment")) {
    WEIR_TRY(silence.comment, in.expect_string("a comment in single quotes"));
  }
  return Statement{.what = std::move(silence)};
}

Result<Statement> parse_test_alert(TokenStream& in, ParseState& state) {
  WEIR_CHECK(in.expect_words("test alert"));
  TestAlertStatement test;
  WEIR_TRY(test.name, parse_object_name(in, "an alert name"));
  test.is_resolved = in.take_words("resolved");
  if (in.take_words("using")) {
    WEIR_CHECK(in.expect_symbol("("));
    do {
      ColumnValues& given = test.row.emplace_back();
      WEIR_TRY(given.column, in.expect_name("a column of the alert"));
      WEIR_CHECK(in.expect_symbol("="));
      if (in.take_words("null")) continue;
      WEIR_TRY(Identifier value, parse_alert_constant(in));
      given.values.push_back(std::move(value));
    } while (in.take_symbol(","));
    WEIR_CHECK(in.expect_list_end());
  }
  if (in.is_at("as") || in.is_at("with")) {
    CreateAlertStatement alert;
    alert.name = test.name;
    alert.creation = CreateMode::kOrReplace;
    WEIR_TRY(test.unsaved, parse_alert_definition(in, state, std::move(alert)));
  }
  return Statement{.what = std::move(test)};
}

}  // namespace weir::sql
