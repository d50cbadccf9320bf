#include <algorithm>

#include "weir/base/work_scope.h"
#include "weir/columnar/fixed_type.h"
#include "weir/columnar/functions/function.h"
#include "weir/columnar/hinted_error.h"

namespace weir::columnar {
namespace {

Value zero_of(TypeKind kind) {
  if (kind == TypeKind::kJsonb) return {{kind}, std::string("{}")};  // any path can be set in an empty object
  ColumnBuilder builder({kind});
  with_fixed_type(kind, [&](auto zero) { builder.add(zero); });
  return builder.finish()->value(0);
}

}  // namespace

Result<void> check_literals(const Function& function, std::span<const ExpressionPtr> arguments) {
  std::vector<ExpressionPtr> tried(arguments.begin(), arguments.end());
  const bool has_column = std::ranges::any_of(arguments, [](const ExpressionPtr& one) { return one->literal() == nullptr; });
  for (ExpressionPtr& argument : tried) {
    // Whether a path fits a constant document matters only for the rows in which no other argument is NULL.
    const Value* const known = argument->literal();
    if (known != nullptr && (!has_column || known->type.kind != TypeKind::kJsonb || known->is_null())) continue;
    if (argument->type().kind == TypeKind::kText) return {};  // no dummy string is valid as every unit or path
    argument = make_literal(zero_of(argument->type().kind));
  }
  // A NULL argument skips the call. Otherwise the call is evaluated now, which surfaces its error.
  const Result<std::optional<Value>> value = folded_value(*apply(function, std::move(tried)));
  if (value || is_work_interrupted()) return {};
  // Every text argument is a literal here. If there is only one, it caused the error.
  const auto is_text = [](const ExpressionPtr& argument) {
    return argument->type().kind == TypeKind::kText && !argument->literal()->is_null();
  };
  if (std::ranges::count_if(arguments, is_text) != 1) return fail(value.error());
  return fail_in_literal(value.error(), std::get<std::string>((*std::ranges::find_if(arguments, is_text))->literal()->datum));
}

}  // namespace weir::columnar
