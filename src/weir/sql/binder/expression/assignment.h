// Converts values to the types of a table's columns, by PostgreSQL's rules for assignment casts.
#pragma once

#include <string>

#include "weir/sql/binder/expression/binder.h"

namespace weir::sql {

// Casts `value` to the type of `column`. Fails if no assignment cast exists.
Result<ExpressionPtr> cast_for_assignment(const SourceText& text, Span at, ExpressionPtr value, const columnar::Field& column);

// Binds the DEFAULT expression `default_text` with the time, user and budget of the statement in `statement_text`. The result is
// a literal unless it calls gen_random_uuid().
Result<ExpressionPtr> default_expression(const std::string& default_text, const columnar::Field& column,
                                         const SourceText& statement_text);
// One value of that expression.
Result<columnar::Value> default_value(const std::string& default_text, const columnar::Field& column,
                                      const SourceText& statement_text);

}  // namespace weir::sql
