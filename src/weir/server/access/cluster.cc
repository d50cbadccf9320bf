// Guards for the cluster resource and for configurations. Changing the cluster requires ALTER, reading its state requires
// DESCRIBE, and requests between nodes require CLUSTER_ACTION.
#include <algorithm>
#include <string>

#include "weir/metadata/reserved_keys.h"
#include "weir/protocol/add_raft_voter.h"
#include "weir/protocol/allocate_producer_ids.h"
#include "weir/protocol/alter_client_quotas.h"
#include "weir/protocol/alter_configs.h"
#include "weir/protocol/alter_partition.h"
#include "weir/protocol/alter_partition_reassignments.h"
#include "weir/protocol/alter_replica_log_dirs.h"
#include "weir/protocol/alter_user_scram_credentials.h"
#include "weir/protocol/assign_replicas_to_dirs.h"
#include "weir/protocol/begin_quorum_epoch.h"
#include "weir/protocol/broker_heartbeat.h"
#include "weir/protocol/broker_registration.h"
#include "weir/protocol/controller_registration.h"
#include "weir/protocol/create_acls.h"
#include "weir/protocol/delete_acls.h"
#include "weir/protocol/delete_share_group_state.h"
#include "weir/protocol/describe_acls.h"
#include "weir/protocol/describe_client_quotas.h"
#include "weir/protocol/describe_configs.h"
#include "weir/protocol/describe_log_dirs.h"
#include "weir/protocol/describe_quorum.h"
#include "weir/protocol/describe_user_scram_credentials.h"
#include "weir/protocol/elect_leaders.h"
#include "weir/protocol/end_quorum_epoch.h"
#include "weir/protocol/envelope.h"
#include "weir/protocol/fetch_snapshot.h"
#include "weir/protocol/incremental_alter_configs.h"
#include "weir/protocol/initialize_share_group_state.h"
#include "weir/protocol/list_config_resources.h"
#include "weir/protocol/list_partition_reassignments.h"
#include "weir/protocol/read_share_group_state.h"
#include "weir/protocol/read_share_group_state_summary.h"
#include "weir/protocol/remove_raft_voter.h"
#include "weir/protocol/unregister_broker.h"
#include "weir/protocol/unregister_controller.h"
#include "weir/protocol/update_features.h"
#include "weir/protocol/update_raft_voter.h"
#include "weir/protocol/vote.h"
#include "weir/protocol/weir/mirror_wire.h"
#include "weir/protocol/write_share_group_state.h"
#include "weir/server/access/denial.h"
#include "weir/server/access/guards.h"
#include "weir/server/reject_all.h"

namespace weir::server::access {
namespace {

constexpr int16_t kFirstElectionWithError = 1;

// The resource whose ACLs apply to a configuration, and the error for a denial.
struct ConfigOwner {
  security::Resource resource;
  ErrorCode missing;
};
ConfigOwner owner_of(int8_t type, std::string_view name) {
  switch (static_cast<metadata::ConfigResourceType>(type)) {
    case metadata::ConfigResourceType::kTopic: return {security::topic(name), kTopicDenied};
    case metadata::ConfigResourceType::kGroup: return {security::group(name), kGroupDenied};
    default: return {security::kCluster, kClusterDenied};
  }
}

// The handler rejects other resource types.
bool is_config_type(int8_t type) {
  using enum metadata::ConfigResourceType;
  const auto types = {kTopic, kBroker, kBrokerLogger, kClientMetrics, kGroup};
  return std::ranges::find(types, static_cast<metadata::ConfigResourceType>(type)) != types.end();
}

// Whether the request changes state that only nodes may write, such as the list of revoked logins.
template <typename Resource>
bool changes_node_state(const Resource& requested) {
  if constexpr (requires { requested.configs; }) {
    const auto is_node_state = [](const auto& config) { return metadata::reserved_key(config.name).needs_cluster_action; };
    return requested.resource_type == static_cast<int8_t>(metadata::ConfigResourceType::kBroker) &&
           std::ranges::any_of(requested.configs, is_node_state);
  }
  return false;
}

template <typename Resources, typename Results>
void remove_denied_configs(const HandlerContext& context, Operation operation, Resources& resources, Results& results) {
  remove_denied(
      resources,
      [&](const auto& requested) {
        if (requested.resource_type == kMirrorResource)
          return context.may(operation == Operation::kAlterConfigs ? Operation::kAlter : Operation::kDescribe,
                             security::kCluster);
        if (is_mirror_resource(requested.resource_type)) return context.may(Operation::kClusterAction, security::kCluster);
        if (changes_node_state(requested) && !context.may(Operation::kClusterAction, security::kCluster)) return false;
        return !is_config_type(requested.resource_type) ||
               context.may(operation, owner_of(requested.resource_type, requested.resource_name).resource);
      },
      [&](const auto& requested) {
        auto& result = results.emplace_back();
        result.resource_type = requested.resource_type;
        result.resource_name = requested.resource_name;
        deny(result, owner_of(requested.resource_type, requested.resource_name).missing);
      });
}

template <typename Request>
void deny_all(const Request& request, typename Request::Response& denied) {
  reject_all(request, denied, Error(kClusterDenied, std::string(denial_message(kClusterDenied))));
}

}  // namespace

#define WEIR_REQUIRES(Operation_, Name)                                                                     \
  bool guard(HandlerContext& context, protocol::Name##Request& request, protocol::Name##Response& denied) { \
    if (context.may(Operation::Operation_, security::kCluster)) return true;                                \
    deny_all(request, denied);                                                                              \
    return false;                                                                                           \
  }
WEIR_REQUIRES(kDescribe, DescribeAcls)
WEIR_REQUIRES(kDescribeConfigs, ListConfigResources)
WEIR_REQUIRES(kDescribe, DescribeLogDirs)
WEIR_REQUIRES(kDescribe, DescribeQuorum)
WEIR_REQUIRES(kAlterConfigs, AlterClientQuotas)
WEIR_REQUIRES(kAlter, CreateAcls)
WEIR_REQUIRES(kAlter, DeleteAcls)
WEIR_REQUIRES(kAlter, AlterReplicaLogDirs)
WEIR_REQUIRES(kAlter, AlterUserScramCredentials)
WEIR_REQUIRES(kAlter, UpdateFeatures)
WEIR_REQUIRES(kAlter, UnregisterBroker)
WEIR_REQUIRES(kAlter, UnregisterController)
WEIR_REQUIRES(kAlter, AddRaftVoter)
WEIR_REQUIRES(kAlter, RemoveRaftVoter)
WEIR_REQUIRES(kClusterAction, Envelope)
WEIR_REQUIRES(kClusterAction, Vote)
WEIR_REQUIRES(kClusterAction, BeginQuorumEpoch)
WEIR_REQUIRES(kClusterAction, EndQuorumEpoch)
WEIR_REQUIRES(kClusterAction, AlterPartition)
WEIR_REQUIRES(kClusterAction, FetchSnapshot)
WEIR_REQUIRES(kClusterAction, BrokerRegistration)
WEIR_REQUIRES(kClusterAction, BrokerHeartbeat)
WEIR_REQUIRES(kClusterAction, AllocateProducerIds)
WEIR_REQUIRES(kClusterAction, ControllerRegistration)
WEIR_REQUIRES(kClusterAction, AssignReplicasToDirs)
WEIR_REQUIRES(kClusterAction, UpdateRaftVoter)
#undef WEIR_REQUIRES

// These responses have only per-partition error codes.
#define WEIR_REQUIRES_CLUSTER_ACTION(Name)                                                                  \
  bool guard(HandlerContext& context, protocol::Name##Request& request, protocol::Name##Response& denied) { \
    if (context.may(Operation::kClusterAction, security::kCluster)) return true;                            \
    for (const auto& topic : request.topics) {                                                              \
      auto& result = denied.results.emplace_back();                                                         \
      result.topic_id = topic.topic_id;                                                                     \
      for (const auto& partition : topic.partitions) {                                                      \
        auto& row = result.partitions.emplace_back();                                                       \
        row.partition = partition.partition;                                                                \
        deny(row, kClusterDenied);                                                                          \
      }                                                                                                     \
    }                                                                                                       \
    return false;                                                                                           \
  }
WEIR_REQUIRES_CLUSTER_ACTION(InitializeShareGroupState)
WEIR_REQUIRES_CLUSTER_ACTION(ReadShareGroupState)
WEIR_REQUIRES_CLUSTER_ACTION(WriteShareGroupState)
WEIR_REQUIRES_CLUSTER_ACTION(DeleteShareGroupState)
WEIR_REQUIRES_CLUSTER_ACTION(ReadShareGroupStateSummary)
#undef WEIR_REQUIRES_CLUSTER_ACTION

bool guard(HandlerContext& context, protocol::DescribeConfigsRequest& request, protocol::DescribeConfigsResponse& denied) {
  remove_denied_configs(context, Operation::kDescribeConfigs, request.resources, denied.results);
  return true;
}
bool guard(HandlerContext& context, protocol::AlterConfigsRequest& request, protocol::AlterConfigsResponse& denied) {
  remove_denied_configs(context, Operation::kAlterConfigs, request.resources, denied.responses);
  return true;
}
bool guard(HandlerContext& context, protocol::IncrementalAlterConfigsRequest& request,
           protocol::IncrementalAlterConfigsResponse& denied) {
  remove_denied_configs(context, Operation::kAlterConfigs, request.resources, denied.responses);
  return true;
}

// Kafka leaves the user names empty here. The stored keys are for those who may also fetch them from the metadata log.
bool guard(HandlerContext& context, protocol::DescribeUserScramCredentialsRequest& request,
           protocol::DescribeUserScramCredentialsResponse& denied) {
  if (context.may(Operation::kDescribe, security::kCluster) &&
      (!request.weir_keys || context.may(Operation::kClusterAction, security::kCluster)))
    return true;
  denied.error_code = kClusterDenied;
  denied.error_message.reset();
  if (!request.users) return false;
  for (size_t i = 0; i < request.users->size(); ++i) {
    auto& result = denied.results.emplace_back();
    result.error_code = kClusterDenied;
    result.error_message.reset();
  }
  return false;
}

bool guard(HandlerContext& context, protocol::DescribeClientQuotasRequest&, protocol::DescribeClientQuotasResponse& denied) {
  if (context.may(Operation::kDescribeConfigs, security::kCluster)) return true;
  denied.error_code = kClusterDenied;
  denied.error_message.reset();
  denied.entries.reset();
  return false;
}

// Version 0 has only per-partition error codes.
bool guard(HandlerContext& context, protocol::ElectLeadersRequest& request, protocol::ElectLeadersResponse& denied) {
  if (context.may(Operation::kAlter, security::kCluster)) return true;
  if (context.version() >= kFirstElectionWithError) denied.error_code = kClusterDenied;
  if (request.topic_partitions) deny_all(request, denied);
  return false;
}

bool guard(HandlerContext& context, protocol::AlterPartitionReassignmentsRequest& request,
           protocol::AlterPartitionReassignmentsResponse& denied) {
  if (require_cluster(context, Operation::kAlter, denied)) return true;
  for (const auto& topic : request.topics) {
    auto& result = denied.responses.emplace_back();
    result.name = topic.name;
    for (const auto& partition : topic.partitions) {
      auto& row = result.partitions.emplace_back();
      row.partition_index = partition.partition_index;
      deny(row, kClusterDenied);
    }
  }
  return false;
}

bool guard(HandlerContext& context, protocol::ListPartitionReassignmentsRequest& request,
           protocol::ListPartitionReassignmentsResponse& denied) {
  if (require_cluster(context, Operation::kDescribe, denied)) return true;
  if (!request.topics) return false;
  for (const auto& topic : *request.topics) {
    auto& result = denied.topics.emplace_back();
    result.name = topic.name;
    for (const PartitionIndex index : topic.partition_indexes) result.partitions.emplace_back().partition_index = index;
  }
  return false;
}

}  // namespace weir::server::access
