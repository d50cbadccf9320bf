// Parses CREATE TABLE, INSERT, COPY FROM, UPDATE, DELETE and TRUNCATE.
#include <fmt/format.h>

#include "weir/sql/parser/grammar.h"

namespace weir::sql {

namespace {

constexpr std::string_view kRowHint = "use INSERT INTO table (column, ...) VALUES (value, ...)";

Result<std::vector<ExprPtr>> parse_insert_row(TokenStream& in, ParseState& state) {
  std::vector<ExprPtr> values;
  WEIR_CHECK(in.expect_symbol("("));
  do {
    if (in.take_words("default")) {
      values.push_back(nullptr);
      continue;
    }
    WEIR_TRY(ExprPtr value, parse_expression(in, state));
    values.push_back(std::move(value));
  } while (in.take_symbol(","));
  WEIR_CHECK(in.expect_list_end());
  return values;
}

// Whether [(column, ...)] is followed by WITH or AS. The columns of a plain CREATE TABLE have types.
bool is_at_table_query(const TokenStream& in) {
  size_t next = 0;
  if (in.is_at_symbol("(")) {
    for (next = 2; in.peek(next).is_symbol(",");) next += 2;
    if (!in.peek(next++).is_symbol(")")) return false;
  }
  if (in.peek(next).is_word("with")) {
    while (next < in.rest().size() && !in.peek(next++).is_symbol(")")) {
    }
  }
  return in.peek(next).is_word("as");
}

Result<Statement> parse_table_query(TokenStream& in, ParseState& state, Identifier name, CreateMode creation) {
  if (creation == CreateMode::kOrReplace)
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "CREATE OR REPLACE TABLE AS is not supported",
                       "create the table with another name, then use ALTER TABLE ... RENAME TO");
  CreateTableAsStatement table;
  table.name = std::move(name);
  table.if_not_exists = creation == CreateMode::kIfNotExists;
  WEIR_TRY(table.column_names, parse_column_names(in));
  WEIR_TRY(table.options, parse_options(in, "topic, partitions, append_only"));
  WEIR_CHECK(in.expect_words("as"));
  WEIR_TRY(table.query, parse_ad_hoc_query(in, state));
  table.has_data = in.take_words("with data") || !in.take_words("with no data");
  return Statement{.what = std::move(table)};
}

// Completes the query for the rows that `update` changes.
Statement finish_update(const TokenStream& in, UpdateStatement update, Span begin, std::optional<Relation> others = {}) {
  Select& query = update.query.query;
  query.from.name = update.table;
  query.from.at = update.table.at;
  if (!query.from.alias) query.from.alias = Identifier{std::string(update.table.bare()), update.table.at};
  const Identifier qualifier = *query.from.alias;
  const auto of_table = [&](Expr::Kind kind, const char* column) {
    ExprPtr expr = make_expr(kind, update.table.at);
    expr->words.push_back(qualifier);
    if (column != nullptr) expr->words.push_back({column, update.table.at});
    return expr;
  };
  query.items.push_back({.value = of_table(Expr::Kind::kStar, nullptr)});
  query.items.back().value->has_last = true;
  for (const char* const name : {"_key", "_partition", "_offset"})
    query.items.push_back({.value = of_table(Expr::Kind::kName, name)});
  if (others) {
    // As in PostgreSQL, a row that joins several rows is changed once.
    for (const char* const name : {"_partition", "_offset"}) query.distinct_on.push_back(of_table(Expr::Kind::kName, name));
    Join pairs{.is_comma_join = true, .at = others->at};
    query.from = join_of(std::move(query.from), std::move(*others), std::move(pairs));
  }
  query.at = in.since(begin);
  return Statement{.what = std::move(update)};
}

Result<void> parse_set_list(TokenStream& in, ParseState& state, std::vector<Identifier>& columns,
                            std::vector<SelectItem>& values) {
  do {
    if (in.is_at_symbol("("))
      return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "multiple-column assignment is not supported",
                         "use SET a = 1, b = 2");
    WEIR_TRY(Identifier column, in.expect_name("a column"));
    WEIR_CHECK(in.expect_symbol("="));
    SelectItem item;
    if (in.is_at("default")) {
      item.value = make_expr(Expr::Kind::kNull, in.take().at);
      item.value->has_first = true;  // the binder assigns the default instead
    } else {
      WEIR_TRY(item.value, parse_expression(in, state));
    }
    values.push_back(std::move(item));
    columns.push_back(std::move(column));
  } while (in.take_symbol(","));
  return {};
}

Result<ConflictClause> parse_conflict_clause(TokenStream& in, ParseState& state) {
  ConflictClause clause;
  clause.at = in.take().at;
  WEIR_CHECK(in.expect_words("conflict"));
  if (in.take_words("on constraint")) {
    WEIR_TRY(clause.constraint, in.expect_name("a constraint"));
  } else {
    WEIR_TRY(clause.key, parse_column_names(in));
  }
  WEIR_CHECK(in.expect_words("do"));
  state.expected_next = "RETURNING or end of statement";
  if (in.take_words("nothing")) return clause;
  WEIR_CHECK(in.expect_words("update set"));
  if (clause.key.empty() && !clause.constraint) {
    return in.text().error_at(clause.at, SqlState::kSyntaxError,
                              "ON CONFLICT DO UPDATE requires inference specification or constraint name",
                              "name the columns of the primary key: ON CONFLICT (id)");
  }
  state.is_stored_query = false;
  WEIR_CHECK(parse_set_list(in, state, clause.columns, clause.assignments));
  if (in.take_words("where")) {
    WEIR_TRY(clause.where, parse_expression(in, state));
  }
  state.is_stored_query = true;
  return clause;
}

Result<std::vector<SelectItem>> parse_returning(TokenStream& in, ParseState& state) {
  std::vector<SelectItem> items;
  if (!in.take_words("returning")) return items;
  state.is_stored_query = false;
  do {
    WEIR_TRY(items.emplace_back(), parse_select_item(in, state));
  } while (in.take_symbol(","));
  state.is_stored_query = true;
  state.expected_next = "\",\" or end of statement";
  return items;
}

}  // namespace

Result<ColumnDeclaration> parse_table_column(TokenStream& in, ParseState& state, CreateTableStatement& table) {
  ColumnDeclaration column;
  WEIR_TRY(column.name, in.expect_name("a column"));
  if (in.is_at_symbol(",") || in.is_at_symbol(")"))
    return in.error_at(in.peek(), SqlState::kSyntaxError, fmt::format("column \"{}\" has no type", column.name.text),
                       "expected a type such as text, bigint, numeric or timestamptz");
  if (in.is_at("serial") || in.is_at("bigserial"))
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "sequences are not supported",
                       "use bigint and provide the value in each INSERT");
  if ((in.is_at("row") || in.is_at("struct")) && (in.peek(1).is_symbol("(") || in.peek(1).is_symbol("<")))
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "nested fields are not supported in CREATE TABLE",
                       "use jsonb, or declare the fields in a source: CREATE SOURCE name (column ROW(field type, ...))");
  WEIR_TRY(column.type, parse_type_name(in));
  while (!in.is_at_symbol(",") && !in.is_at_symbol(")") && !in.is_at_symbol(";") && in.peek().kind != TokenKind::kEnd) {
    const Span clause = in.peek().at;
    if (in.take_words("not null")) {
      column.is_not_null = true;
    } else if (!column.is_added && in.take_words("when missing")) {
      column.is_added = true;
      if (!in.take_words("null")) {
        WEIR_TRY(column.missing, in.expect_string("a value in quotes, or NULL"));
      }
      column.missing_at = in.since(clause);
    } else if (!column.field && in.take_words("from field")) {
      WEIR_TRY(column.field, in.expect_string("a field name in quotes"));
      column.field_at = in.since(clause);
    } else if (in.is_at("default")) {
      in.take();
      const Span begin = in.peek().at;
      state.is_stored_query = false;  // now() is evaluated by each INSERT
      const Result<ExprPtr> value = parse_expression(in, state);
      state.is_stored_query = true;
      if (!value) return fail(value.error());
      column.default_text = in.text().at(in.since(begin));
    } else if (in.is_at("primary")) {
      WEIR_CHECK(parse_primary_key(in, table.name, &column.name, table.key));
      table.key_at = in.since(clause);
    } else if (!in.take_words("null")) {
      if (in.is_at("unique") || in.is_at("references") || in.is_at("check") || in.is_at("generated") || in.is_at("collate"))
        return in.error_at(in.peek(), SqlState::kFeatureNotSupported,
                           fmt::format("{} is not supported in CREATE TABLE", in.text().at(in.peek().at)),
                           "supported constraints: PRIMARY KEY, NOT NULL, DEFAULT");
      return in.unexpected("\",\", \")\", NOT NULL, DEFAULT or PRIMARY KEY");
    }
  }
  column.at = in.since(column.name.at);
  return column;
}

Result<void> parse_primary_key(TokenStream& in, const Identifier& table, const Identifier* column, std::vector<Identifier>& key) {
  if (!key.empty())
    return in.error_at(in.peek(), SqlState::kInvalidTableDefinition,
                       fmt::format("multiple primary keys for table \"{}\" are not allowed", table.text),
                       "list all key columns in one table constraint: PRIMARY KEY (a, b)");
  in.take();
  WEIR_CHECK(in.expect_words("key"));
  if (column != nullptr) {
    key.push_back(*column);
    return {};
  }
  WEIR_TRY(key, in.expect_name_list("a column"));
  return {};
}

Result<Statement> parse_create_table(TokenStream& in, ParseState& state, CreateMode creation) {
  CreateTableStatement table;
  WEIR_TRY(table.creation, parse_if_not_exists(in, creation));
  WEIR_TRY(table.name, parse_object_name(in, "a table name"));
  if (is_at_table_query(in)) return parse_table_query(in, state, std::move(table.name), table.creation);
  WEIR_CHECK(in.expect_symbol("("));
  do {
    if (in.is_at("watermark") && in.peek(1).is_word("for")) {
      in.take();
      WEIR_CHECK(parse_watermark(in, state, table.watermark));
      continue;
    }
    const bool is_key = in.is_at("primary") || (in.is_at("constraint") && in.peek(2).is_word("primary"));
    if (is_key) {
      const Span begin = in.peek().at;
      if (in.take_words("constraint")) table.key_name = in.take().text;
      WEIR_CHECK(parse_primary_key(in, table.name, nullptr, table.key));
      table.key_at = in.since(begin);
      continue;
    }
    if (in.is_at("unique") || in.is_at("foreign") || in.is_at("check") || in.is_at("constraint"))
      return in.error_at(in.peek(), SqlState::kFeatureNotSupported,
                         fmt::format("{} is not supported in CREATE TABLE", in.text().at(in.peek().at)),
                         "supported constraints: PRIMARY KEY, NOT NULL, DEFAULT");
    WEIR_TRY(ColumnDeclaration column, parse_table_column(in, state, table));
    table.columns.push_back(std::move(column));
  } while (in.take_symbol(","));
  WEIR_CHECK(in.expect_list_end());
  table.options_at = in.peek().at;
  WEIR_TRY(table.options, parse_options(in, "topic, format, partitions"));
  state.expected_next = table.options.empty() ? "WITH (topic = '...') or end of statement" : "\";\" or end of input";
  return Statement{.what = std::move(table)};
}

Result<Statement> parse_copy_from(TokenStream& in, ParseState& state) {
  const Token& first = in.take();
  InsertStatement copy;
  copy.is_copy = true;
  if (!in.is_at_symbol("(")) {
    WEIR_TRY(copy.table, parse_relation_name(in, state, "a table", NameUse::Role::kChanged));
    WEIR_TRY(copy.columns, parse_column_names(in));
  }
  if (!in.take_words("from stdin") || copy.table.text.empty())
    return in.error_at(first, SqlState::kFeatureNotSupported, "COPY is only supported in PostgreSQL sessions",
                       "use psql, INSERT INTO name VALUES (...), (...), or weir produce TOPIC < FILE");
  while (!in.is_at_symbol(";") && in.rest().size() > 1) in.take();
  return Statement{.what = std::move(copy)};
}

// TRUNCATE [TABLE] [ONLY] table [RESTRICT | CASCADE]. There are no foreign keys to follow.
Result<Statement> parse_truncate(TokenStream& in, ParseState& state) {
  const Span begin = in.take().at;
  in.take_words("table");
  in.take_words("only");
  UpdateStatement truncate;
  truncate.is_delete = truncate.is_truncate = true;
  WEIR_TRY(truncate.table, parse_relation_name(in, state, "a table", NameUse::Role::kChanged));
  if (in.is_at_symbol(","))
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "TRUNCATE of several tables is not supported",
                       "use one statement for each table");
  if (!in.take_words("restrict")) in.take_words("cascade");
  return finish_update(in, std::move(truncate), begin);
}

Result<InsertStatement> parse_insert(TokenStream& in, ParseState& state) {
  in.take();
  InsertStatement insert;
  WEIR_CHECK(in.expect_words("into"));
  WEIR_TRY(insert.table, parse_relation_name(in, state, "a table", NameUse::Role::kChanged));
  if (in.take_words("as")) {
    WEIR_TRY(insert.alias, in.expect_name("an alias"));
  }
  if (in.is_at_symbol("(") && !in.peek(1).is_word("select") && !in.peek(1).is_word("with")) {
    WEIR_TRY(insert.columns, in.expect_name_list("a column"));
  }
  if (in.is_at("default")) return in.error_at(in.peek(), SqlState::kSyntaxError, "DEFAULT VALUES is not supported", kRowHint);
  if (in.take_words("values")) {
    state.is_stored_query = false;
    do {
      Result<std::vector<ExprPtr>> values = parse_insert_row(in, state);
      if (!values) return fail(values.error());
      insert.rows.push_back(std::move(*values));
    } while (in.take_symbol(","));
    state.is_stored_query = true;
    state.expected_next = "\",\" or end of statement";
  } else if (in.is_at("select") || in.is_at("with") || in.is_at_symbol("(")) {
    WEIR_TRY(insert.query, parse_ad_hoc_query(in, state));
  } else {
    return in.unexpected("VALUES (...) or SELECT");
  }
  if (in.is_at("on")) {
    WEIR_TRY(insert.on_conflict, parse_conflict_clause(in, state));
  }
  WEIR_TRY(insert.returning, parse_returning(in, state));
  return insert;
}

// UPDATE table SET column = value, ... [FROM ...] [WHERE ...] or DELETE FROM table [USING ...] [WHERE ...].
Result<Statement> parse_update(TokenStream& in, ParseState& state) {
  UpdateStatement update;
  const Span begin = in.peek().at;
  Select& query = update.query.query;
  update.is_delete = in.take_words("delete");
  if (update.is_delete) {
    WEIR_CHECK(in.expect_words("from"));
  } else {
    in.take();
  }
  WEIR_TRY(update.table, parse_relation_name(in, state, "a table", NameUse::Role::kChanged));
  if (!in.is_at("set")) {  // SET would also be a valid alias
    WEIR_TRY(query.from.alias, parse_alias(in));
  }
  state.is_stored_query = false;  // now() is the time of the statement
  if (!update.is_delete) {
    WEIR_CHECK(in.expect_words("set"));
    WEIR_CHECK(parse_set_list(in, state, update.columns, query.items));
  }
  state.expected_next = update.is_delete ? "WHERE or end of statement" : "\",\", WHERE or end of statement";
  std::optional<Relation> others;
  if (in.take_words(update.is_delete ? "using" : "from")) {
    WEIR_TRY(others, parse_from_list(in, state));
  }
  if (in.take_words("where")) {
    WEIR_TRY(query.where, parse_expression(in, state));
    state.expected_next = "AND, OR or end of statement";
  }
  state.is_stored_query = true;
  WEIR_TRY(update.returning, parse_returning(in, state));
  return finish_update(in, std::move(update), begin, std::move(others));
}

}  // namespace weir::sql
