// A recursive descent parser for a subset of PostgreSQL's grammar, with RisingWave's syntax for streaming.
//
// Invariants: expressions and queries nest at most kDepthMax deep, which bounds the stack. Chains of operators are parsed in
// loops.
//
// Errors: kInvalidArgument, as built by `SourceText::error_at`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/sql/parser/syntax.h"
#include "weir/sql/parser/token_stream.h"

namespace weir::sql {

// Parses the next statement. Returns nullopt at the end of the text. Each topics.NAME reference is appended to `topics`, even if
// a syntax error occurs later in the statement.
Result<std::optional<Statement>> parse_statement(TokenStream& in, std::vector<std::string>* topics = nullptr);

Result<std::optional<Statement>> parse_first_statement(const SourceText& text);
// The name in a CREATE statement that has a CreateMode, even after EXPLAIN. It is empty for EXPLAIN SELECT and for an index
// without a name. Null for other statements.
const Identifier* created_name(const Statement& statement);

}  // namespace weir::sql
