// Columns of a step of a plan as expressions, and the other way round.
#pragma once

#include <optional>

#include "weir/columnar/expression/expression.h"

namespace weir::sql {

// Column `index` of `schema`. Its text is the name, in double quotes where it could be taken for something else.
columnar::ExpressionPtr column_of(const columnar::Schema& schema, size_t index);
std::vector<columnar::ExpressionPtr> columns_of(const columnar::Schema& schema);
// The number of the column that `expression` is, when it is nothing more.
std::optional<size_t> as_column(const columnar::Expression& expression);
// Numbers of the columns that it reads, each once.
std::vector<size_t> columns_read(const columnar::Expression& expression);

}  // namespace weir::sql
