// Writes the query and the key of an alert on a panel (docs/dashboards.md, "Alerts from panels"). No I/O.
//
// Invariants: the query has one row per key, and the planner can tell, so that a new value continues a firing. The exception is
// a query that only filters records, each of which is an event of its own.
#pragma once

#include <string>

#include "weir/console/panel_alert/request.h"

namespace weir::console {

// The response of POST /api/panel-alert. A choice that cannot apply is its field `problem`. Errors: kInvalidArgument.
Result<std::string> panel_alert_json(const PanelAlertRequest& request);

}  // namespace weir::console
