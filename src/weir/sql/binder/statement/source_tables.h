// The tables of a source with a connector. Each is an object of its own, SOURCE.TABLE, whose statement is generated when the
// source is created, replaced or refreshed, and is then stored like any other.
#pragma once

#include <vector>

#include "weir/sql/binder/statement/replace.h"

namespace weir::sql {

// If the last of `all` defines a source with tables, creates, replaces and drops them in `catalog`, and appends an implicit
// statement for each change. Fails if a user has written the statement of a table.
Result<void> apply_source_tables(const StatementContext& context, Catalog& catalog, std::vector<Prepared>& all,
                                 InvalidDependents& invalid);

// Fails if `object` is a table of a source, which can only be changed through that source.
Result<void> reject_source_table(const StatementContext& context, const Identifier& name, const Object& object);

}  // namespace weir::sql
