// Group metrics for /metrics: consumer lag, share sessions and acknowledgements.
#pragma once

#include <string>

#include "weir/coordinator/group_coordinator.h"
#include "weir/coordinator/share/share_partition_manager.h"

namespace weir::coordinator {

// Adds one value per group and topic. Yields after every thousand offsets so that requests are served meanwhile. The lag of a
// share partition is included only if this broker is its share coordinator.
Task<void> add_lag_metrics(std::string& text, runtime::Executor& executor, const GroupCoordinator& groups,
                           const replication::PartitionManager& partitions, const share::ShareCoordinator& states);
void add_share_metrics(std::string& text, const share::SharePartitionManager& shares);

}  // namespace weir::coordinator
