// Derives from a WHERE clause the range of a topic that a query must scan. No I/O.
#pragma once

#include "weir/sql/binder/expression/binder.h"
#include "weir/streams/plan.h"

namespace weir::sql {

// Uses the conjuncts on _partition, _offset and _timestamp. Any other condition leaves the range unrestricted.
streams::ScanRange scan_range_of(const SourceText& text, const Expr& where);

}  // namespace weir::sql
