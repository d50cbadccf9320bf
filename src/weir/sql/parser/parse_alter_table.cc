// Parses ALTER TABLE for columns and keys, and the clauses that it adds to the queries of dependent objects.
#include "weir/sql/parser/grammar.h"

namespace weir::sql {
namespace {

using TableAction = AlterTableStatement::Action;

Result<void> parse_add_action(TokenStream& in, ParseState& state, const Identifier& table, TableAction& action) {
  if (in.take_words("constraint")) {
    WEIR_TRY(action.name, in.expect_name("a constraint name"));
  }
  if (in.is_at("primary")) {
    action.kind = TableAction::Kind::kAddKey;
    return parse_primary_key(in, table, nullptr, action.key);
  }
  if (!action.name.text.empty() || in.is_at("unique") || in.is_at("foreign") || in.is_at("check"))
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "the only supported table constraint is PRIMARY KEY");
  in.take_words("column");
  action.is_optional = in.take_words("if not exists");
  CreateTableStatement created;
  WEIR_TRY(action.declaration, parse_table_column(in, state, created));
  if (created.key.empty()) return {};
  return in.text().error_at(created.key_at, SqlState::kFeatureNotSupported, "an added column cannot have PRIMARY KEY",
                            "add the column, then use ADD PRIMARY KEY (column)");
}

Result<void> parse_drop_action(TokenStream& in, TableAction& action) {
  action.kind = TableAction::Kind::kDropKey;
  if (in.take_words("constraint")) {
    action.is_optional = in.take_words("if exists");
    WEIR_TRY(action.name, in.expect_name("a constraint name"));
  } else if (!in.take_words("primary key")) {
    action.kind = TableAction::Kind::kDropColumn;
    in.take_words("column");
    action.is_optional = in.take_words("if exists");
    WEIR_TRY(action.declaration.name, in.expect_name("a column"));
  }
  action.cascades = !in.take_words("restrict") && in.take_words("cascade");
  return {};
}

Result<void> parse_type_action(TokenStream& in, ParseState& state, TableAction& action) {
  action.kind = TableAction::Kind::kSetType;
  in.take_words("column");
  WEIR_TRY(action.declaration.name, in.expect_name("a column"));
  if (!in.take_words("set data") && (in.is_at("set") || in.is_at("drop")))
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "ALTER COLUMN supports only TYPE",
                       "change DEFAULT and NOT NULL with CREATE OR REPLACE TABLE");
  WEIR_CHECK(in.expect_words("type"));
  WEIR_TRY(action.declaration.type, parse_type_name(in));
  if (!in.take_words("using")) return {};
  state.is_stored_query = false;
  WEIR_TRY(action.conversion, parse_expression(in, state));
  state.is_stored_query = true;
  return {};
}

Result<void> parse_rename_action(TokenStream& in, TableAction& action) {
  action.kind = TableAction::Kind::kRenameColumn;
  in.take_words("column");
  WEIR_TRY(action.declaration.name, in.expect_name("a column"));
  WEIR_CHECK(in.expect_words("to"));
  WEIR_TRY(action.name, in.expect_name("the new name"));
  return {};
}

Result<void> parse_table_action(TokenStream& in, ParseState& state, AlterTableStatement& alter) {
  TableAction& action = alter.actions.emplace_back();
  action.at = in.peek().at;
  if (in.take_words("add")) return parse_add_action(in, state, alter.table, action);
  if (in.take_words("drop")) return parse_drop_action(in, action);
  if (in.take_words("alter")) return parse_type_action(in, state, action);
  if (alter.actions.size() == 1 && in.take_words("rename")) return parse_rename_action(in, action);
  return in.unexpected("ADD, DROP or ALTER");
}

}  // namespace

bool is_at_alter_table(const TokenStream& in) {
  if (!in.is_at("alter") || !in.peek(1).is_word("table")) return false;
  size_t name = in.peek(2).is_word("if") && in.peek(3).is_word("exists") ? 4 : 2;
  if (in.peek(name).is_word("only")) ++name;
  while (in.peek(name + 1).is_symbol(".")) name += 2;
  const Token& verb = in.peek(name + 1);
  return verb.is_word("add") || verb.is_word("drop") || verb.is_word("alter") ||
         (verb.is_word("rename") && !in.peek(name + 2).is_word("to"));
}

// ALTER TABLE [IF EXISTS] [ONLY] table action, ... As in PostgreSQL, RENAME cannot be combined with other actions.
Result<Statement> parse_alter_table(TokenStream& in, ParseState& state) {
  constexpr size_t kActionsMax = 1600;
  in.skip(2);
  AlterTableStatement alter;
  alter.if_exists = in.take_words("if exists");
  in.take_words("only");
  WEIR_TRY(alter.table, parse_object_name(in, "a table"));
  do {
    if (alter.actions.size() == kActionsMax)
      return in.error_at(in.peek(), SqlState::kTooManyColumns, "ALTER TABLE has too many actions", "use several statements");
    WEIR_CHECK(parse_table_action(in, state, alter));
  } while (alter.actions.back().kind != TableAction::Kind::kRenameColumn && in.take_symbol(","));
  return Statement{.what = std::move(alter)};
}

// [EXCLUDING COLUMNS (column, ...)] [RENAMING COLUMNS (column AS name, ...)]
Result<void> parse_column_clauses(TokenStream& in, Relation& relation) {
  if (in.peek(2).is_symbol("(") && in.take_words("excluding columns")) {
    WEIR_TRY(relation.excluded, parse_column_names(in));
  }
  if (in.peek(2).is_symbol("(") && in.take_words("renaming columns")) {
    in.take();
    do {
      auto& [column, name] = relation.renamed.emplace_back();
      WEIR_TRY(column, in.expect_name("a column"));
      WEIR_CHECK(in.expect_words("as"));
      WEIR_TRY(name, in.expect_name("a name"));
    } while (in.take_symbol(","));
    WEIR_CHECK(in.expect_list_end());
  }
  relation.column_clauses_end = in.previous()->at.end;
  return {};
}

}  // namespace weir::sql
