// Parses the names of objects, with their optional database and schema. Unqualified names are resolved by names/resolved_text.h.
#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "weir/sql/parser/grammar.h"
#include "weir/sql/schema_names.h"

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

// As in PostgreSQL, a reserved word needs no quotes after a qualifier: shop.order.
Result<Identifier> parse_name_after_dot(TokenStream& in) {
  return in.peek().kind == TokenKind::kName ? identifier_of(in.take()) : in.expect_name("a name");
}

}  // namespace

void note_name(const TokenStream& in, const Identifier& name, NameUse::Role role) {
  if (in.text().names() != nullptr) in.text().names()->push_back({name, role});
}

Identifier qualified_by(const Identifier& schema, Identifier name) {
  name.at.begin = schema.at.begin;
  name.is_quoted = false;
  name.is_qualified = true;
  if (schema.text == kPublicSchema) return name;
  name.text.insert(0, schema.text + ".");
  name.schema_bytes = static_cast<uint32_t>(schema.text.size());
  return name;
}

Result<Identifier> parse_object_name(TokenStream& in, std::string_view expected, NameUse::Role role) {
  const Span begin = in.peek().at;
  WEIR_CHECK(skip_database_name(in));
  WEIR_TRY(Identifier name, in.expect_name(expected));
  if (in.take_symbol(".")) {
    if (is_system_schema(name.text)) {
      return in.text().error_at(name.at, SqlState::kInvalidSchemaName,
                                fmt::format("cannot create, alter or drop objects in schema \"{}\"", name.text),
                                "use another schema, or an unqualified name");
    }
    WEIR_TRY(Identifier part, parse_name_after_dot(in));
    name = qualified_by(name, std::move(part));
  }
  name.at = in.since(begin);
  note_name(in, name, role);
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
  const bool has_schema = in.peek(3).is_symbol(".");
  WEIR_TRY(Identifier relation, in.expect_name("a relation"));
  if (has_schema && in.take_symbol(".")) {
    WEIR_TRY(Identifier part, parse_name_after_dot(in));
    relation = qualified_by(relation, std::move(part));
  }
  note_name(in, relation, NameUse::Role::kChanged);
  WEIR_CHECK(in.expect_symbol("."));
  WEIR_TRY(Identifier column, in.expect_name("a column"));
  return std::pair(std::move(relation), std::move(column));
}

Result<Identifier> parse_field_path(TokenStream& in, std::string_view expected) {
  WEIR_TRY(Identifier name, in.expect_name(expected));
  while (in.take_symbol(".")) {
    WEIR_TRY(const Identifier field, in.expect_name("a field"));
    name.text += "." + field.text;
    name.at = in.since(name.at);
  }
  return name;
}

Result<Identifier> parse_relation_name(TokenStream& in, ParseState& state, std::string_view expected, NameUse::Role role) {
  const Span begin = in.peek().at;
  WEIR_CHECK(skip_database_name(in));
  WEIR_TRY(const Identifier word, in.expect_name(expected));
  if (!in.take_symbol(".")) {
    if (!std::ranges::contains(state.with_names, word.text)) note_name(in, word, role);
    return word;
  }
  const bool is_topic = word.text + "." == kTopicsSchema;
  WEIR_TRY(Identifier name, parse_name_after_dot(in));
  while (is_topic && in.take_symbol(".")) {  // topic names may contain dots
    WEIR_TRY(const Identifier part, parse_name_after_dot(in));
    name.text += "." + part.text;
  }
  if (is_topic && in.is_at_symbol("-"))
    return in.error_at(in.peek(), SqlState::kSyntaxError, "a topic name that contains \"-\" must be quoted",
                       "for example: topics.\"my-topic\"");
  name = qualified_by(word, std::move(name));
  name.at = in.since(begin);
  if (is_topic && state.topics != nullptr) state.topics->push_back(name.text);
  note_name(in, name, role);
  return name;
}

}  // namespace weir::sql
