#include <fmt/format.h>

#include "weir/sql/parser/parser.h"

namespace weir::sql {

Result<CreateSourceStatement> Parser::source(CreateMode creation) {
  CreateSourceStatement source;
  WEIR_CHECK(if_not_exists(creation));
  source.creation = creation;
  WEIR_TRY(source.name, name("a name for the source"));
  if (is_at("with"))
    return error_at(peek(), SqlState::kSyntaxError, "the columns are missing", "write (column type, ...) before WITH");
  WEIR_CHECK(expect_symbol("("));
  do {
    if (take_words("watermark")) {
      WEIR_CHECK(expect_words("for"));
      if (source.watermark)
        return error_at(peek(), SqlState::kInvalidTableDefinition, "a source has one WATERMARK", "leave one out");
      WEIR_TRY(source.watermark, name("a column"));
      WEIR_CHECK(expect_words("as"));
      WEIR_TRY(source.watermark_value, expression());
      continue;
    }
    ColumnDeclaration column;
    WEIR_TRY(column.name, name("a column"));
    if (is_at_symbol(",") || is_at_symbol(")"))
      return error_at(peek(), SqlState::kSyntaxError, fmt::format("column \"{}\" has no type", column.name.text),
                      "expected a type: text, bigint, numeric, timestamptz");
    WEIR_TRY(column.type, type_name());
    if (is_at("primary") || is_at("key") || is_at("not") || is_at("null") || is_at("unique") || is_at("default") ||
        is_at("check")) {
      return error_at(peek(), SqlState::kFeatureNotSupported, "a source has no constraints: its records are as they are",
                      "leave it out; a field that is missing is NULL");
    }
    if (is_at("as") || is_at("generated"))
      return error_at(peek(), SqlState::kFeatureNotSupported, "a source has no computed columns", "compute it in a view");
    source.columns.push_back(std::move(column));
  } while (take_symbol(","));
  WEIR_CHECK(expect_list_end());
  source.options_at = peek().at;
  if (!take_words("with")) return unexpected("WITH (topic = '...', format = 'json')");
  WEIR_TRY(source.options, options("topic, format, time_unit"));
  return source;
}

Result<std::vector<Option>> Parser::options(std::string_view examples) {
  std::vector<Option> options;
  WEIR_CHECK(expect_symbol("("));
  do {
    Option option;
    // RisingWave and Flink write properties.bootstrap.server = '...' and 'connector' = '...'.
    if (peek().kind == TokenKind::kString) {
      option.name = identifier_of(take());
    } else {
      WEIR_TRY(option.name, name(fmt::format("an option: {}", examples)));
      while (take_symbol(".")) {
        WEIR_TRY(const Identifier part, name("the rest of the option's name"));
        option.name.text += "." + part.text;
      }
    }
    WEIR_CHECK(expect_symbol("="));
    WEIR_TRY(option.value, option_value());
    options.push_back(std::move(option));
  } while (take_symbol(","));
  WEIR_CHECK(expect_list_end());
  return options;
}

Result<Identifier> Parser::option_value() {
  const TokenKind kind = peek().kind;
  if (kind != TokenKind::kString && kind != TokenKind::kNumber && kind != TokenKind::kName)
    return unexpected("a value in single quotes");
  return identifier_of(take());
}

}  // namespace weir::sql
