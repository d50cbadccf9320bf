// INSERT ... ON CONFLICT.
#pragma once

#include <span>

#include "weir/sql/binder/statement/statements.h"

namespace weir::sql {

// `prepared` is the statement without the clause. `assigned` are the columns of DO UPDATE SET.
Result<void> apply_conflict_clause(const StatementContext& context, const InsertStatement& statement,
                                   std::span<const size_t> assigned, Prepared& prepared);

}  // namespace weir::sql
