// The requests and responses of GET /api/active-firings and /api/dashboards/NAME/annotations: docs/http.md. No I/O.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/object_status.h"
#include "weir/engine/period_query.h"
#include "weir/http/message.h"

namespace weir::console {

// Errors: kInvalidArgument.
Result<engine::PeriodQuery> period_query_of(const http::Request& request);
std::string periods_json(const engine::PeriodQuery& query, const std::vector<engine::ObjectStatus>& objects,
                         const std::vector<engine::AlertPeriods>& alerts);

}  // namespace weir::console
