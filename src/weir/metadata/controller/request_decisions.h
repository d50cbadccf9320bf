// The controller's decisions for the requests that need no state of their own. Each has one source file, and performs no I/O.
#pragma once

#include "weir/metadata/controller/decision.h"
#include "weir/metadata/controller/draft.h"
#include "weir/protocol/alter_client_quotas.h"
#include "weir/protocol/alter_partition.h"
#include "weir/protocol/alter_partition_reassignments.h"
#include "weir/protocol/alter_user_scram_credentials.h"
#include "weir/protocol/assign_replicas_to_dirs.h"
#include "weir/protocol/create_acls.h"
#include "weir/protocol/delete_acls.h"
#include "weir/protocol/elect_leaders.h"
#include "weir/protocol/list_partition_reassignments.h"

namespace weir::metadata {

// --- acls.cc ---
// CreateAcls and DeleteAcls. KIP-140, 801.

// Creating an existing ACL succeeds and writes nothing. Errors per ACL: kInvalidRequest.
Decision<protocol::CreateAclsResponse> create_acls(const ControllerContext& context, const protocol::CreateAclsRequest& request);

// Atomically deletes all ACLs that match any filter. Errors per filter: kInvalidRequest.
Decision<protocol::DeleteAclsResponse> delete_acls(const ControllerContext& context, const protocol::DeleteAclsRequest& request);

// --- alter_partition.cc ---
// AlterPartition: a partition leader requests a change of the ISR. KIP-497, 704, 841, 903.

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

// --- directories.cc ---
// AssignReplicasToDirs: a broker reports the log directory of each of its replicas. KIP-858.

// A replica assigned to an offline directory leaves the ISR. A replica that moves from an offline directory to an online one was
// recreated, so it is removed from the ELR and the last known ELR (KIP-966).
//
// Errors: kStaleBrokerEpoch, kUnsupportedVersion (metadata.version below 17). Per partition: kUnknownTopicId,
// kUnknownTopicOrPartition, kNotLeaderOrFollower (the broker has no replica).
Result<Decision<protocol::AssignReplicasToDirsResponse>> assign_replicas_to_dirs(
    const ControllerContext& context, const protocol::AssignReplicasToDirsRequest& request);

// --- elections.cc ---
// Leader elections, requested by an administrator or run periodically by the controller.

// A preferred election (type 0) makes the first replica the leader. An unclean election (type 1) gives a leaderless partition any
// available replica, even one that is missing committed records. A null list means all partitions; those that need no election
// are then omitted from the response.
//
// Errors: kInvalidRequest (unknown type). Per partition: kUnknownTopicOrPartition, kElectionNotNeeded,
// kPreferredLeaderNotAvailable, kEligibleLeadersNotAvailable.
Result<Decision<protocol::ElectLeadersResponse>> elect_leaders(const ControllerContext& context,
                                                               const protocol::ElectLeadersRequest& request);

// Moves leadership back to the preferred replicas where possible. Returns at most kElectionsPerPass records; if the limit is
// reached, more partitions may need an election.
inline constexpr size_t kElectionsPerPass = 1'000;
std::vector<MetadataRecord> rebalance_leaders(const ControllerContext& context);

// Elects a leader for every leaderless partition that has an electable replica. Runs on activation, because the previous
// controller may have left a change incomplete, and periodically, for topics that have since enabled unclean elections.
std::vector<MetadataRecord> elect_leaderless_partitions(const ControllerContext& context);

// --- quotas.cc ---
// AlterClientQuotas: sets and removes the quotas of users, client IDs and IP addresses. KIP-546, 612.

// Returns one result per entity; a rejected entity is left unchanged. Errors per entity: kInvalidRequest (a duplicate entity, an
// unknown type or invalid combination of types, an invalid IP address, or a quota name or value that is not valid for the
// entity).
Decision<protocol::AlterClientQuotasResponse> alter_client_quotas(const ControllerContext& context,
                                                                  const protocol::AlterClientQuotasRequest& request);

// --- reassignments.cc ---
// Partition reassignment. KIP-455, 860.
//
// During a reassignment the replica list holds both the target replicas and those being removed. change_partition() completes the
// reassignment when all adding replicas are in sync.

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

// --- scram.cc ---
// AlterUserScramCredentials: sets and deletes SCRAM credentials. Deleting a user's last credential also deletes the user's
// delegation tokens. Its ACLs remain, as in Kafka (removed_users.h). KIP-554, 900.

inline constexpr int32_t kScramIterationsMin = 4096;
inline constexpr int32_t kScramIterationsMax = 16384;

// The request carries the salted password; the stored keys can verify a client but not impersonate it. Errors per user:
// kDuplicateResource, kResourceNotFound, kUnacceptableCredential, kUnsupportedSaslMechanism.
Decision<protocol::AlterUserScramCredentialsResponse> alter_user_scram_credentials(
    const ControllerContext& context, const protocol::AlterUserScramCredentialsRequest& request);

}  // namespace weir::metadata
