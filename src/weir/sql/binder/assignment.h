// Values for the columns of a table: converted as PostgreSQL does it for an assignment.
#pragma once

#include <string>

#include "weir/sql/binder/binder.h"

namespace weir::sql {

// `value` as one of the column's type, for something that is written into it. Errors: it does not convert by itself.
Result<ExpressionPtr> cast_for_assignment(const SourceText& text, Span at, ExpressionPtr value, const columnar::Field& column);

// What DEFAULT says, `otherwise` as it was typed, for the statement in `asked`.
Result<columnar::Value> default_value(const std::string& default_text, const columnar::Field& column, const SourceText& inner);

// Of an error with a line and a caret: its sentence.

}  // namespace weir::sql
