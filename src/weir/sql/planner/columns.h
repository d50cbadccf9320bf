// Conversions between the columns of a plan step and expressions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/columnar/expression/expression.h"

namespace weir::sql {

// A reference to column `index` of `schema`. Its text is the column's name, quoted if it would be ambiguous.
columnar::ExpressionPtr column_of(const columnar::Schema& schema, size_t index);
std::vector<columnar::ExpressionPtr> columns_of(const columnar::Schema& schema);
std::vector<std::string> names_of_fields(const columnar::Schema& schema);
// The column's index if `expression` is a plain column reference.
std::optional<size_t> as_column(const columnar::Expression& expression);
// The indexes of the columns that `expression` reads, without duplicates.
std::vector<size_t> columns_read(const columnar::Expression& expression);
// Sets the flags of these columns, which begin at `first`. `expression` may be null.
void mark_used(std::vector<bool>& used, const columnar::ExpressionPtr& expression, size_t first = 0);

}  // namespace weir::sql
