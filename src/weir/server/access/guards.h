// The authorization check (guard) of each API. A guard removes the unauthorized items from a request and builds their errors, so
// the handler never sees a name that the caller is not authorized for. KIP-11, 140, 290.
//
// An API without a guard does not compile (handler_table.cc). Handlers that list resources filter the list themselves.
#pragma once

#include <iterator>

#include "weir/protocol/api_messages.h"
#include "weir/server/context.h"

namespace weir::server::access {

// Returns false if `denied` is the complete response. Otherwise the handler runs and `denied` is merged into its response.
#define WEIR_GUARDED(Name) \
  bool guard(HandlerContext& context, protocol::Name##Request& request, protocol::Name##Response& denied);

// topics.cc
WEIR_GUARDED(Produce)
WEIR_GUARDED(Fetch)
WEIR_GUARDED(ListOffsets)
WEIR_GUARDED(DeleteRecords)
WEIR_GUARDED(OffsetForLeaderEpoch)
WEIR_GUARDED(DescribeProducers)
WEIR_GUARDED(CreateTopics)
WEIR_GUARDED(DeleteTopics)
WEIR_GUARDED(CreatePartitions)
// groups.cc
WEIR_GUARDED(OffsetCommit)
WEIR_GUARDED(OffsetFetch)
WEIR_GUARDED(FindCoordinator)
WEIR_GUARDED(JoinGroup)
WEIR_GUARDED(Heartbeat)
WEIR_GUARDED(LeaveGroup)
WEIR_GUARDED(SyncGroup)
WEIR_GUARDED(DescribeGroups)
WEIR_GUARDED(DeleteGroups)
WEIR_GUARDED(OffsetDelete)
WEIR_GUARDED(ConsumerGroupHeartbeat)
WEIR_GUARDED(ConsumerGroupDescribe)
WEIR_GUARDED(ShareGroupHeartbeat)
WEIR_GUARDED(ShareGroupDescribe)
WEIR_GUARDED(ShareFetch)
WEIR_GUARDED(ShareAcknowledge)
WEIR_GUARDED(StreamsGroupHeartbeat)
WEIR_GUARDED(StreamsGroupDescribe)
WEIR_GUARDED(StreamsGroupTopologyDescriptionUpdate)
WEIR_GUARDED(DescribeShareGroupOffsets)
WEIR_GUARDED(AlterShareGroupOffsets)
WEIR_GUARDED(DeleteShareGroupOffsets)
// transactions.cc
WEIR_GUARDED(InitProducerId)
WEIR_GUARDED(AddPartitionsToTxn)
WEIR_GUARDED(AddOffsetsToTxn)
WEIR_GUARDED(EndTxn)
WEIR_GUARDED(TxnOffsetCommit)
WEIR_GUARDED(WriteTxnMarkers)
WEIR_GUARDED(DescribeTransactions)
// cluster.cc
WEIR_GUARDED(DescribeAcls)
WEIR_GUARDED(CreateAcls)
WEIR_GUARDED(DeleteAcls)
WEIR_GUARDED(DescribeConfigs)
WEIR_GUARDED(AlterConfigs)
WEIR_GUARDED(IncrementalAlterConfigs)
WEIR_GUARDED(ListConfigResources)
WEIR_GUARDED(AlterReplicaLogDirs)
WEIR_GUARDED(DescribeLogDirs)
WEIR_GUARDED(ElectLeaders)
WEIR_GUARDED(AlterPartitionReassignments)
WEIR_GUARDED(ListPartitionReassignments)
WEIR_GUARDED(DescribeClientQuotas)
WEIR_GUARDED(AlterClientQuotas)
WEIR_GUARDED(DescribeUserScramCredentials)
WEIR_GUARDED(AlterUserScramCredentials)
WEIR_GUARDED(DescribeQuorum)
WEIR_GUARDED(UpdateFeatures)
WEIR_GUARDED(UnregisterBroker)
WEIR_GUARDED(UnregisterController)
WEIR_GUARDED(AddRaftVoter)
WEIR_GUARDED(RemoveRaftVoter)
// Requests between nodes.
WEIR_GUARDED(Envelope)
WEIR_GUARDED(Vote)
WEIR_GUARDED(BeginQuorumEpoch)
WEIR_GUARDED(EndQuorumEpoch)
WEIR_GUARDED(AlterPartition)
WEIR_GUARDED(FetchSnapshot)
WEIR_GUARDED(BrokerRegistration)
WEIR_GUARDED(BrokerHeartbeat)
WEIR_GUARDED(AllocateProducerIds)
WEIR_GUARDED(ControllerRegistration)
WEIR_GUARDED(AssignReplicasToDirs)
WEIR_GUARDED(UpdateRaftVoter)
WEIR_GUARDED(InitializeShareGroupState)
WEIR_GUARDED(ReadShareGroupState)
WEIR_GUARDED(WriteShareGroupState)
WEIR_GUARDED(DeleteShareGroupState)
WEIR_GUARDED(ReadShareGroupStateSummary)
#undef WEIR_GUARDED

// APIs that require no permission, or whose handler does its own checks.
#define WEIR_UNGUARDED(Name) \
  inline bool guard(HandlerContext&, protocol::Name##Request&, protocol::Name##Response&) { return true; }
WEIR_UNGUARDED(ApiVersions)
WEIR_UNGUARDED(SaslHandshake)
WEIR_UNGUARDED(SaslAuthenticate)
WEIR_UNGUARDED(GetTelemetrySubscriptions)
WEIR_UNGUARDED(PushTelemetry)
WEIR_UNGUARDED(Metadata)
WEIR_UNGUARDED(DescribeCluster)
WEIR_UNGUARDED(DescribeTopicPartitions)
WEIR_UNGUARDED(ListGroups)
WEIR_UNGUARDED(ListTransactions)
WEIR_UNGUARDED(CreateDelegationToken)
WEIR_UNGUARDED(RenewDelegationToken)
WEIR_UNGUARDED(ExpireDelegationToken)
WEIR_UNGUARDED(DescribeDelegationToken)
#undef WEIR_UNGUARDED

// Whether a guard removed any item.
template <typename Response>
bool has_denials(const Response& denied) {
  bool has = false;
  if constexpr (requires { denied.responses; }) has = has || !denied.responses.empty();
  if constexpr (requires { denied.results; }) has = has || !denied.results.empty();
  if constexpr (requires { denied.topics; }) has = has || !denied.topics.empty();
  if constexpr (requires { denied.groups; }) has = has || !denied.groups.empty();
  if constexpr (requires { denied.coordinators; }) has = has || !denied.coordinators.empty();
  if constexpr (requires { denied.transaction_states; }) has = has || !denied.transaction_states.empty();
  return has;
}

// Appends the denied items to the handler's response, unless it has a top-level error.
template <typename Response>
void merge_denials(Response& response, Response& denied) {
  if constexpr (requires { response.error_code; }) {
    if (response.error_code != ErrorCode::kNone) return;
  }
  const auto move_over = [](auto& from, auto& to) { std::move(from.begin(), from.end(), std::back_inserter(to)); };
  if constexpr (requires { response.responses; }) move_over(denied.responses, response.responses);
  if constexpr (requires { response.results; }) move_over(denied.results, response.results);
  if constexpr (requires { response.topics; }) move_over(denied.topics, response.topics);
  if constexpr (requires { response.groups; }) move_over(denied.groups, response.groups);
  if constexpr (requires { response.coordinators; }) move_over(denied.coordinators, response.coordinators);
  if constexpr (requires { response.transaction_states; }) move_over(denied.transaction_states, response.transaction_states);
}

}  // namespace weir::server::access
