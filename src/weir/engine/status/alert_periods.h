// Reads the firing periods of the alerts that a caller may read, and finds the alerts that relate to a dashboard's panels.
#pragma once

#include <vector>

#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/period_query.h"

namespace weir::engine {

class Privileges;

// An alert that cannot be loaded does not fail the others. Errors: kNotFound if the caller cannot read such a dashboard.
Task<Result<std::vector<AlertPeriods>>> read_alert_periods(CurrentReads deployment, Privileges* privileges, PeriodQuery query,
                                                           auth::Caller caller);

}  // namespace weir::engine
