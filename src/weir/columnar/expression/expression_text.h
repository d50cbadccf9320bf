// Builds the canonical text of expressions, which EXPLAIN shows and stored plans are compared by. Also has helpers for literals.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "weir/columnar/expression/expression.h"

namespace weir::columnar {

// Returns `value` as a one-row column. An untyped literal becomes text.
ColumnPtr single_row_column(const Value& value);
// Like single_row_column(), for a literal expression. All uses of a long literal share the column.
ColumnPtr literal_row(const Expression& literal);
// A literal's contribution to Expression::size().
uint64_t literal_size(const Value& value);

// Formats a literal, with a cast where the literal alone does not imply the type: 5, 5::bigint, 2.50, 'view', '2026-03-29'::date,
// NULL::text.
std::string literal_text(const Value& value);
// Formats a literal without a cast, for contexts in which another operand implies the type.
std::string literal_text_without_cast(const Value& value);
// The text of each argument. A literal has no cast if a non-literal argument has the same type.
std::vector<std::string> argument_texts(std::span<const ExpressionPtr> arguments);
// Formats a call, such as "(a + b)", "(a IS NULL)" or "lower(a)".
std::string call_text(std::string_view name, std::span<const ExpressionPtr> arguments);

}  // namespace weir::columnar
