// The output of EXPLAIN: the steps of the plan, then notes on keys, order and state. It is independent of the plan text that
// identifies stored state.
#pragma once

#include <string>

#include "weir/sql/parser/syntax.h"
#include "weir/sql/prepare.h"

namespace weir::sql {

// JSON output is a single line, so that a client receives it as one row.
std::string format_explain(const Prepared& prepared, const ExplainOptions& options);

}  // namespace weir::sql
