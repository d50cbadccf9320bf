// CREATE TABLE, and what writes to one: INSERT, UPDATE, DELETE.
#include <fmt/format.h>

#include "weir/sql/parser/parser.h"

namespace weir::sql {

namespace {

constexpr std::string_view kRowHint = "write INSERT INTO table (column, ...) VALUES (value, ...)";

}  // namespace

Result<CreateTableStatement> Parser::table(CreateMode creation) {
  CreateTableStatement table;
  WEIR_CHECK(if_not_exists(creation));
  table.creation = creation;
  WEIR_TRY(table.name, name("a name for the table"));
  if (is_at("as"))
    return error_at(peek(), SqlState::kFeatureNotSupported, "a table is not made of a query",
                    "write CREATE MATERIALIZED VIEW name AS SELECT ..., which stays up to date");
  WEIR_CHECK(expect_symbol("("));
  do {
    if (is_at("watermark")) {
      return error_at(peek(), SqlState::kSyntaxError, "a table has no WATERMARK: the time of its records counts",
                      "leave it out, or write CREATE SOURCE for records that others send");
    }
    const bool is_key = is_at("primary") || (is_at("constraint") && peek(2).is_word("primary"));
    if (is_key) {
      if (!is_at("primary")) place_ += 2;
      WEIR_CHECK(primary_key(table));
      continue;
    }
    if (is_at("unique") || is_at("foreign") || is_at("check") || is_at("constraint"))
      return error_at(peek(), SqlState::kFeatureNotSupported, fmt::format("there is no {} here", text_.at(peek().at)),
                      "a table has PRIMARY KEY, NOT NULL and DEFAULT");
    WEIR_TRY(ColumnDeclaration column, table_column(table));
    table.columns.push_back(std::move(column));
  } while (take_symbol(","));
  WEIR_CHECK(expect_list_end());
  table.options_at = peek().at;
  may_follow_ = "WITH (topic = '...') or the end";
  if (!take_words("with")) return table;
  WEIR_TRY(table.options, options("topic, format, partitions"));
  may_follow_ = "; or the end";
  return table;
}

Result<void> Parser::primary_key(CreateTableStatement& table) {
  if (!table.key.empty())
    return error_at(peek(), SqlState::kInvalidTableDefinition, "a table has one PRIMARY KEY",
                    "name all of its columns in one: PRIMARY KEY (a, b)");
  take();
  WEIR_CHECK(expect_words("key"));
  WEIR_CHECK(expect_symbol("("));
  do {
    WEIR_TRY(Identifier column, name("a column"));
    table.key.push_back(std::move(column));
  } while (take_symbol(","));
  return expect_list_end();
}

Result<ColumnDeclaration> Parser::table_column(CreateTableStatement& table) {
  ColumnDeclaration column;
  WEIR_TRY(column.name, name("a column"));
  if (is_at_symbol(",") || is_at_symbol(")"))
    return error_at(peek(), SqlState::kSyntaxError, fmt::format("column \"{}\" has no type", column.name.text),
                    "expected a type: text, bigint, numeric, timestamptz");
  if (is_at("serial") || is_at("bigserial"))
    return error_at(peek(), SqlState::kFeatureNotSupported, "there are no sequences",
                    "write bigint, and give the number with each row");
  WEIR_TRY(column.type, type_name());
  while (!is_at_symbol(",") && !is_at_symbol(")")) {
    if (take_words("not null")) {
      column.is_required = true;
    } else if (is_at("default")) {
      take();
      const Span begin = peek().at;
      needs_from_ = false;  // now() is that of the INSERT
      const Result<ExprPtr> value = expression();
      needs_from_ = true;
      if (!value) return fail(value.error());
      column.default_text = text_.at(since(begin));
    } else if (is_at("primary")) {
      if (!table.key.empty())
        return error_at(peek(), SqlState::kInvalidTableDefinition, "a table has one PRIMARY KEY",
                        "name all of its columns in one, behind them: PRIMARY KEY (a, b)");
      take();
      WEIR_CHECK(expect_words("key"));
      table.key.push_back(column.name);
    } else if (!take_words("null")) {
      if (is_at("unique") || is_at("references") || is_at("check") || is_at("generated") || is_at("collate"))
        return error_at(peek(), SqlState::kFeatureNotSupported, fmt::format("there is no {} here", text_.at(peek().at)),
                        "a column has PRIMARY KEY, NOT NULL and DEFAULT");
      return unexpected("\",\", ), NOT NULL, DEFAULT or PRIMARY KEY");
    }
  }
  return column;
}

Result<Statement> Parser::insert() {
  take();
  InsertStatement insert;
  WEIR_CHECK(expect_words("into"));
  WEIR_TRY(insert.table, relation_name("a table"));
  if (is_at_symbol("(") && !peek(1).is_word("select") && !peek(1).is_word("with")) {
    take();
    do {
      WEIR_TRY(Identifier column, name("a column"));
      insert.columns.push_back(std::move(column));
    } while (take_symbol(","));
    WEIR_CHECK(expect_list_end());
  }
  if (is_at("default")) return error_at(peek(), SqlState::kSyntaxError, "a row needs a value", kRowHint);
  if (take_words("values")) {
    needs_from_ = false;
    do {
      Result<std::vector<ExprPtr>> values = row();
      if (!values) return fail(values.error());
      insert.rows.push_back(std::move(*values));
    } while (take_symbol(","));
    needs_from_ = true;
    may_follow_ = "\",\" and a row, or the end";
  } else if (is_at("select") || is_at("with") || is_at_symbol("(")) {
    WEIR_TRY(Statement query, ad_hoc_query());
    insert.query = std::move(std::get<SelectStatement>(query.what));
  } else {
    return unexpected("VALUES (...) or SELECT");
  }
  if (is_at("on"))
    return error_at(peek(), SqlState::kFeatureNotSupported,
                    "ON CONFLICT is not needed: a row with a key that is there takes the place of the old one", "leave it out");
  if (is_at("returning"))
    return error_at(peek(), SqlState::kFeatureNotSupported, "RETURNING is not there", "ask for the rows with SELECT");
  Statement statement;
  statement.what = std::move(insert);
  return statement;
}

Result<std::vector<ExprPtr>> Parser::row() {
  std::vector<ExprPtr> values;
  WEIR_CHECK(expect_symbol("("));
  do {
    if (take_words("default")) {
      values.push_back(nullptr);
      continue;
    }
    WEIR_TRY(ExprPtr value, expression());
    values.push_back(std::move(value));
  } while (take_symbol(","));
  WEIR_CHECK(expect_list_end());
  return values;
}

// UPDATE table SET column = value, ... [WHERE ...] or DELETE FROM table [WHERE ...].
Result<Statement> Parser::update() {
  UpdateStatement update;
  const Span begin = peek().at;
  Select& query = update.query.query;
  update.is_deletion = take_words("delete");
  if (update.is_deletion) {
    WEIR_CHECK(expect_words("from"));
  } else {
    take();
  }
  WEIR_TRY(update.table, relation_name("a table"));
  query.from.name = update.table;
  query.from.at = update.table.at;
  if (!is_at("set")) {  // which could be a name, too
    WEIR_TRY(query.from.alias, alias());
  }
  needs_from_ = false;  // now() is that of the statement
  if (!update.is_deletion) {
    WEIR_CHECK(expect_words("set"));
    do {
      if (is_at_symbol("("))
        return error_at(peek(), SqlState::kFeatureNotSupported, "columns are set one by one", "write SET a = 1, b = 2");
      WEIR_TRY(Identifier column, name("a column"));
      WEIR_CHECK(expect_symbol("="));
      SelectItem item;
      WEIR_TRY(item.value, expression());
      query.items.push_back(std::move(item));
      update.columns.push_back(std::move(column));
    } while (take_symbol(","));
  }
  may_follow_ = update.is_deletion ? "WHERE or the end" : "\",\", WHERE or the end";
  if (is_at("from") || is_at("using"))
    return error_at(peek(), SqlState::kFeatureNotSupported, "one table is changed by its own rows",
                    "leave the other relation out");
  if (take_words("where")) {
    WEIR_TRY(query.where, expression());
    may_follow_ = "AND, OR or the end";
  }
  needs_from_ = true;
  SelectItem all;
  all.value = make(Expr::Kind::kStar, update.table.at);
  query.items.push_back(std::move(all));
  query.at = since(begin);
  Statement statement;
  statement.what = std::move(update);
  return statement;
}

}  // namespace weir::sql
