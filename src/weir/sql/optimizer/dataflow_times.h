// What the readers and the users of a materialized view, a sink or an alert need to know about its time columns. No I/O.
#pragma once

#include <string>
#include <vector>

#include "weir/sql/optimizer/column_lags.h"
#include "weir/sql/optimizer/physical_plan.h"

namespace weir::sql {

struct DataflowTimes {
  PlanLags lags = {};
  std::vector<streams::WatermarkColumn> confirmed_columns = {};  // the watermark columns that `lags` confirm
  std::vector<streams::WatermarkColumn> assumed_columns = {};    // those that the result would have if all windows closed
  bool depends_on_assumption = false;                            // PhysicalContext::assumes_watermarks() may affect the plan

  // Each message continues a sentence about the object, and is empty if it does not apply.
  std::string warning = {};   // for CREATE
  std::string notice = {};    // for CREATE
  std::string outdated = {};  // for every reader: the current planner would avoid a wrong result. Names no column or object
};

// `physical` is the plan that physical_plan() has returned for the other arguments.
DataflowTimes times_of_dataflow(const streams::PlanPtr& logical, const streams::PlanNode& physical,
                                const PhysicalContext& context);

}  // namespace weir::sql
