// Makes a stopped node the only voter of its cluster, after the majority of the metadata quorum was lost permanently.
//
// The only change is a new metadata snapshot. Its epoch is more than raft::kEpochJumpMax ahead, so a node with the old metadata
// log can neither follow the recovered quorum nor win an election in it.
//
// Owner: weir cluster recover.
//
// Invariants:
// - The log directories are locked for as long as the plan exists.
// - The snapshot appears atomically, so a crash leaves the node either unchanged or recovered.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/metadata/recovery.h"
#include "weir/raft/quorum.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/task.h"

namespace weir::node {

struct RecoveryPlan {
  std::string cluster_id;
  std::string metadata_log;  // its path
  raft::Voter survivor;
  bool is_needed = false;  // false if the node is already the only voter; the fields below are then unset
  std::vector<BrokerId> lost;
  std::vector<BrokerId> kept;  // the other nodes that remain members
  Offset metadata_end{0};
  TimestampMs metadata_timestamp = kNoTimestamp;  // of the last metadata record on this node
  metadata::RecoveredMetadata metadata;
  raft::SnapshotId snapshot;
  std::vector<std::unique_ptr<runtime::FileLock>> locks;
};

// Changes nothing. `dirs` are the node's log directories, with the metadata log in the first. An empty `lost` stands for all
// other voters. Errors: kLocked (the node is running), kNotFound (no metadata), kInvalidArgument (`lost` names this or an unknown
// node), kInvalidRequest (another voter or a lost node is reachable), kMalformedFile, kDiskError; propagates errors from
// metadata::recover_metadata().
runtime::Task<Result<RecoveryPlan>> plan_recovery(runtime::Environment& environment, std::vector<std::string> dirs,
                                                  std::set<BrokerId> lost);

// Errors: kDiskError, kNoSpace.
runtime::Task<Result<void>> apply_recovery(runtime::Environment& environment, const RecoveryPlan* plan);

}  // namespace weir::node
