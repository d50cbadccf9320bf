#include "weir/sql/statement_effects.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/sql/parser/lexer.h"
#include "weir/sql/parser/parser.h"

namespace weir::sql {
namespace {

constexpr std::string_view kFunctionsWithEffects[] = {"pg_cancel_backend", "pg_terminate_backend", "set_config"};

bool calls_function_with_effect(const Token& name, const Token& next) {
  const bool is_name = name.kind == TokenKind::kName || name.kind == TokenKind::kQuotedName;
  return is_name && next.is_symbol("(") && std::ranges::find(kFunctionsWithEffects, name.text) != std::end(kFunctionsWithEffects);
}

bool only_reads(const Statement& statement) {
  if (statement.is_one_of<SelectStatement, ShowStatement, SubscribeStatement, BacktestStatement>()) return true;
  return statement.is_explain && created_name(statement) != nullptr;
}

bool is_shared_declaration(const Statement& statement) {
  const auto* const source = std::get_if<CreateSourceStatement>(&statement.what);
  const auto* const table = std::get_if<CreateTableStatement>(&statement.what);
  return (source != nullptr && source->creation == CreateMode::kIfNotExists) ||
         (table != nullptr && table->creation == CreateMode::kIfNotExists);
}

}  // namespace

Result<void> require_read_only(std::string_view text) {
  std::vector<columnar::Type> parameters;
  const SourceText source(text, &parameters);
  TokenStream in(source);
  for (;;) {
    WEIR_TRY(const std::optional<Statement> statement, parse_statement(in));
    if (!statement) break;
    if (only_reads(*statement)) continue;
    return source.error_at(statement->at, SqlState::kReadOnlySqlTransaction,
                           "cannot execute this statement in a read-only request");
  }
  const std::vector<Token> tokens = tokens_of(text);
  const auto call = std::ranges::adjacent_find(tokens, calls_function_with_effect);
  if (call == tokens.end()) return {};
  return source.error_at(call->at, SqlState::kReadOnlySqlTransaction,
                         fmt::format("cannot execute {}() in a read-only request", call->text));
}

std::vector<std::string> defined_names(std::string_view text) {
  std::vector<columnar::Type> parameters;
  const SourceText source(text, &parameters);
  TokenStream in(source);
  std::vector<std::string> names;
  for (;;) {
    const Result<std::optional<Statement>> next = parse_statement(in);
    if (!next || !*next) return names;
    const Statement& statement = **next;
    const Identifier* const name = created_name(statement);
    if (name != nullptr && !name->text.empty() && !statement.is_explain && !is_shared_declaration(statement))
      names.push_back(name->text);
  }
}

}  // namespace weir::sql
