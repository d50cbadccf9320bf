// Rights to the cluster: ALTER for what changes it, DESCRIBE for who looks, CLUSTER_ACTION for its own nodes; and to
// configurations.
#include <algorithm>
#include <set>
#include <string>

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
#include "weir/protocol/update_features.h"
#include "weir/protocol/update_raft_voter.h"
#include "weir/protocol/vote.h"
#include "weir/protocol/write_share_group_state.h"
#include "weir/server/access/denial.h"
#include "weir/server/access/guards.h"

namespace weir::server::access {
namespace {

constexpr int16_t kFirstElectionWithError = 1;

// Whose right a configuration is under.
struct ConfigOwner {
  security::Resource resource;
  ErrorCode missing;
};
ConfigOwner owner_of(int8_t type, std::string_view name) {
  switch (static_cast<metadata::ConfigResourceType>(type)) {
    case metadata::ConfigResourceType::kTopic: return {security::topic(name), kNoTopic};
    case metadata::ConfigResourceType::kGroup: return {security::group(name), kNoGroup};
    default: return {security::kCluster, kNoCluster};
  }
}

// The handler refuses resources of other types.
bool is_config_type(int8_t type) {
  using enum metadata::ConfigResourceType;
  const auto types = {kTopic, kBroker, kBrokerLogger, kClientMetrics, kGroup};
  return std::ranges::find(types, static_cast<metadata::ConfigResourceType>(type)) != types.end();
}

template <typename Resources, typename Answers>
void take_out_configs(const HandlerContext& context, Operation operation, Resources& resources, Answers& answers) {
  take_out(
      resources,
      [&](const auto& wanted) {
        return !is_config_type(wanted.resource_type) ||
               context.may(operation, owner_of(wanted.resource_type, wanted.resource_name).resource);
      },
      [&](const auto& wanted) {
        auto& answer = answers.emplace_back();
        answer.resource_type = wanted.resource_type;
        answer.resource_name = wanted.resource_name;
        refuse(answer, owner_of(wanted.resource_type, wanted.resource_name).missing);
      });
}

}  // namespace

#define WEIR_NEEDS(Operation_, Name)                                                                 \
  bool guard(HandlerContext& context, protocol::Name##Request&, protocol::Name##Response& refused) { \
    return need_cluster(context, Operation::Operation_, refused);                                    \
  }
WEIR_NEEDS(kDescribe, DescribeAcls)
WEIR_NEEDS(kDescribeConfigs, ListConfigResources)
WEIR_NEEDS(kDescribe, DescribeLogDirs)
WEIR_NEEDS(kDescribe, DescribeQuorum)
WEIR_NEEDS(kAlter, UpdateFeatures)
WEIR_NEEDS(kAlter, UnregisterBroker)
WEIR_NEEDS(kAlter, AddRaftVoter)
WEIR_NEEDS(kAlter, RemoveRaftVoter)
WEIR_NEEDS(kClusterAction, Envelope)
WEIR_NEEDS(kClusterAction, Vote)
WEIR_NEEDS(kClusterAction, BeginQuorumEpoch)
WEIR_NEEDS(kClusterAction, EndQuorumEpoch)
WEIR_NEEDS(kClusterAction, AlterPartition)
WEIR_NEEDS(kClusterAction, FetchSnapshot)
WEIR_NEEDS(kClusterAction, BrokerRegistration)
WEIR_NEEDS(kClusterAction, BrokerHeartbeat)
WEIR_NEEDS(kClusterAction, AllocateProducerIds)
WEIR_NEEDS(kClusterAction, ControllerRegistration)
WEIR_NEEDS(kClusterAction, AssignReplicasToDirs)
WEIR_NEEDS(kClusterAction, UpdateRaftVoter)
#undef WEIR_NEEDS

// Their answers have no place for an error but beside each partition.
#define WEIR_NEEDS_SHARE_STATE(Name)                                                                         \
  bool guard(HandlerContext& context, protocol::Name##Request& request, protocol::Name##Response& refused) { \
    if (context.may(Operation::kClusterAction, security::kCluster)) return true;                             \
    for (const auto& topic : request.topics) {                                                               \
      auto& answer = refused.results.emplace_back();                                                         \
      answer.topic_id = topic.topic_id;                                                                      \
      for (const auto& partition : topic.partitions) {                                                       \
        auto& row = answer.partitions.emplace_back();                                                        \
        row.partition = partition.partition;                                                                 \
        refuse(row, kNoCluster);                                                                             \
      }                                                                                                      \
    }                                                                                                        \
    return false;                                                                                            \
  }
WEIR_NEEDS_SHARE_STATE(InitializeShareGroupState)
WEIR_NEEDS_SHARE_STATE(ReadShareGroupState)
WEIR_NEEDS_SHARE_STATE(WriteShareGroupState)
WEIR_NEEDS_SHARE_STATE(DeleteShareGroupState)
WEIR_NEEDS_SHARE_STATE(ReadShareGroupStateSummary)
#undef WEIR_NEEDS_SHARE_STATE

bool guard(HandlerContext& context, protocol::CreateAclsRequest& request, protocol::CreateAclsResponse& refused) {
  if (context.may(Operation::kAlter, security::kCluster)) return true;
  for (size_t i = 0; i < request.creations.size(); ++i) refuse(refused.results.emplace_back(), kNoCluster);
  return false;
}

bool guard(HandlerContext& context, protocol::DeleteAclsRequest& request, protocol::DeleteAclsResponse& refused) {
  if (context.may(Operation::kAlter, security::kCluster)) return true;
  for (size_t i = 0; i < request.filters.size(); ++i) refuse(refused.filter_results.emplace_back(), kNoCluster);
  return false;
}

bool guard(HandlerContext& context, protocol::DescribeConfigsRequest& request, protocol::DescribeConfigsResponse& refused) {
  take_out_configs(context, Operation::kDescribeConfigs, request.resources, refused.results);
  return true;
}
bool guard(HandlerContext& context, protocol::AlterConfigsRequest& request, protocol::AlterConfigsResponse& refused) {
  take_out_configs(context, Operation::kAlterConfigs, request.resources, refused.responses);
  return true;
}
bool guard(HandlerContext& context, protocol::IncrementalAlterConfigsRequest& request,
           protocol::IncrementalAlterConfigsResponse& refused) {
  take_out_configs(context, Operation::kAlterConfigs, request.resources, refused.responses);
  return true;
}

bool guard(HandlerContext& context, protocol::AlterReplicaLogDirsRequest& request,
           protocol::AlterReplicaLogDirsResponse& refused) {
  if (context.may(Operation::kAlter, security::kCluster)) return true;
  for (const auto& directory : request.dirs) {
    for (const auto& topic : directory.topics) {
      auto& answer = refused.results.emplace_back();
      answer.topic_name = topic.name;
      for (const PartitionIndex index : topic.partitions)
        answer.partitions.push_back({.partition_index = index, .error_code = kNoCluster});
    }
  }
  return false;
}

bool guard(HandlerContext& context, protocol::AlterClientQuotasRequest& request, protocol::AlterClientQuotasResponse& refused) {
  if (context.may(Operation::kAlterConfigs, security::kCluster)) return true;
  for (const auto& entry : request.entries) {
    auto& answer = refused.entries.emplace_back();
    refuse(answer, kNoCluster);
    for (const auto& part : entry.entity) answer.entity.push_back({part.entity_type, part.entity_name});
  }
  return false;
}

bool guard(HandlerContext& context, protocol::AlterUserScramCredentialsRequest& request,
           protocol::AlterUserScramCredentialsResponse& refused) {
  if (context.may(Operation::kAlter, security::kCluster)) return true;
  std::set<std::string> users;  // each is answered once
  for (const auto& removal : request.deletions) users.insert(removal.name);
  for (const auto& wish : request.upsertions) users.insert(wish.name);
  for (const std::string& user : users) {
    auto& answer = refused.results.emplace_back();
    answer.user = user;
    refuse(answer, kNoCluster);
  }
  return false;
}

// Kafka names no user here.
bool guard(HandlerContext& context, protocol::DescribeUserScramCredentialsRequest& request,
           protocol::DescribeUserScramCredentialsResponse& refused) {
  if (context.may(Operation::kDescribe, security::kCluster)) return true;
  refused.error_code = kNoCluster;
  refused.error_message.reset();
  if (!request.users) return false;
  for (size_t i = 0; i < request.users->size(); ++i) {
    auto& answer = refused.results.emplace_back();
    answer.error_code = kNoCluster;
    answer.error_message.reset();
  }
  return false;
}

bool guard(HandlerContext& context, protocol::DescribeClientQuotasRequest&, protocol::DescribeClientQuotasResponse& refused) {
  if (context.may(Operation::kDescribeConfigs, security::kCluster)) return true;
  refused.error_code = kNoCluster;
  refused.error_message.reset();
  refused.entries.reset();
  return false;
}

// Version 0 has a place for errors beside the partitions alone.
bool guard(HandlerContext& context, protocol::ElectLeadersRequest& request, protocol::ElectLeadersResponse& refused) {
  if (context.may(Operation::kAlter, security::kCluster)) return true;
  if (context.version() >= kFirstElectionWithError) refused.error_code = kNoCluster;
  if (!request.topic_partitions) return false;
  for (const auto& topic : *request.topic_partitions) {
    auto& answer = refused.replica_election_results.emplace_back();
    answer.topic = topic.topic;
    for (const PartitionIndex index : topic.partitions) {
      auto& row = answer.partition_result.emplace_back();
      row.partition_id = index;
      refuse(row, kNoCluster);
    }
  }
  return false;
}

bool guard(HandlerContext& context, protocol::AlterPartitionReassignmentsRequest& request,
           protocol::AlterPartitionReassignmentsResponse& refused) {
  if (need_cluster(context, Operation::kAlter, refused)) return true;
  for (const auto& topic : request.topics) {
    auto& answer = refused.responses.emplace_back();
    answer.name = topic.name;
    for (const auto& partition : topic.partitions) {
      auto& row = answer.partitions.emplace_back();
      row.partition_index = partition.partition_index;
      refuse(row, kNoCluster);
    }
  }
  return false;
}

bool guard(HandlerContext& context, protocol::ListPartitionReassignmentsRequest& request,
           protocol::ListPartitionReassignmentsResponse& refused) {
  if (need_cluster(context, Operation::kDescribe, refused)) return true;
  if (!request.topics) return false;
  for (const auto& topic : *request.topics) {
    auto& answer = refused.topics.emplace_back();
    answer.name = topic.name;
    for (const PartitionIndex index : topic.partition_indexes) answer.partitions.emplace_back().partition_index = index;
  }
  return false;
}

}  // namespace weir::server::access
