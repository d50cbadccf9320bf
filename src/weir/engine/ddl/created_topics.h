// Creates the missing topics of new tables and sinks, and those for dead letters and late records.
#pragma once

#include <vector>

#include "weir/engine/context.h"
#include "weir/engine/statement_result.h"
#include "weir/sql/prepare.h"

namespace weir::engine {

// `results` has one element for each statement that is not implicit, and receives the warnings.
Task<Result<void>> create_topics_of(EngineContext* context, const std::vector<sql::Prepared>* statements,
                                    std::vector<StatementResult>* results);

}  // namespace weir::engine
