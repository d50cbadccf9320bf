#include "weir/sql/binder/expression/interval_cast.h"

#include <algorithm>
#include <string>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/columnar/expression/generic_planning.h"

namespace weir::sql {
namespace {

// The last word of a trimmed text.
std::string_view last_word_of(std::string_view text) {
  const size_t space = text.find_last_of(kAsciiWhitespace);
  return space == std::string_view::npos ? text : text.substr(space + 1);
}

size_t sign_length_of(std::string_view word) { return word.starts_with('-') || word.starts_with('+') ? 1 : 0; }

bool is_bare_number(std::string_view word) {
  return word.size() > sign_length_of(word) && word.find_first_not_of(".0123456789", sign_length_of(word)) == std::string::npos;
}

// The same interval in a form that needs no fields.
std::string with_explicit_units(std::string_view text, const IntervalModifiers& modifiers) {
  const std::string_view word = last_word_of(text);
  const std::string_view before = trim(text.substr(0, text.size() - word.size()));
  if (is_bare_number(word)) {
    const bool has_days = modifiers.last == "hour" && is_bare_number(last_word_of(before));
    return fmt::format("{}{} {} {}", before, has_days ? " day" : "", word, modifiers.last);
  }
  const bool has_minutes_first = modifiers.first == "minute" && modifiers.last == "second";
  if (!has_minutes_first || std::ranges::count(word, ':') != 1) return std::string(text);
  return fmt::format("{} {}0:{}", before, word.substr(0, sign_length_of(word)), word.substr(sign_length_of(word)));
}

}  // namespace

Result<columnar::ExpressionPtr> make_interval_cast(columnar::ExpressionPtr value, const IntervalModifiers& modifiers) {
  using columnar::TypeKind;
  const columnar::Value* const known = value->literal();
  if (value->parameter() != nullptr) {
    columnar::GenericPlanning::reject();  // a literal may be read differently
  } else if (value->type().kind == TypeKind::kUnknown && known != nullptr && !known->is_null() && !modifiers.last.empty()) {
    value = columnar::make_literal({{}, with_explicit_units(trim(std::get<std::string>(known->datum)), modifiers)});
  }
  WEIR_TRY(value, columnar::make_cast(std::move(value), {TypeKind::kInterval}));
  if (!modifiers.last.empty() && modifiers.last != "second")
    return columnar::make_call("date_trunc", {columnar::make_literal({{TypeKind::kText}, std::string(modifiers.last)}), value});
  if (modifiers.precision.empty()) return value;
  const std::optional<int32_t> digits = parse_integer<int32_t>(modifiers.precision);
  if (!digits) return fail(SqlState::kSyntaxError, "the precision of an interval must be an integer");
  return columnar::make_call("with precision", {value, columnar::make_literal({{TypeKind::kInteger}, int64_t{*digits}})});
}

}  // namespace weir::sql
