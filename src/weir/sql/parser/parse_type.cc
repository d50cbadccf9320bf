// Parses the names of types.
#include <algorithm>

#include "weir/columnar/keywords.h"
#include "weir/sql/parser/grammar.h"

namespace weir::sql {
namespace {

constexpr std::string_view kIntervalFields[] = {"year", "month", "day", "hour", "minute", "second"};
constexpr size_t kIntervalDayField = 2;

// The index in kIntervalFields.
std::optional<size_t> interval_field_of(const Token& token) {
  const auto* const found = std::ranges::find_if(kIntervalFields, [&](std::string_view field) { return token.is_word(field); });
  if (found == std::end(kIntervalFields)) return std::nullopt;
  return static_cast<size_t>(found - kIntervalFields);
}

}  // namespace

Result<TypeName> parse_type_name(TokenStream& in) {
  TypeName type;
  if (in.is_at("pg_catalog") && in.peek(1).is_symbol(".")) in.skip(2);
  const Token& first = in.peek();
  if (first.kind != TokenKind::kName && first.kind != TokenKind::kQuotedName) return in.unexpected("a type");
  if (first.kind == TokenKind::kName && columnar::keyword_category(first.text) == columnar::KeywordCategory::kReserved)
    return in.unexpected("a type");
  type.name = in.take().text;
  if (type.name == "double" && in.take_words("precision")) type.name = "double precision";
  if ((type.name == "character" || type.name == "char") && in.take_words("varying")) type.name = "character varying";
  if (in.take_symbol("(")) {
    do {
      if (in.peek().kind != TokenKind::kNumber) return in.unexpected("a number");
      type.parameters.push_back(in.take().text);
    } while (in.take_symbol(","));
    WEIR_CHECK(in.expect_list_end());
  }
  if (type.name == "timestamp" || type.name == "time") {
    if (in.take_words("with time zone"))
      type.name += " with time zone";
    else if (in.take_words("without time zone"))
      type.name += " without time zone";
  }
  while (in.take_symbol("[")) {
    if (type.is_array)
      return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "multidimensional arrays are not supported",
                         "use jsonb for nested arrays");
    if (in.peek().kind == TokenKind::kNumber) in.take();  // the length is ignored, as in PostgreSQL
    if (!in.take_symbol("]")) return in.unexpected("\"]\"");
    type.is_array = true;
  }
  type.is_array = in.take_words("array") || type.is_array;
  type.at = in.since(first.at);
  return type;
}

Result<void> parse_interval_fields(TokenStream& in, TypeName& type) {
  const std::optional<size_t> first = interval_field_of(in.peek());
  if (!first || type.name != "interval" || type.is_array || !type.parameters.empty()) return {};
  type.parameters.push_back(in.take().text);
  if (const std::optional<size_t> last = interval_field_of(in.peek(1)); last && in.take_words("to")) {
    if (*last <= *first || (*first < kIntervalDayField) != (*last < kIntervalDayField))
      return in.unexpected("YEAR TO MONTH, or two fields from DAY to SECOND with the larger one first");
    type.parameters.push_back(in.take().text);
  }
  if (type.parameters.back() != "second" || !in.take_symbol("(")) return {};
  if (in.peek().kind != TokenKind::kNumber) return in.unexpected("a number");
  type.parameters.push_back(in.take().text);
  return in.expect_symbol(")");
}

}  // namespace weir::sql
