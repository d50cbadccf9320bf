// Formats the rebalance history of a group as JSON for `weir group rebalances`.
#pragma once

#include <string>

#include "weir/coordinator/group_coordinator.h"

namespace weir::coordinator {

// Returns {"group":"g","state":"Stable","rebalances":[{"began":MS,"epoch":N,"what":"joined","who":"...","took_ms":N or null}]},
// newest first. Errors: kGroupIdNotFound, kNotCoordinator, kCoordinatorLoadInProgress.
Result<std::string> rebalances_json(const GroupCoordinator& groups, const std::string& group);

}  // namespace weir::coordinator
