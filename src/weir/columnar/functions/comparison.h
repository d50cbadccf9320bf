// The SQL ordering of values: numbers by value, text by bytes, and NaN above all other numbers.
#pragma once

#include <string_view>

#include "weir/columnar/functions/function.h"

namespace weir::columnar {

// Returns a negative, zero or positive result. Both values must have type `kind` and must not be NULL.
int compare_at(TypeKind kind, const Operand& a, uint32_t row_a, const Operand& b, uint32_t row_b);

int compare_intervals(const Interval& a, const Interval& b);

}  // namespace weir::columnar
