// Parses CREATE SOURCE, and the options of all CREATE statements.
#include <string>
#include <utility>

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

// Parses the columns of a source. A type may be a ROW, written as ROW(name type, ...) or STRUCT<name type, ...>.
class SourceColumnParser {
 public:
  SourceColumnParser(TokenStream& in, ParseState& state) : in_(in), state_(state) {}

  Result<ColumnDeclaration> column() {
    ColumnDeclaration column;
    WEIR_TRY(column.name, in_.expect_name("a column"));
    if (!in_.is_at("as") && !in_.is_at("generated")) WEIR_CHECK(type(column, 0));
    if (closed_brackets_ > 0) return in_.error_at(*in_.previous(), SqlState::kSyntaxError, "unmatched \">\"", "remove it");
    const bool is_generated = in_.is_at("generated");
    if (!is_generated && !in_.is_at("as")) return column;
    if (!column.fields.empty())
      return in_.error_at(in_.peek(), SqlState::kFeatureNotSupported, "a ROW cannot be computed",
                          "compute each field as a column");
    if (is_generated) {
      WEIR_CHECK(in_.expect_words("generated always as"));
      WEIR_CHECK(in_.expect_symbol("("));
    } else {
      in_.take();
    }
    state_.is_stored_query = false;  // the binder rejects now(), with a hint that suits a source
    WEIR_TRY(column.computed, parse_expression(in_, state_));
    state_.is_stored_query = true;
    if (is_generated) {
      WEIR_CHECK(in_.expect_symbol(")"));
      if (!in_.take_words("stored")) in_.take_words("virtual");
    }
    return column;
  }

 private:
  static constexpr size_t kRowDepthMax = 16;

  Result<void> type(ColumnDeclaration& column, size_t depth) {
    if (in_.is_at_symbol(",") || in_.is_at_symbol(")") || is_at_closing_brackets())
      return in_.error_at(in_.peek(), SqlState::kSyntaxError, fmt::format("column \"{}\" has no type", column.name.text),
                          "expected a type such as text, bigint, numeric or timestamptz");
    if ((in_.is_at("row") || in_.is_at("struct")) && (in_.peek(1).is_symbol("(") || in_.peek(1).is_symbol("<"))) {
      WEIR_CHECK(row(column, depth + 1));
    } else {
      WEIR_TRY(column.type, parse_type_name(in_));
    }
    if ((in_.is_at("primary") && depth > 0) || in_.is_at("key") || in_.is_at("not") || in_.is_at("null") || in_.is_at("unique") ||
        in_.is_at("default") || in_.is_at("check")) {
      return in_.error_at(in_.peek(), SqlState::kFeatureNotSupported, "constraints are not supported on sources",
                          "remove the constraint; a missing field is read as NULL");
    }
    return {};
  }

  Result<void> row(ColumnDeclaration& column, size_t depth) {
    if (depth > kRowDepthMax)
      return in_.error_at(in_.peek(), SqlState::kStatementTooComplex,
                          fmt::format("ROW types are nested more than {} levels deep", kRowDepthMax), "use jsonb for the rest");
    column.type.at = in_.take().at;
    const bool has_parentheses = in_.take().is_symbol("(");
    do {
      ColumnDeclaration field;
      WEIR_TRY(field.name, in_.expect_name("a field"));
      WEIR_CHECK(type(field, depth));
      if (closed_brackets_ == 0 && (in_.is_at("as") || in_.is_at("generated")))
        return in_.error_at(in_.peek(), SqlState::kFeatureNotSupported, "a field of a ROW cannot be computed",
                            "declare a computed column beside the ROW");
      column.fields.push_back(std::move(field));
    } while (closed_brackets_ == 0 && in_.take_symbol(","));
    if (has_parentheses) {
      if (closed_brackets_ > 0) return in_.error_at(*in_.previous(), SqlState::kSyntaxError, "unmatched \">\"", "remove it");
      WEIR_CHECK(in_.expect_list_end());
    } else {
      if (closed_brackets_ == 0 && !is_at_closing_brackets()) return in_.unexpected("\",\" or \">\"");
      if (closed_brackets_ == 0) closed_brackets_ = in_.take().text.size();
      --closed_brackets_;
    }
    if (in_.is_at_symbol("[") || in_.is_at("array"))
      return in_.error_at(in_.peek(), SqlState::kFeatureNotSupported, "arrays of ROW types are not supported",
                          "use jsonb, and jsonb_array_elements() in the query");
    return {};
  }

  // The lexer reads ">>" as one operator.
  bool is_at_closing_brackets() const {
    return in_.peek().kind == TokenKind::kSymbol && in_.peek().text.find_first_not_of('>') == std::string::npos;
  }

  TokenStream& in_;
  ParseState& state_;
  size_t closed_brackets_ = 0;  // consumed, but not yet matched with their ROW
};

Result<void> parse_source_elements(TokenStream& in, ParseState& state, CreateSourceStatement& source) {
  WEIR_CHECK(in.expect_symbol("("));
  do {
    if (in.take_words("watermark")) {
      WEIR_CHECK(parse_watermark(in, state, source.watermark));
      continue;
    }
    if (in.is_at("primary")) {
      WEIR_CHECK(parse_primary_key(in, source.name, nullptr, source.key));
      continue;
    }
    WEIR_TRY(ColumnDeclaration column, SourceColumnParser(in, state).column());
    if (in.is_at("primary")) WEIR_CHECK(parse_primary_key(in, source.name, &column.name, source.key));
    source.columns.push_back(std::move(column));
  } while (in.take_symbol(","));
  return in.expect_list_end();
}

}  // namespace

Result<void> parse_watermark(TokenStream& in, ParseState& state, std::optional<WatermarkClause>& watermark) {
  WEIR_CHECK(in.expect_words("for"));
  if (watermark)
    return in.error_at(in.peek(), SqlState::kInvalidTableDefinition, "multiple WATERMARK clauses not allowed",
                       "remove one of them");
  WatermarkClause& clause = watermark.emplace();
  WEIR_TRY(clause.column, parse_field_path(in, "a column"));
  WEIR_CHECK(in.expect_words("as"));
  WEIR_TRY(clause.value, parse_expression(in, state));
  return {};
}

Result<CreateSourceStatement> parse_create_source(TokenStream& in, ParseState& state, CreateMode creation) {
  CreateSourceStatement source;
  WEIR_TRY(source.creation, parse_if_not_exists(in, creation));
  WEIR_TRY(source.name, parse_object_name(in, "a source name"));
  if (!in.is_at("with")) WEIR_CHECK(parse_source_elements(in, state, source));
  source.options_at = in.peek().at;
  if (!in.is_at("with")) return in.unexpected("WITH (topic = '...', format = 'json')");
  WEIR_TRY(source.options, parse_options(in, "topic, format, time_unit"));
  return source;
}

Result<std::vector<Option>> parse_options(TokenStream& in, std::string_view examples) {
  std::vector<Option> options;
  if (!in.take_words("with")) return options;
  WEIR_CHECK(in.expect_symbol("("));
  do {
    Option option;
    // RisingWave and Flink write properties.bootstrap.server = '...' and 'connector' = '...'.
    // The options table and null are reserved words.
    if (in.peek().kind == TokenKind::kString || in.is_at("table") || in.is_at("null")) {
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
