#include <fmt/format.h>

#include "weir/sql/parser/grammar.h"

namespace weir::sql {
namespace {

Result<Identifier> parse_option_value(TokenStream& in) {
  const TokenKind kind = in.peek().kind;
  if (kind != TokenKind::kString && kind != TokenKind::kNumber && kind != TokenKind::kName)
    return in.unexpected("a value in single quotes");
  return identifier_of(in.take());
}

}  // namespace

Result<CreateSourceStatement> parse_create_source(TokenStream& in, ParseState& state, CreateMode creation) {
  CreateSourceStatement source;
  WEIR_CHECK(parse_if_not_exists(in, creation));
  source.creation = creation;
  WEIR_TRY(source.name, in.expect_name("a source name"));
  if (in.is_at("with"))
    return in.error_at(in.peek(), SqlState::kSyntaxError, "missing column list", "add (column type, ...) before WITH");
  WEIR_CHECK(in.expect_symbol("("));
  do {
    if (in.take_words("watermark")) {
      WEIR_CHECK(in.expect_words("for"));
      if (source.watermark)
        return in.error_at(in.peek(), SqlState::kInvalidTableDefinition, "multiple WATERMARK clauses not allowed",
                           "remove one of them");
      WEIR_TRY(source.watermark, in.expect_name("a column"));
      WEIR_CHECK(in.expect_words("as"));
      WEIR_TRY(source.watermark_value, parse_expression(in, state));
      continue;
    }
    ColumnDeclaration column;
    WEIR_TRY(column.name, in.expect_name("a column"));
    if (in.is_at_symbol(",") || in.is_at_symbol(")"))
      return in.error_at(in.peek(), SqlState::kSyntaxError, fmt::format("column \"{}\" has no type", column.name.text),
                         "expected a type such as text, bigint, numeric or timestamptz");
    WEIR_TRY(column.type, parse_type_name(in));
    if (in.is_at("primary") || in.is_at("key") || in.is_at("not") || in.is_at("null") || in.is_at("unique") ||
        in.is_at("default") || in.is_at("check")) {
      return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "constraints are not supported on sources",
                         "remove the constraint; a missing field is read as NULL");
    }
    if (in.is_at("as") || in.is_at("generated"))
      return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "generated columns are not supported on sources",
                         "compute it in a view");
    source.columns.push_back(std::move(column));
  } while (in.take_symbol(","));
  WEIR_CHECK(in.expect_list_end());
  source.options_at = in.peek().at;
  if (!in.take_words("with")) return in.unexpected("WITH (topic = '...', format = 'json')");
  WEIR_TRY(source.options, parse_options(in, "topic, format, time_unit"));
  return source;
}

Result<std::vector<Option>> parse_options(TokenStream& in, std::string_view examples) {
  std::vector<Option> options;
  WEIR_CHECK(in.expect_symbol("("));
  do {
    Option option;
    // RisingWave and Flink write properties.bootstrap.server = '...' and 'connector' = '...'.
    if (in.peek().kind == TokenKind::kString) {
      option.name = identifier_of(in.take());
    } else {
      WEIR_TRY(option.name, in.expect_name(fmt::format("an option: {}", examples)));
      while (in.take_symbol(".")) {
        WEIR_TRY(const Identifier part, in.expect_name("the rest of the option name"));
        option.name.text += "." + part.text;
      }
    }
    WEIR_CHECK(in.expect_symbol("="));
    WEIR_TRY(option.value, parse_option_value(in));
    options.push_back(std::move(option));
  } while (in.take_symbol(","));
  WEIR_CHECK(in.expect_list_end());
  return options;
}

}  // namespace weir::sql
