// BACKTEST ALERT [name] [SINCE time] [UNTIL time] [ORDER BY column] [LIMIT count] [[WITH (...)] AS query clauses]
#include <utility>

#include "weir/sql/parser/grammar.h"

namespace weir::sql {

Result<Statement> parse_backtest(TokenStream& in, ParseState& state) {
  in.take();
  WEIR_CHECK(in.expect_words("alert"));
  BacktestStatement backtest;
  backtest.alert.creation = CreateMode::kOrReplace;
  backtest.alert.name.at = in.peek().at;
  const auto is_at_definition = [&] { return in.is_at("as") || in.is_at("with"); };
  // SINCE and UNTIL are not reserved, so an alert may have such a name.
  const Token& next = in.peek(1);
  const bool ends_name = next.kind == TokenKind::kEnd || next.is_symbol(";") || next.is_word("as") || next.is_word("with") ||
                         next.is_word("since") || next.is_word("until") || next.is_word("limit") || next.is_word("order");
  const bool is_at_period = (in.is_at("since") || in.is_at("until")) && !ends_name;
  if (!is_at_definition() && !is_at_period && !in.is_at("limit") && !in.is_at("order")) {
    WEIR_TRY(backtest.alert.name, parse_object_name(in, "an alert name, or AS and a query", NameUse::Role::kRead));
  }
  state.is_stored_query = false;
  for (const auto& [word, value] :
       {std::pair("since", &backtest.since), std::pair("until", &backtest.until), std::pair("limit", &backtest.limit)}) {
    if (value == &backtest.limit && in.take_words("order by")) {
      WEIR_TRY(backtest.order_by, in.expect_name("a column name"));
    }
    if (!in.take_words(word)) continue;
    WEIR_TRY(*value, parse_expression(in, state));
  }
  state.is_stored_query = true;
  backtest.is_stored = !is_at_definition() && !backtest.alert.name.text.empty();
  if (backtest.is_stored) {
    state.expected_next = "SINCE, UNTIL, ORDER BY, LIMIT, AS (in this order) or end of statement";
  } else {
    WEIR_TRY(backtest.alert, parse_alert_definition(in, state, std::move(backtest.alert)));
  }
  return Statement{.what = std::move(backtest)};
}

}  // namespace weir::sql
