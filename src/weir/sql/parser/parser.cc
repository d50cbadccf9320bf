#include "weir/sql/parser/parser.h"

#include "weir/sql/parser/grammar.h"

namespace weir::sql {

Result<std::optional<Statement>> parse_statement(TokenStream& in, std::vector<std::string>* topics) {
  while (in.take_symbol(";")) {
  }
  if (in.peek().kind == TokenKind::kEnd) return std::nullopt;
  const Span begin = in.peek().at;
  ParseState state;
  std::vector<std::string> own_topics;
  state.topics = topics != nullptr ? topics : &own_topics;
  const auto earlier_topics = std::ssize(*state.topics);
  state.expected_next = "\";\" or end of input";
  WEIR_TRY(Statement statement, parse_statement_body(in, state));
  statement.at = in.since(begin);
  statement.topics.assign(state.topics->begin() + earlier_topics, state.topics->end());
  if (in.peek().kind != TokenKind::kEnd && !in.take_symbol(";")) return in.unexpected(state.expected_next);
  if (!state.window_references.empty()) {
    return in.text().error_at(state.window_references[0].second.at, SqlState::kUndefinedObject,
                              "named windows are not allowed here", "use OVER (PARTITION BY ... ORDER BY ...)");
  }
  return statement;
}

Result<std::optional<Statement>> parse_first_statement(const SourceText& text) {
  TokenStream tokens(text);
  return parse_statement(tokens);
}

const Identifier* created_name(const Statement& statement) {
  const auto name_in = [](const auto& what) -> const Identifier* {
    if constexpr (requires { what.creation; }) return &what.name;
    return nullptr;
  };
  return std::visit(name_in, statement.what);
}

}  // namespace weir::sql
