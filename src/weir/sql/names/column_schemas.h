// Resolves the schema in schema.table.column and schema.table.*, as PostgreSQL does. Pure.
//
// The binder knows a relation only by its name or its alias. If a statement needs the schemas to tell two relations apart, its
// text therefore gets aliases before it is bound and stored. Every release then plans the stored text in the same way.
#pragma once

#include <string>

#include "weir/sql/names/resolved_text.h"
#include "weir/sql/parser/syntax.h"

namespace weir::sql {

// Returns whether the statement needs with_table_aliases(). With `marks_unknown`, it sets Expr::has_unknown_schema().
//
// Errors: 42P09 for a table name without its schema that could mean two relations.
Result<bool> check_column_schemas(const SourceText& text, const Statement& statement, bool marks_unknown);
// What follows an error is left as it is.
ResolvedText with_table_aliases(const SourceText& text);
// A column that the binder would look up in another relation than the one that its schema selects. Empty if there is none. Only
// the statements that release 0.5.0 stored can have one.
std::string misread_column_of(const Statement& statement);

}  // namespace weir::sql
