// Casts to interval with fields or a precision: INTERVAL '1 2:03' DAY TO MINUTE.
#pragma once

#include "weir/columnar/expression/expression.h"
#include "weir/sql/parser/interval_modifiers.h"

namespace weir::sql {

// The fields decide how a literal is read, and smaller fields than the last are dropped. Errors have no position.
Result<columnar::ExpressionPtr> make_interval_cast(columnar::ExpressionPtr value, const IntervalModifiers& modifiers);

}  // namespace weir::sql
