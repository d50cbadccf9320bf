// Syntax of PostgreSQL and of other streaming engines that Weir does not support, with an error message and a hint for each.
#pragma once

#include <span>
#include <string_view>

#include "weir/sql/parser/lexer.h"

namespace weir::sql {

struct UnsupportedSyntax {
  std::string_view words;  // lowercase, separated by single spaces
  std::string_view summary;
  std::string_view hint;                            // what to do instead
  SqlState state = SqlState::kFeatureNotSupported;  // kSyntaxError if PostgreSQL rejects the syntax too
};

// Each function matches the start of `tokens` and returns null if no entry matches.
const UnsupportedSyntax* unsupported_statement(std::span<const Token> tokens);
const UnsupportedSyntax* unsupported_object_kind(std::span<const Token> tokens);  // after CREATE
const UnsupportedSyntax* unsupported_clause(std::span<const Token> tokens);
// Clauses whose first word is also a valid alias. They are recognized only after a syntax error.
const UnsupportedSyntax* unsupported_alias_clause(std::span<const Token> tokens);
const UnsupportedSyntax* unsupported_expression(std::span<const Token> tokens);

}  // namespace weir::sql
