#include "weir/sql/parser/grammar.h"

namespace weir::sql {
namespace {

Result<NotificationCall> parse_notification(TokenStream& in) {
  NotificationCall call;
  WEIR_TRY(call.channel, in.expect_name("email(...) or webhook(...)"));
  WEIR_CHECK(in.expect_symbol("("));
  do {
    Option argument;
    if (in.peek().kind == TokenKind::kString)
      return in.error_at(in.peek(), SqlState::kSyntaxError, "notification arguments must be named",
                         "for example: to => 'sales@shop.example'");
    if (in.peek().kind != TokenKind::kName && in.peek().kind != TokenKind::kQuotedName) return in.unexpected("name => 'value'");
    argument.name = identifier_of(in.take());  // `to` is a reserved word
    if (!in.take_symbol("=>") && !in.take_symbol(":=")) return in.unexpected("=> and a string in single quotes");
    WEIR_TRY(argument.value, in.expect_string("a string in single quotes"));
    call.arguments.push_back(std::move(argument));
  } while (in.take_symbol(","));
  WEIR_CHECK(in.expect_list_end());
  return call;
}

// Parses one of the clauses that follow NOTIFY. Returns false if none comes next.
Result<bool> parse_policy_clause(TokenStream& in, CreateAlertStatement& alert) {
  const Span begin = in.peek().at;
  if (!alert.send_resolved && in.take_words("send")) {
    WEIR_CHECK(in.expect_words("resolved"));
    alert.send_resolved = in.since(begin);
  } else if (!alert.group_wait && in.take_words("group")) {
    if (in.take_words("by")) {
      const bool has_parentheses = in.take_symbol("(");
      WEIR_TRY(alert.group_by, in.expect_names("a column of the query"));
      if (has_parentheses) WEIR_CHECK(in.expect_list_end());
    }
    if (!in.take_words("wait")) return in.unexpected("WAIT and an interval, such as WAIT '30 seconds'");
    in.take_words("interval");
    WEIR_TRY(alert.group_wait, in.expect_string("an interval in single quotes, such as '30 seconds'"));
  } else if (!alert.hourly_limit && in.take_words("limit")) {
    if (in.peek().kind != TokenKind::kNumber) return in.unexpected("a number, as in LIMIT 20 PER HOUR");
    alert.hourly_limit = identifier_of(in.take());
    WEIR_CHECK(in.expect_words("per hour"));
  } else {
    return false;
  }
  return true;
}

}  // namespace

Result<CreateAlertStatement> parse_create_alert(TokenStream& in, ParseState& state, CreateMode creation) {
  CreateAlertStatement alert;
  WEIR_TRY(alert.creation, parse_if_not_exists(in, creation));
  WEIR_TRY(alert.name, parse_object_name(in, "an alert name"));
  return parse_alert_definition(in, state, std::move(alert));
}

// The clauses after the query may appear in any order, each at most once.
Result<CreateAlertStatement> parse_alert_definition(TokenStream& in, ParseState& state, CreateAlertStatement alert) {
  WEIR_TRY(alert.options, parse_options(in, "ttl, allowed_lateness"));
  WEIR_CHECK(in.expect_words("as"));
  WEIR_TRY(alert.query, parse_query(in, state));
  while (true) {
    const Span clause = in.peek().at;
    if (!alert.key && in.take_words("key")) {
      WEIR_TRY(alert.key, in.expect_name_list("a column of the query"));
    } else if (!alert.delay && in.take_words("delay")) {
      in.take_words("interval");
      WEIR_TRY(alert.delay, in.expect_string("an interval in single quotes, such as '20 seconds'"));
    } else if (!alert.cooldown && in.take_words("cooldown")) {
      in.take_words("interval");
      WEIR_TRY(alert.cooldown, in.expect_string("an interval in single quotes, such as '1 day'"));
    } else if (alert.notifications.empty() && in.take_words("notify")) {
      do {
        WEIR_TRY(NotificationCall call, parse_notification(in));
        alert.notifications.push_back(std::move(call));
      } while (in.take_symbol(","));
      alert.delivery_clauses.push_back(in.since(clause));
    } else if (!alert.emit_on_window_close && in.is_at("emit") && in.peek(1).is_word("on")) {
      WEIR_TRY(alert.emit_on_window_close, parse_emit_on_window_close(in));
    } else if (alert.options.empty() && in.is_at("with")) {
      WEIR_TRY(alert.options, parse_options(in, "ttl, allowed_lateness"));
    } else {
      WEIR_TRY(const bool is_policy, alert.notifications.empty() ? Result<bool>(false) : parse_policy_clause(in, alert));
      if (!is_policy) break;
      alert.delivery_clauses.push_back(in.since(clause));
    }
  }
  if (in.peek().kind != TokenKind::kEnd && !in.is_at_symbol(";"))
    return in.unexpected(alert.notifications.empty()
                             ? "KEY, DELAY, COOLDOWN, NOTIFY (at most once each) or end of statement"
                             : "KEY, DELAY, COOLDOWN, SEND RESOLVED, GROUP, LIMIT (at most once each) or end of statement");
  return alert;
}

}  // namespace weir::sql
