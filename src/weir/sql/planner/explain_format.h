// The output of EXPLAIN with options. The plan text that stored state is compared by does not depend on them.
#pragma once

#include <string>

#include "weir/sql/parser/syntax.h"
#include "weir/sql/prepare.h"

namespace weir::sql {

// Without options it is explained() of statements.h. JSON is one line, so that a client receives it as one row.
std::string format_explain(const Prepared& prepared, const ExplainOptions& options);

}  // namespace weir::sql
