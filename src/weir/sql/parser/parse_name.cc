// Parses the names of objects, with their optional database and schema. This is the only place that resolves a qualifier.
#include <string>
#include <utility>

#include <fmt/format.h>

#include "weir/sql/parser/grammar.h"

namespace weir::sql {
namespace {

bool is_name_token(const Token& token) { return token.kind == TokenKind::kName || token.kind == TokenKind::kQuotedName; }

// Consumes the first part of database.schema.name. `is_column` means that the name has one more part.
Result<void> skip_database_name(TokenStream& in, bool is_column = false) {
  const bool has_database = is_name_token(in.peek()) && in.peek(1).is_symbol(".") && in.peek(3).is_symbol(".") &&
                            (!is_column || in.peek(5).is_symbol("."));
  if (!has_database || in.peek().text + "." == kTopicsSchema) return {};
  if (in.peek().text != "weir") {
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported,
                       fmt::format("cross-database references are not implemented: \"{}\"", in.peek().text),
                       "the only database is weir");
  }
  in.skip(2);
  return {};
}

// Consumes an optional "public.", and fails for any other schema.
Result<void> skip_public_schema(TokenStream& in) {
  if (!is_name_token(in.peek()) || !in.peek(1).is_symbol(".")) return {};
  if (in.peek().text != "public") {
    return in.error_at(in.peek(), SqlState::kInvalidSchemaName,
                       fmt::format("cannot create, alter or drop objects in schema \"{}\"", in.peek().text),
                       "use the schema public, or an unqualified name");
  }
  in.skip(2);
  return {};
}

}  // namespace

Result<Identifier> parse_object_name(TokenStream& in, std::string_view expected) {
  const Span begin = in.peek().at;
  WEIR_CHECK(skip_database_name(in));
  WEIR_CHECK(skip_public_schema(in));
  WEIR_TRY(Identifier name, in.expect_name(expected));
  name.at = in.since(begin);
  return name;
}

bool is_at_source_action(const TokenStream& in, std::string_view action) {
  if (!in.is_at("alter") || !in.peek(1).is_word("source")) return false;
  size_t name = in.peek(2).is_word("if") && in.peek(3).is_word("exists") ? 4 : 2;
  while (in.peek(name + 1).is_symbol(".")) name += 2;
  return in.peek(name + 1).is_word(action);
}

Result<std::pair<Identifier, Identifier>> parse_qualified_column(TokenStream& in) {
  WEIR_CHECK(skip_database_name(in, true));
  if (in.peek(3).is_symbol(".")) WEIR_CHECK(skip_public_schema(in));
  WEIR_TRY(Identifier relation, in.expect_name("a relation"));
  WEIR_CHECK(in.expect_symbol("."));
  WEIR_TRY(Identifier column, in.expect_name("a column"));
  return std::pair(std::move(relation), std::move(column));
}

Result<Identifier> parse_relation_name(TokenStream& in, ParseState& state, std::string_view expected) {
  const Span begin = in.peek().at;
  WEIR_CHECK(skip_database_name(in));
  WEIR_TRY(Identifier word, in.expect_name(expected));
  if (!in.is_at_symbol(".")) return word;
  const bool is_topic = word.text + "." == kTopicsSchema;
  std::string text = word.text == "public" ? "" : word.text + ".";
  // Topic names may contain dots.
  for (bool is_first = true; (is_first || is_topic) && in.take_symbol("."); is_first = false) {
    // As in PostgreSQL, a reserved word needs no quotes after a qualifier: shop.order.
    WEIR_TRY(const Identifier part, in.peek().kind == TokenKind::kName ? identifier_of(in.take()) : in.expect_name("a name"));
    text += (is_first ? "" : ".") + part.text;
  }
  if (is_topic && in.is_at_symbol("-"))
    return in.error_at(in.peek(), SqlState::kSyntaxError, "a topic name that contains \"-\" must be quoted",
                       "for example: topics.\"my-topic\"");
  if (is_topic && state.topics != nullptr) state.topics->push_back(text);
  return Identifier{std::move(text), in.since(begin)};
}

}  // namespace weir::sql
