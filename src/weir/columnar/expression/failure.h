// Row errors as values, so that a plan can carry them with its rows and report them later (sql/optimizer/deferred_errors.h).
// A failure is a text with the SQLSTATE and the reason of an error, or NULL if there is none.
//
// Within the operand of the first three expressions, AND and OR do not depend on the order of their operands: an error counts
// only if no other operand of an AND is false or NULL, or no other operand of an OR is true.
#pragma once

#include <string_view>

#include "weir/columnar/expression/expression.h"

namespace weir::columnar {

// The values of Expression::function().
inline constexpr std::string_view kValueOrNull = "value_or_null";
inline constexpr std::string_view kTrueOrFailed = "true_or_failed";
inline constexpr std::string_view kFailureOf = "failure_of";
inline constexpr std::string_view kUnlessFailed = "unless_failed";

// These three report no error. Their can_fail() is that of the operand, which keeps them from being evaluated for further rows.
ExpressionPtr make_value_or_null(ExpressionPtr value);
ExpressionPtr make_true_or_failed(ExpressionPtr condition);
ExpressionPtr make_failure_of(ExpressionPtr value);
// Reports `failure` as the error of its row.
ExpressionPtr make_unless_failed(ExpressionPtr value, ExpressionPtr failure);

// Whether this thread evaluates the operand of one of the first three expressions.
bool is_catching_errors();
// `values` with `replacement` in the rows that have an error.
ColumnPtr with_failed_rows_replaced(ColumnPtr values, const RowErrors& errors, const Value& replacement);
// The failure for the first error of each row.
ColumnPtr failure_column(const RowErrors& errors, uint32_t rows);

}  // namespace weir::columnar
