// Continues a replica's log at the end of the partition's tiered records, without downloading them.
#pragma once

#include "weir/tier/partition_objects.h"
#include "weir/tier/replica_role.h"

namespace weir::tier {

// Does nothing if the log has reached that end.
Task<Result<void>> restart_after_tier(runtime::Environment& env, ReplicaRole role, PartitionObjects& objects,
                                      const Manifest& manifest);

// Only ended transactions are uploaded, so one that is open in tiered records has lost its marker with the local segments.
bool has_lost_markers(const storage::Log& log);
// Appends those markers to the log of a leader that accepts no requests yet.
Task<Result<void>> replace_lost_markers(runtime::Environment& env, codec::Codecs& codecs, ReplicaRole role,
                                        PartitionObjects& objects, const Manifest& manifest);

}  // namespace weir::tier
