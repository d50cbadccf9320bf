// Rebuilds missing, corrupt and outdated manifests from the segment objects. The cluster may be running.
//
// Invariants: only manifests are written, and conditionally. A segment that a readable manifest lists stays in it.
#pragma once

#include "weir/tier/cluster/survey.h"
#include "weir/tier/manifest_rebuild.h"

namespace weir::tier {

// Returns nullopt if the manifest needs no repair. `epoch` is the last known leader epoch of the partition.
// Errors: those of the store; kAlreadyExists if a leader has written the manifest in the meantime.
Task<Result<std::optional<RebuiltManifest>>> repair_manifest(ClusterStore& store, const StoredPartition& partition,
                                                             LeaderEpoch epoch, bool is_dry_run);

}  // namespace weir::tier
