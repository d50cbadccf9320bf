// A tree as SQL text with every parenthesis that its shape implies: `a + b * c` is "(a + (b * c))".
//
// PostgreSQL's parser reads the same from it as from the original: the test of our parser.
#pragma once

#include <string>
#include <string_view>

#include "weir/sql/parser/syntax.h"

namespace weir::sql {

std::string print(const Expr& expr);
std::string print(const Select& query);
std::string print(const std::vector<OrderItem>& order);  // without ORDER BY
// In double quotes where it needs them.
std::string print_name(std::string_view name);
std::string print_quoted_name(std::string_view name);
// In single quotes.
std::string print_string(std::string_view text);

}  // namespace weir::sql
