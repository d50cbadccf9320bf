// Formats the steps of a running materialized view, sink or alert, for EXPLAIN and SHOW STATISTICS. Performs no I/O.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/catalog/definitions.h"
#include "weir/streams/step_statistics.h"

namespace weir::engine {

columnar::Schema statistics_columns();

// `statistics` is the result of Dataflow::statistics(). The steps of a dataflow that has released its state are shown with zeros.
std::vector<std::vector<columnar::Value>> statistics_rows(const DataflowDefinition& dataflow,
                                                          std::vector<streams::StepStatistics> statistics);
std::string explain_dataflow(const DataflowDefinition& dataflow, std::vector<streams::StepStatistics> statistics,
                             const sql::ExplainStyle& style, const sql::Catalog& catalog);

}  // namespace weir::engine
