// Quotes identifiers and literals for SQL text that is sent to PostgreSQL. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"

namespace weir::postgres {

// Always quotes: a"b becomes "a""b".
std::string quote_identifier(std::string_view name);
// The result has the same meaning with either value of standard_conforming_strings.
std::string quote_literal(std::string_view text);

struct TableName {
  std::string schema;  // empty if the name was not qualified
  std::string name;

  std::string quoted() const;  // for SQL: "public"."orders"
  std::string text() const;    // for messages: public.orders
  friend bool operator==(const TableName&, const TableName&) = default;
};

// Parses a comma-separated list such as `orders, sales."Order Lines"`. Unquoted names are folded to lowercase, as in SQL.
// Errors: kInvalidArgument.
Result<std::vector<TableName>> parse_table_names(std::string_view text);

}  // namespace weir::postgres
