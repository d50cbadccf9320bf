// Evaluates snapshots of a cluster with the checks of `weir doctor`. Performs no I/O.
#pragma once

#include <cstdint>

#include "weir/admin/findings.h"
#include "weir/admin/groups.h"
#include "weir/admin/nodes.h"

namespace weir::admin {

// A group is reported when its oldest unread record has reached this age.
inline constexpr int64_t kEmptyGroupStalledMs = 60'000;
inline constexpr int64_t kActiveGroupStalledMs = 300'000;

// Checks the quorum, the nodes, their disks and options, and the partitions. `snapshot` includes SnapshotParts::configs.
void check_cluster(const ClusterSnapshot& snapshot, Findings& findings);
// Reports stalled groups, and groups whose lag is unknown.
void check_groups(const Result<GroupsSnapshot>& snapshot, Findings& findings);

}  // namespace weir::admin
