#include "weir/sql/binder/options/bind_options.h"

#include <string>
#include <vector>

#include <fmt/format.h>

#include "weir/sql/parser/lexer.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/statement_options.h"

namespace weir::sql {

size_t partition_by_count(const CreateTableStatement& statement) {
  const Option* const option = find_option(statement.options, kPartitionByOption);
  if (option == nullptr) return 0;
  const std::vector<Token> tokens = tokens_of(option->value.text);
  for (size_t i = 0; i < statement.key.size() && 2 * i + 1 < tokens.size(); ++i) {
    const Token& name = tokens[2 * i];
    const Token& next = tokens[2 * i + 1];
    if ((name.kind != TokenKind::kName && name.kind != TokenKind::kQuotedName) || name.text != statement.key[i].text) break;
    if (next.kind == TokenKind::kEnd) return i + 1;
    if (!next.is_symbol(",")) break;
  }
  return 0;
}

Result<void> bind_key_options(const SourceText& text, const CreateTableStatement& statement, TableConstraints& constraints) {
  const Option* const on_conflict = find_option(statement.options, kOnConflictOption);
  const Option* const partition_by = find_option(statement.options, kPartitionByOption);
  const Option* const any = on_conflict != nullptr ? on_conflict : partition_by;
  if (any == nullptr) return {};
  if (statement.key.empty()) {
    return text.error_at(any->name.at, SqlState::kInvalidTableDefinition,
                         fmt::format("parameter \"{}\" requires a primary key", any->name.text), "declare a PRIMARY KEY");
  }
  if (on_conflict != nullptr) {
    constraints.rejects_existing_keys = on_conflict->value.text == "error";
    if (!constraints.rejects_existing_keys && on_conflict->value.text != "replace")
      return invalid_option_value(text, *on_conflict, "expected replace or error");
  }
  constraints.partition_by = partition_by_count(statement);
  if (partition_by == nullptr || constraints.partition_by > 0) return {};
  return invalid_option_value(text, *partition_by,
                              fmt::format("expected the leading columns of the primary key in their order, such as {}",
                                          print_string(print_name(statement.key.front().text))));
}

}  // namespace weir::sql
