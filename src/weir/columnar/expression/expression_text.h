// How expressions say themselves: the words of EXPLAIN, by which plans are compared too.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "weir/columnar/expression/expression.h"

namespace weir::columnar {

// A column of one row; an unknown literal becomes text.
ColumnPtr one_row(const Value& value);
// The same for an expression with a literal(). All uses of a long literal share the column.
ColumnPtr literal_row(const Expression& literal);
// What a literal adds to Expression::size().
uint64_t literal_size(const Value& value);

// With its type where the digits alone do not say it: 5, 5::bigint, 2.50, 'view', '2026-03-29'::date, NULL::text.
std::string literal_text(const Value& value);
// Without its type: for places where something beside it has the same type.
std::string bare_text(const Value& value);
// "a, b": literals are bare when an argument that is none has their type.
std::vector<std::string> argument_texts(std::span<const ExpressionPtr> arguments);
// "(a + b)", "(a IS NULL)", "lower(a)".
std::string call_text(std::string_view name, std::span<const ExpressionPtr> arguments);
std::string joined(std::span<const std::string> texts, std::string_view between);

}  // namespace weir::columnar
