// INSERT ... ON CONFLICT, and the table option on_conflict.
#pragma once

#include <span>

#include "weir/sql/binder/statement/statements.h"

namespace weir::sql {

// Sets InsertRows::on_conflict of `prepared`, if the statement is conditional. `assigned` are the columns of DO UPDATE SET.
Result<void> bind_conflict_action(const StatementContext& context, const InsertStatement& statement,
                                  std::span<const size_t> assigned, Prepared& prepared);

}  // namespace weir::sql
