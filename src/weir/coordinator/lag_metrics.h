// What /metrics says of groups: how far they are behind, and what became of the records of share groups.
#pragma once

#include <string>

#include "weir/coordinator/group_coordinator.h"
#include "weir/coordinator/share/share_partition_manager.h"

namespace weir::coordinator {

// One value for each group and topic: looked up now, a thousand positions at a time so that others are served meanwhile. Share
// groups have theirs where this broker keeps their state.
Task<void> add_lag_metrics(std::string& text, runtime::Executor& executor, const GroupCoordinator& groups,
                           const replication::PartitionManager& partitions, const share::ShareCoordinator& states);
void add_share_metrics(std::string& text, const share::SharePartitionManager& shares);

}  // namespace weir::coordinator
