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

template <typename Request, typename Response>
using Handler = Task<Response>(HandlerContext& context, const Request& request);

// In the order of the API keys.
Handler<protocol::ProduceRequest, protocol::ProduceResponse> produce;
Handler<protocol::FetchRequest, protocol::FetchResponse> fetch;
Handler<protocol::ListOffsetsRequest, protocol::ListOffsetsResponse> list_offsets;
Handler<protocol::MetadataRequest, protocol::MetadataResponse> metadata;
Handler<protocol::OffsetCommitRequest, protocol::OffsetCommitResponse> offset_commit;
Handler<protocol::OffsetFetchRequest, protocol::OffsetFetchResponse> offset_fetch;
Handler<protocol::FindCoordinatorRequest, protocol::FindCoordinatorResponse> find_coordinator;
Handler<protocol::JoinGroupRequest, protocol::JoinGroupResponse> join_group;
Handler<protocol::HeartbeatRequest, protocol::HeartbeatResponse> heartbeat;
Handler<protocol::LeaveGroupRequest, protocol::LeaveGroupResponse> leave_group;
Handler<protocol::SyncGroupRequest, protocol::SyncGroupResponse> sync_group;
Handler<protocol::DescribeGroupsRequest, protocol::DescribeGroupsResponse> describe_groups;
Handler<protocol::ListGroupsRequest, protocol::ListGroupsResponse> list_groups;
Handler<protocol::SaslHandshakeRequest, protocol::SaslHandshakeResponse> sasl_handshake;
Handler<protocol::ApiVersionsRequest, protocol::ApiVersionsResponse> api_versions;
Handler<protocol::CreateTopicsRequest, protocol::CreateTopicsResponse> create_topics;
Handler<protocol::DeleteTopicsRequest, protocol::DeleteTopicsResponse> delete_topics;
Handler<protocol::DeleteRecordsRequest, protocol::DeleteRecordsResponse> delete_records;
Handler<protocol::InitProducerIdRequest, protocol::InitProducerIdResponse> init_producer_id;
Handler<protocol::OffsetForLeaderEpochRequest, protocol::OffsetForLeaderEpochResponse> offset_for_leader_epoch;
Handler<protocol::AddPartitionsToTxnRequest, protocol::AddPartitionsToTxnResponse> add_partitions_to_txn;
Handler<protocol::AddOffsetsToTxnRequest, protocol::AddOffsetsToTxnResponse> add_offsets_to_txn;
Handler<protocol::EndTxnRequest, protocol::EndTxnResponse> end_txn;
Handler<protocol::WriteTxnMarkersRequest, protocol::WriteTxnMarkersResponse> write_txn_markers;
Handler<protocol::TxnOffsetCommitRequest, protocol::TxnOffsetCommitResponse> txn_offset_commit;
Handler<protocol::DescribeAclsRequest, protocol::DescribeAclsResponse> describe_acls;
Handler<protocol::DescribeConfigsRequest, protocol::DescribeConfigsResponse> describe_configs;
Handler<protocol::AlterConfigsRequest, protocol::AlterConfigsResponse> alter_configs;
Handler<protocol::AlterReplicaLogDirsRequest, protocol::AlterReplicaLogDirsResponse> alter_replica_log_dirs;
Handler<protocol::DescribeLogDirsRequest, protocol::DescribeLogDirsResponse> describe_log_dirs;
Handler<protocol::SaslAuthenticateRequest, protocol::SaslAuthenticateResponse> sasl_authenticate;
Handler<protocol::CreatePartitionsRequest, protocol::CreatePartitionsResponse> create_partitions;
Handler<protocol::CreateDelegationTokenRequest, protocol::CreateDelegationTokenResponse> create_delegation_token;
Handler<protocol::DescribeDelegationTokenRequest, protocol::DescribeDelegationTokenResponse> describe_delegation_token;
Handler<protocol::DeleteGroupsRequest, protocol::DeleteGroupsResponse> delete_groups;
Handler<protocol::IncrementalAlterConfigsRequest, protocol::IncrementalAlterConfigsResponse> incremental_alter_configs;
Handler<protocol::ListPartitionReassignmentsRequest, protocol::ListPartitionReassignmentsResponse> list_partition_reassignments;
Handler<protocol::OffsetDeleteRequest, protocol::OffsetDeleteResponse> offset_delete;
Handler<protocol::DescribeClientQuotasRequest, protocol::DescribeClientQuotasResponse> describe_client_quotas;
Handler<protocol::DescribeUserScramCredentialsRequest, protocol::DescribeUserScramCredentialsResponse>
    describe_user_scram_credentials;
Handler<protocol::DescribeQuorumRequest, protocol::DescribeQuorumResponse> describe_quorum;
Handler<protocol::DescribeClusterRequest, protocol::DescribeClusterResponse> describe_cluster;
Handler<protocol::DescribeProducersRequest, protocol::DescribeProducersResponse> describe_producers;
Handler<protocol::BrokerHeartbeatRequest, protocol::BrokerHeartbeatResponse> broker_heartbeat;
Handler<protocol::DescribeTransactionsRequest, protocol::DescribeTransactionsResponse> describe_transactions;
Handler<protocol::ListTransactionsRequest, protocol::ListTransactionsResponse> list_transactions;
Handler<protocol::ConsumerGroupHeartbeatRequest, protocol::ConsumerGroupHeartbeatResponse> consumer_group_heartbeat;
Handler<protocol::ConsumerGroupDescribeRequest, protocol::ConsumerGroupDescribeResponse> consumer_group_describe;
Handler<protocol::GetTelemetrySubscriptionsRequest, protocol::GetTelemetrySubscriptionsResponse> get_telemetry_subscriptions;
Handler<protocol::PushTelemetryRequest, protocol::PushTelemetryResponse> push_telemetry;
Handler<protocol::ListConfigResourcesRequest, protocol::ListConfigResourcesResponse> list_config_resources;
Handler<protocol::DescribeTopicPartitionsRequest, protocol::DescribeTopicPartitionsResponse> describe_topic_partitions;
Handler<protocol::ShareGroupHeartbeatRequest, protocol::ShareGroupHeartbeatResponse> share_group_heartbeat;
Handler<protocol::ShareGroupDescribeRequest, protocol::ShareGroupDescribeResponse> share_group_describe;
Handler<protocol::ShareFetchRequest, protocol::ShareFetchResponse> share_fetch;
Handler<protocol::ShareAcknowledgeRequest, protocol::ShareAcknowledgeResponse> share_acknowledge;
Handler<protocol::InitializeShareGroupStateRequest, protocol::InitializeShareGroupStateResponse> initialize_share_group_state;
Handler<protocol::ReadShareGroupStateRequest, protocol::ReadShareGroupStateResponse> read_share_group_state;
Handler<protocol::WriteShareGroupStateRequest, protocol::WriteShareGroupStateResponse> write_share_group_state;
Handler<protocol::DeleteShareGroupStateRequest, protocol::DeleteShareGroupStateResponse> delete_share_group_state;
Handler<protocol::ReadShareGroupStateSummaryRequest, protocol::ReadShareGroupStateSummaryResponse> read_share_group_state_summary;
Handler<protocol::StreamsGroupHeartbeatRequest, protocol::StreamsGroupHeartbeatResponse> streams_group_heartbeat;
Handler<protocol::StreamsGroupDescribeRequest, protocol::StreamsGroupDescribeResponse> streams_group_describe;
Handler<protocol::DescribeShareGroupOffsetsRequest, protocol::DescribeShareGroupOffsetsResponse> describe_share_group_offsets;
Handler<protocol::AlterShareGroupOffsetsRequest, protocol::AlterShareGroupOffsetsResponse> alter_share_group_offsets;
Handler<protocol::DeleteShareGroupOffsetsRequest, protocol::DeleteShareGroupOffsetsResponse> delete_share_group_offsets;
Handler<protocol::StreamsGroupTopologyDescriptionUpdateRequest, protocol::StreamsGroupTopologyDescriptionUpdateResponse>
    streams_group_topology_description_update;

}  // namespace weir::server
