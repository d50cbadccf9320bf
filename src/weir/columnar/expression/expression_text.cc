#include "weir/columnar/expression/expression_text.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/columnar/functions/function.h"

namespace weir::columnar {
namespace {

struct Spelling {
  std::string_view name;
  std::string_view shown;
};
constexpr Spelling kSpelled[] = {
    {"~~", "LIKE"},
    {"!~~", "NOT LIKE"},
    {"~~*", "ILIKE"},
    {"!~~*", "NOT ILIKE"},
    {"is distinct from", "IS DISTINCT FROM"},
    {"is not distinct from", "IS NOT DISTINCT FROM"},
    {"at time zone", "AT TIME ZONE"},
    {"and", "AND"},
    {"or", "OR"},
};

std::string_view shown(std::string_view name) {
  const auto* found = std::find_if(std::begin(kSpelled), std::end(kSpelled), [&](const Spelling& s) { return s.name == name; });
  return found == std::end(kSpelled) ? name : found->shown;
}

}  // namespace

std::string literal_text_without_cast(const Value& value) {
  if (value.is_null()) return "NULL";
  const std::string text = text_of(value);
  if (value.type.kind == TypeKind::kBoolean) return text == "t" ? "true" : "false";
  if (is_number(value.type.kind) && text.find_first_not_of("-0123456789.e+") == std::string::npos) return text;
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string("''") : std::string(1, c);
  return quoted + "'";
}

std::string literal_text(const Value& value) {
  std::string text = literal_text_without_cast(value);
  bool is_plain = false;
  switch (value.type.kind) {
    case TypeKind::kUnknown:
    case TypeKind::kBoolean:
    case TypeKind::kInteger:
    case TypeKind::kText: is_plain = true; break;
    case TypeKind::kNumeric: is_plain = value.type.precision == 0 && text.find('.') != std::string::npos; break;
    default: break;
  }
  if (value.is_null()) is_plain = value.type.kind == TypeKind::kUnknown;
  return is_plain ? text : fmt::format("{}::{}", text, name_of(value.type));
}

std::vector<std::string> argument_texts(std::span<const ExpressionPtr> arguments) {
  std::vector<std::string> texts;
  for (const ExpressionPtr& argument : arguments) {
    const Value* value = argument->literal();
    const bool is_type_implied = value != nullptr && std::ranges::any_of(arguments, [&](const ExpressionPtr& other) {
                                   return other->literal() == nullptr && other->type().kind == value->type.kind;
                                 });
    texts.push_back(is_type_implied ? literal_text_without_cast(*value) : argument->text());
  }
  return texts;
}

std::string call_text(std::string_view name, std::span<const ExpressionPtr> arguments) {
  const std::vector<std::string> texts = argument_texts(arguments);
  if (name.starts_with("is ") && texts.size() == 1) return fmt::format("({} {})", texts[0], ascii_upper(name));
  if (name == "not") return fmt::format("(NOT {})", texts[0]);
  if (is_operator(name)) {
    if (texts.size() == 1) return fmt::format("({} {})", name, texts[0]);
    return fmt::format("({})", fmt::join(texts, fmt::format(" {} ", shown(name))));
  }
  return fmt::format("{}({})", name, fmt::join(texts, ", "));
}

}  // namespace weir::columnar
