// Prints a syntax tree as fully parenthesized SQL: `a + b * c` becomes "(a + (b * c))".
//
// The parser's test checks that PostgreSQL builds the same tree from this text as from the original.
#pragma once

#include <string>
#include <string_view>

#include "weir/sql/parser/syntax.h"

namespace weir::sql {

std::string print(const Expr& expr);
std::string print(const Select& query);
std::string print(const std::vector<OrderItem>& order);  // without ORDER BY
std::string print_list(const std::vector<ExprPtr>& exprs, size_t from = 0);
// Adds double quotes if the name needs them.
std::string print_name(std::string_view name);
std::string print_quoted_name(std::string_view name);
// The name of an object, which begins with `schema` and a dot unless that is empty.
std::string print_object_name(std::string_view schema, std::string_view name);
// Prints a string literal.
std::string print_string(std::string_view text);
// Encloses `text` in `quote`, which is doubled where it occurs in the text.
std::string quoted_with(std::string_view text, char quote);

}  // namespace weir::sql
