// Which part of a topic can hold what a query asks for. Pure.
#pragma once

#include "weir/sql/binder/binder.h"
#include "weir/streams/plan.h"

namespace weir::sql {

// From conditions of WHERE on _partition, _offset and _timestamp that all must be true. What cannot be told asks for everything.
streams::ScanRange scan_range_of(const SourceText& text, const Expr& where);

}  // namespace weir::sql
