// AlterPartition: a partition leader requests a change of the ISR. KIP-497, 704, 841, 903.
#pragma once

#include "weir/metadata/controller/decision.h"
#include "weir/protocol/alter_partition.h"

namespace weir::metadata {

// Handles versions 2 and 3. A successful result carries the new state of the partition. The request fails with kStaleBrokerEpoch;
// a partition fails with:
// - kUnknownTopicId, kUnknownTopicOrPartition.
// - kNotController: the leader has a later epoch than this controller knows.
// - kFencedLeaderEpoch, kInvalidUpdateVersion: the leader epoch or the partition epoch is stale.
// - kInvalidRequest: the sender is not the leader, the ISR omits the leader or contains a non-replica, or the ISR has several
//   members during recovery.
// - kIneligibleReplica: a member is fenced, is shutting down, or has restarted.
// - kNewLeaderElected: the change completed a reassignment that removes the leader.
Result<Decision<protocol::AlterPartitionResponse>> alter_partition(const ControllerContext& context,
                                                                   const protocol::AlterPartitionRequest& request);

}  // namespace weir::metadata
