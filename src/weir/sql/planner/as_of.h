// Plans `relation AS OF time` in an ad hoc query: the relation as it was when its topics had only the records with a timestamp
// up to that time. No I/O.
//
// Materialized views are replaced by their queries, now() by the time, and sources by replayed ones (replayed_source.h). The
// engine filters the records of a replayed source, and verifies that none of them has been deleted.
//
// Errors: kInvalidArgument, positioned at the time, if it is not a constant timestamp or the relation cannot be replayed.
#pragma once

#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/sql/catalog.h"
#include "weir/sql/parser/syntax.h"

namespace weir::sql {

// `plan` is the relation's plan; the result has the same schema and keys. Appends the objects that the replay reads to `reads`,
// without duplicates.
Result<streams::PlanPtr> plan_as_of(const SourceText& text, const Catalog& catalog, const streams::PlanPtr& plan,
                                    const Expr& time, std::vector<std::string>& reads);

}  // namespace weir::sql
