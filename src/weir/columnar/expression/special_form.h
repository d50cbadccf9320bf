// Special forms: constructs that are not ordinary functions, because they are variadic or do not evaluate all their arguments.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "weir/columnar/expression/expression.h"

namespace weir::columnar {

using SpecialFormFactory = Result<ExpressionPtr> (*)(std::string_view name, std::vector<ExpressionPtr> arguments);
struct SpecialForm {
  std::string_view name;
  size_t arguments_min;
  size_t arguments_max;
  SpecialFormFactory make;
};
std::span<const SpecialForm> special_forms();
// Null when `name` is an ordinary function or operator.
const SpecialForm* find_special_form(std::string_view name);

Result<ExpressionPtr> make_junction(std::string_view name, std::vector<ExpressionPtr> arguments);  // and, or
Result<ExpressionPtr> make_in(std::string_view name, std::vector<ExpressionPtr> arguments);
Result<ExpressionPtr> make_coalesce(std::string_view name, std::vector<ExpressionPtr> arguments);
Result<ExpressionPtr> make_nullif(std::string_view name, std::vector<ExpressionPtr> arguments);
Result<ExpressionPtr> make_min_max(std::string_view name, std::vector<ExpressionPtr> arguments);  // greatest, least
Result<ExpressionPtr> make_concat(std::string_view name, std::vector<ExpressionPtr> arguments);   // concat, concat_ws

// CAST from, to and between arrays.
Result<ExpressionPtr> make_array_cast(ExpressionPtr value, Type type);

// A cast that changes only Type::oid_alias.
ExpressionPtr make_oid_cast(ExpressionPtr value, Type type);

// Requires `value` to be a boolean. `construct` appears in the error message: "argument of WHERE must be type boolean, not type
// integer".
Result<ExpressionPtr> as_condition(std::string_view construct, ExpressionPtr value);

// The same for the FILTER clause of an aggregate, which may be null.
inline Result<ExpressionPtr> as_filter(ExpressionPtr filter) {
  return filter == nullptr ? filter : as_condition("FILTER", filter);
}

// Casts an untyped literal to text.
inline Result<ExpressionPtr> with_known_type(ExpressionPtr value) {
  if (value->type().kind != TypeKind::kUnknown) return value;
  return make_cast(std::move(value), {TypeKind::kText});
}

}  // namespace weir::columnar
