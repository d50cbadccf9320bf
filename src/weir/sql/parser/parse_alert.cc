#include "weir/sql/parser/parser.h"

namespace weir::sql {

// The clauses behind the query may come in any order, each once.
Result<CreateAlertStatement> Parser::alert(CreateMode creation) {
  CreateAlertStatement alert;
  WEIR_CHECK(if_not_exists(creation));
  alert.creation = creation;
  WEIR_TRY(alert.name, name("a name for the alert"));
  WEIR_CHECK(expect_words("as"));
  WEIR_TRY(alert.query, query());
  while (true) {
    if (!alert.key && take_words("key")) {
      WEIR_CHECK(expect_symbol("("));
      alert.key.emplace();
      do {
        WEIR_TRY(Identifier column, name("a column of the query"));
        alert.key->push_back(std::move(column));
      } while (take_symbol(","));
      WEIR_CHECK(expect_list_end());
    } else if (!alert.delay && take_words("delay")) {
      take_words("interval");
      WEIR_TRY(alert.delay, string("a time in single quotes: '20 seconds'"));
    } else if (!alert.cooldown && take_words("cooldown")) {
      take_words("interval");
      WEIR_TRY(alert.cooldown, string("a time in single quotes: '1 day'"));
    } else if (alert.notifications.empty() && take_words("notify")) {
      do {
        WEIR_TRY(NotificationCall call, notification());
        alert.notifications.push_back(std::move(call));
      } while (take_symbol(","));
    } else {
      break;
    }
  }
  if (peek().kind != TokenKind::kEnd && !is_at_symbol(";"))
    return unexpected("KEY, DELAY, COOLDOWN, NOTIFY (each once) or the end");
  return alert;
}

Result<NotificationCall> Parser::notification() {
  NotificationCall call;
  WEIR_TRY(call.channel, name("email(...) or webhook(...)"));
  WEIR_CHECK(expect_symbol("("));
  do {
    Option argument;
    if (peek().kind == TokenKind::kString)
      return error_at(peek(), SqlState::kSyntaxError, "the argument has no name",
                      "write name => 'text': to => 'sales@shop.example'");
    if (peek().kind != TokenKind::kName && peek().kind != TokenKind::kQuotedName) return unexpected("a name and => 'text'");
    argument.name = identifier_of(take());  // `to` is a reserved word
    if (!take_symbol("=>") && !take_symbol(":=")) return unexpected("=> and a text in single quotes");
    WEIR_TRY(argument.value, string("a text in single quotes"));
    call.arguments.push_back(std::move(argument));
  } while (take_symbol(","));
  WEIR_CHECK(expect_list_end());
  return call;
}

}  // namespace weir::sql
