// Group metrics for /metrics: consumer lag, share sessions, acknowledgements and dead letters.
#pragma once

#include <string>

#include "weir/coordinator/group_coordinator.h"
#include "weir/coordinator/share/share_partition_manager.h"

namespace weir::coordinator {

// Appends the lag of each group and topic to `text`. Yields after every 1,000 offsets to avoid blocking requests. The lag of a
// share partition is included only if this broker is its share coordinator.
Task<void> add_lag_metrics(std::string& text, runtime::Executor& executor, const GroupCoordinator& groups,
                           const replication::PartitionManager& partitions, const share::ShareCoordinator& states);
void add_share_metrics(std::string& text, const share::SharePartitionManager& shares);

}  // namespace weir::coordinator
