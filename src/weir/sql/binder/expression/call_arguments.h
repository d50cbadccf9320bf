// Named arguments and VARIADIC arrays in calls of built-in functions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/columnar/expression/expression.h"
#include "weir/sql/parser/query_syntax.h"

namespace weir::sql {

// Whether `expr` is `VARIADIC operand` or `name => operand`.
bool is_marked_argument(const Expr& expr);

// Turns `call`, whose operands are bound in `arguments`, into an ordinary call. This may replace `function`.
Result<void> resolve_marked_arguments(const SourceText& text, const Expr& call, std::string& function,
                                      std::vector<columnar::ExpressionPtr>& arguments);

// The elements of a constant array or of ARRAY[...]. Nullopt for any other value, and for more than 1,000 elements.
std::optional<std::vector<columnar::ExpressionPtr>> written_elements(const columnar::Expression& array);

}  // namespace weir::sql
