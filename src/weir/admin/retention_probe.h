// Collects the offsets of consumer groups and topics for the retention check of `weir doctor` (retention.h).
//
// Errors: none; what cannot be checked becomes a warning.
#pragma once

#include <vector>

#include "weir/admin/groups.h"
#include "weir/admin/retention.h"

namespace weir::admin {

// Checks the groups and the other `readers`, which are views.
Task<Findings> check_cluster_retention(client::Cluster* cluster, const GroupsSnapshot* groups, std::vector<TopicReader> readers,
                                       runtime::StopToken stop);

}  // namespace weir::admin
