// What people type that does not work here: words of later versions and of other engines, each with what to write instead.
#pragma once

#include <span>
#include <string_view>

#include "weir/sql/parser/lexer.h"

namespace weir::sql {

struct UnsupportedSyntax {
  std::string_view words;  // in lower case, one space between
  std::string_view summary;
  std::string_view hint;                            // what to do instead
  SqlState state = SqlState::kFeatureNotSupported;  // kSyntaxError where PostgreSQL does not know the words either
};

// For the tokens from the first on; null when nothing is known of them.
const UnsupportedSyntax* unsupported_statement(std::span<const Token> tokens);
const UnsupportedSyntax* unsupported_object_kind(std::span<const Token> tokens);  // behind CREATE
const UnsupportedSyntax* unsupported_clause(std::span<const Token> tokens);
const UnsupportedSyntax* unsupported_expression(std::span<const Token> tokens);

}  // namespace weir::sql
