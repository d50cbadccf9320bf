// Every handler: one free function, one file, handlers/NN_name.cc. Each authorises, resolves, validates, acts, answers.
// `request` lives until the returned task is done.
#pragma once

#include "weir/metadata/client_metrics.h"
#include "weir/protocol/api_messages.h"
#include "weir/server/context.h"

namespace weir::server {

// What the requests for access rules answer until there is an authorizer.
inline constexpr char kNoAuthorizer[] = "No authorizer is configured on this broker: ACLs are neither stored nor enforced.";

// Who a client is to the subscriptions for metrics.
metadata::MetricsClient metrics_client(const HandlerContext& context, Uuid instance);

Task<protocol::ProduceResponse> produce(HandlerContext& context, const protocol::ProduceRequest& request);                    // 00
Task<protocol::FetchResponse> fetch(HandlerContext& context, const protocol::FetchRequest& request);                          // 01
Task<protocol::ListOffsetsResponse> list_offsets(HandlerContext& context, const protocol::ListOffsetsRequest& request);       // 02
Task<protocol::MetadataResponse> metadata(HandlerContext& context, const protocol::MetadataRequest& request);                 // 03
Task<protocol::OffsetCommitResponse> offset_commit(HandlerContext& context, const protocol::OffsetCommitRequest& request);    // 08
Task<protocol::OffsetFetchResponse> offset_fetch(HandlerContext& context, const protocol::OffsetFetchRequest& request);       // 09
Task<protocol::FindCoordinatorResponse> find_coordinator(HandlerContext& context, const protocol::FindCoordinatorRequest& request);  // 10
Task<protocol::JoinGroupResponse> join_group(HandlerContext& context, const protocol::JoinGroupRequest& request);             // 11
Task<protocol::HeartbeatResponse> heartbeat(HandlerContext& context, const protocol::HeartbeatRequest& request);              // 12
Task<protocol::LeaveGroupResponse> leave_group(HandlerContext& context, const protocol::LeaveGroupRequest& request);          // 13
Task<protocol::SyncGroupResponse> sync_group(HandlerContext& context, const protocol::SyncGroupRequest& request);             // 14
Task<protocol::DescribeGroupsResponse> describe_groups(HandlerContext& context, const protocol::DescribeGroupsRequest& request);  // 15
Task<protocol::ListGroupsResponse> list_groups(HandlerContext& context, const protocol::ListGroupsRequest& request);          // 16
Task<protocol::SaslHandshakeResponse> sasl_handshake(HandlerContext& context, const protocol::SaslHandshakeRequest& request);  // 17
Task<protocol::ApiVersionsResponse> api_versions(HandlerContext& context, const protocol::ApiVersionsRequest& request);       // 18
Task<protocol::CreateTopicsResponse> create_topics(HandlerContext& context, const protocol::CreateTopicsRequest& request);    // 19
Task<protocol::DeleteTopicsResponse> delete_topics(HandlerContext& context, const protocol::DeleteTopicsRequest& request);    // 20
Task<protocol::DeleteRecordsResponse> delete_records(HandlerContext& context, const protocol::DeleteRecordsRequest& request); // 21
Task<protocol::InitProducerIdResponse> init_producer_id(HandlerContext& context, const protocol::InitProducerIdRequest& request);  // 22
Task<protocol::OffsetForLeaderEpochResponse> offset_for_leader_epoch(HandlerContext& context,
                                                                    const protocol::OffsetForLeaderEpochRequest& request);    // 23
Task<protocol::AddPartitionsToTxnResponse> add_partitions_to_txn(HandlerContext& context,
                                                                const protocol::AddPartitionsToTxnRequest& request);          // 24
Task<protocol::AddOffsetsToTxnResponse> add_offsets_to_txn(HandlerContext& context, const protocol::AddOffsetsToTxnRequest& request);  // 25
Task<protocol::EndTxnResponse> end_txn(HandlerContext& context, const protocol::EndTxnRequest& request);                      // 26
Task<protocol::WriteTxnMarkersResponse> write_txn_markers(HandlerContext& context, const protocol::WriteTxnMarkersRequest& request);  // 27
Task<protocol::TxnOffsetCommitResponse> txn_offset_commit(HandlerContext& context, const protocol::TxnOffsetCommitRequest& request);  // 28
Task<protocol::DescribeAclsResponse> describe_acls(HandlerContext& context, const protocol::DescribeAclsRequest& request);    // 29
Task<protocol::CreateAclsResponse> create_acls(HandlerContext& context, const protocol::CreateAclsRequest& request);          // 30
Task<protocol::DeleteAclsResponse> delete_acls(HandlerContext& context, const protocol::DeleteAclsRequest& request);          // 31
Task<protocol::DescribeConfigsResponse> describe_configs(HandlerContext& context, const protocol::DescribeConfigsRequest& request);  // 32
Task<protocol::AlterConfigsResponse> alter_configs(HandlerContext& context, const protocol::AlterConfigsRequest& request);    // 33
Task<protocol::AlterReplicaLogDirsResponse> alter_replica_log_dirs(HandlerContext& context,
                                                                   const protocol::AlterReplicaLogDirsRequest& request);      // 34
Task<protocol::DescribeLogDirsResponse> describe_log_dirs(HandlerContext& context, const protocol::DescribeLogDirsRequest& request);  // 35
Task<protocol::SaslAuthenticateResponse> sasl_authenticate(HandlerContext& context, const protocol::SaslAuthenticateRequest& request);  // 36
Task<protocol::CreatePartitionsResponse> create_partitions(HandlerContext& context, const protocol::CreatePartitionsRequest& request);  // 37
Task<protocol::CreateDelegationTokenResponse> create_delegation_token(HandlerContext& context, const protocol::CreateDelegationTokenRequest& request);  // 38
Task<protocol::DescribeDelegationTokenResponse> describe_delegation_token(HandlerContext& context, const protocol::DescribeDelegationTokenRequest& request);  // 41
Task<protocol::DeleteGroupsResponse> delete_groups(HandlerContext& context, const protocol::DeleteGroupsRequest& request);    // 42
Task<protocol::IncrementalAlterConfigsResponse> incremental_alter_configs(HandlerContext& context,
                                                                         const protocol::IncrementalAlterConfigsRequest& request);  // 44
Task<protocol::ListPartitionReassignmentsResponse> list_partition_reassignments(
    HandlerContext& context, const protocol::ListPartitionReassignmentsRequest& request);                                     // 46
Task<protocol::OffsetDeleteResponse> offset_delete(HandlerContext& context, const protocol::OffsetDeleteRequest& request);    // 47
Task<protocol::DescribeClientQuotasResponse> describe_client_quotas(HandlerContext& context,
                                                                   const protocol::DescribeClientQuotasRequest& request);     // 48
Task<protocol::DescribeUserScramCredentialsResponse> describe_user_scram_credentials(
    HandlerContext& context, const protocol::DescribeUserScramCredentialsRequest& request);                                   // 50
Task<protocol::AlterUserScramCredentialsResponse> alter_user_scram_credentials(
    HandlerContext& context, const protocol::AlterUserScramCredentialsRequest& request);                                      // 51
Task<protocol::AlterClientQuotasResponse> alter_client_quotas(HandlerContext& context, const protocol::AlterClientQuotasRequest& request);  // 49
Task<protocol::DescribeQuorumResponse> describe_quorum(HandlerContext& context, const protocol::DescribeQuorumRequest& request);  // 55
Task<protocol::BrokerHeartbeatResponse> broker_heartbeat(HandlerContext& context, const protocol::BrokerHeartbeatRequest& request);  // 63
Task<protocol::DescribeClusterResponse> describe_cluster(HandlerContext& context, const protocol::DescribeClusterRequest& request);  // 60
Task<protocol::DescribeProducersResponse> describe_producers(HandlerContext& context, const protocol::DescribeProducersRequest& request);  // 61
Task<protocol::DescribeTransactionsResponse> describe_transactions(HandlerContext& context,
                                                                  const protocol::DescribeTransactionsRequest& request);      // 65
Task<protocol::ListTransactionsResponse> list_transactions(HandlerContext& context, const protocol::ListTransactionsRequest& request);  // 66
Task<protocol::ConsumerGroupHeartbeatResponse> consumer_group_heartbeat(HandlerContext& context,
                                                                       const protocol::ConsumerGroupHeartbeatRequest& request);  // 68
Task<protocol::ConsumerGroupDescribeResponse> consumer_group_describe(HandlerContext& context,
                                                                     const protocol::ConsumerGroupDescribeRequest& request);  // 69
Task<protocol::GetTelemetrySubscriptionsResponse> get_telemetry_subscriptions(
    HandlerContext& context, const protocol::GetTelemetrySubscriptionsRequest& request);                                      // 71
Task<protocol::PushTelemetryResponse> push_telemetry(HandlerContext& context, const protocol::PushTelemetryRequest& request); // 72
Task<protocol::ListConfigResourcesResponse> list_config_resources(HandlerContext& context,
                                                                 const protocol::ListConfigResourcesRequest& request);        // 74
Task<protocol::StreamsGroupHeartbeatResponse> streams_group_heartbeat(HandlerContext& context,
                                                                     const protocol::StreamsGroupHeartbeatRequest& request);  // 88
Task<protocol::StreamsGroupDescribeResponse> streams_group_describe(HandlerContext& context,
                                                                   const protocol::StreamsGroupDescribeRequest& request);  // 89
Task<protocol::DescribeTopicPartitionsResponse> describe_topic_partitions(HandlerContext& context,
                                                                         const protocol::DescribeTopicPartitionsRequest& request);  // 75
Task<protocol::ShareFetchResponse> share_fetch(HandlerContext& context, const protocol::ShareFetchRequest& request);          // 78
Task<protocol::ShareAcknowledgeResponse> share_acknowledge(HandlerContext& context, const protocol::ShareAcknowledgeRequest& request);  // 79
Task<protocol::InitializeShareGroupStateResponse> initialize_share_group_state(
    HandlerContext& context, const protocol::InitializeShareGroupStateRequest& request);  // 83
Task<protocol::ReadShareGroupStateResponse> read_share_group_state(
    HandlerContext& context, const protocol::ReadShareGroupStateRequest& request);  // 84
Task<protocol::WriteShareGroupStateResponse> write_share_group_state(
    HandlerContext& context, const protocol::WriteShareGroupStateRequest& request);  // 85
Task<protocol::DeleteShareGroupStateResponse> delete_share_group_state(
    HandlerContext& context, const protocol::DeleteShareGroupStateRequest& request);  // 86
Task<protocol::ReadShareGroupStateSummaryResponse> read_share_group_state_summary(
    HandlerContext& context, const protocol::ReadShareGroupStateSummaryRequest& request);  // 87
Task<protocol::ShareGroupHeartbeatResponse> share_group_heartbeat(
    HandlerContext& context, const protocol::ShareGroupHeartbeatRequest& request);  // 76
Task<protocol::ShareGroupDescribeResponse> share_group_describe(
    HandlerContext& context, const protocol::ShareGroupDescribeRequest& request);  // 77
Task<protocol::DescribeShareGroupOffsetsResponse> describe_share_group_offsets(
    HandlerContext& context, const protocol::DescribeShareGroupOffsetsRequest& request);  // 90
Task<protocol::AlterShareGroupOffsetsResponse> alter_share_group_offsets(
    HandlerContext& context, const protocol::AlterShareGroupOffsetsRequest& request);  // 91
Task<protocol::DeleteShareGroupOffsetsResponse> delete_share_group_offsets(
    HandlerContext& context, const protocol::DeleteShareGroupOffsetsRequest& request);  // 92
Task<protocol::StreamsGroupTopologyDescriptionUpdateResponse> streams_group_topology_description_update(
    HandlerContext& context, const protocol::StreamsGroupTopologyDescriptionUpdateRequest& request);  // 93

}  // namespace weir::server
