// Partition reassignment. KIP-455, 860.
//
// During a reassignment the replica list holds both the target replicas and those being removed. change_partition() completes the
// reassignment when all adding replicas are in sync.
#pragma once

#include "weir/metadata/controller/draft.h"
#include "weir/protocol/alter_partition_reassignments.h"
#include "weir/protocol/list_partition_reassignments.h"

namespace weir::metadata {

// Starts, replaces or, with null replicas, cancels reassignments. Errors per partition: kUnknownTopicOrPartition,
// kInvalidReplicaAssignment (check_assignment() failed, or canceling would lose records), kInvalidReplicationFactor (the
// replication factor would change, and the request forbids that), kNoReassignmentInProgress, kPolicyViolation (more than
// kRecordsPerChangeMax records).
Result<Decision<protocol::AlterPartitionReassignmentsResponse>> alter_partition_reassignments(
    const ControllerContext& context, const protocol::AlterPartitionReassignmentsRequest& request);

// Starts or replaces the reassignment of one partition. Errors: as above.
Result<void> start_reassignment(Draft& draft, const std::string& topic, PartitionIndex index, std::vector<BrokerId> replicas);

// Lists the reassignments in progress, for all topics or the given partitions. Any node can serve this request.
protocol::ListPartitionReassignmentsResponse list_partition_reassignments(
    const MetadataImage& image, const protocol::ListPartitionReassignmentsRequest& request);

}  // namespace weir::metadata
