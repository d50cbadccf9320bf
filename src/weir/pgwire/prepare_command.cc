#include "weir/pgwire/prepare_command.h"

#include "weir/pgwire/script.h"
#include "weir/pgwire/token_reader.h"

namespace weir::pgwire {

Result<PrepareCommand> parse_prepare(std::string_view text) {
  TokenReader tokens(text);
  tokens.take();
  if (tokens.peek().is_word("transaction") && tokens.peek(1).kind == sql::TokenKind::kString)
    return tokens.reject(SqlState::kFeatureNotSupported, "prepared transactions are not supported");
  PrepareCommand prepare;
  WEIR_TRY(prepare.name, tokens.name("a prepared statement name"));
  if (tokens.peek().is_symbol("(")) {
    WEIR_TRY(prepare.types, tokens.parenthesized_list());
  }
  if (!tokens.take_keywords("as")) return tokens.unexpected("AS");
  prepare.statement = tokens.rest();
  const StatementKind kind = Script(prepare.statement).next().value_or(ScriptStatement{}).kind;
  if (kind != StatementKind::kQuery && kind != StatementKind::kWrite)
    return tokens.unexpected("SELECT, VALUES, INSERT, UPDATE or DELETE");
  return prepare;
}

Result<ExecuteCommand> parse_execute(std::string_view text) {
  TokenReader tokens(text);
  while (!tokens.is_at_end() && !tokens.peek().is_word("execute")) tokens.take();
  ExecuteCommand execute;
  execute.explain = text.substr(0, tokens.take().at.begin);
  WEIR_TRY(execute.name, tokens.name("a prepared statement name"));
  if (tokens.peek().is_symbol("(")) {
    WEIR_TRY(execute.arguments, tokens.parenthesized_list());
  }
  WEIR_CHECK(tokens.expect_end());
  return execute;
}

}  // namespace weir::pgwire
