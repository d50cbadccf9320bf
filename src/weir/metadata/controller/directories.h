// AssignReplicasToDirs: a broker reports the log directory of each of its replicas. KIP-858.
#pragma once

#include "weir/metadata/controller/decision.h"
#include "weir/protocol/assign_replicas_to_dirs.h"

namespace weir::metadata {

// A replica assigned to an offline directory leaves the ISR. A replica that moves from an offline directory to an online one was
// recreated, so it is removed from the ELR and the last known ELR (KIP-966).
//
// Errors: kStaleBrokerEpoch, kUnsupportedVersion (metadata.version below 17). Per partition: kUnknownTopicId,
// kUnknownTopicOrPartition, kNotLeaderOrFollower (the broker has no replica).
Result<Decision<protocol::AssignReplicasToDirsResponse>> assign_replicas_to_dirs(
    const ControllerContext& context, const protocol::AssignReplicasToDirsRequest& request);

}  // namespace weir::metadata
