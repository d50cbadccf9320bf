#include "weir/server/audit/reject_all.h"

#include <set>
#include <string_view>

#include "weir/protocol/alter_client_quotas.h"
#include "weir/protocol/alter_configs.h"
#include "weir/protocol/alter_replica_log_dirs.h"
#include "weir/protocol/alter_user_scram_credentials.h"
#include "weir/protocol/create_acls.h"
#include "weir/protocol/create_partitions.h"
#include "weir/protocol/create_topics.h"
#include "weir/protocol/delete_acls.h"
#include "weir/protocol/delete_groups.h"
#include "weir/protocol/delete_records.h"
#include "weir/protocol/delete_topics.h"
#include "weir/protocol/elect_leaders.h"
#include "weir/protocol/incremental_alter_configs.h"

namespace weir::server::audit {
namespace {

template <typename Answer>
Answer& add_refused(std::vector<Answer>& answers, const Error& why) {
  refuse_one(answers.emplace_back(), why);
  return answers.back();
}

template <typename Request, typename Response>
void refuse_configs(const Request& request, Response& refused, const Error& why) {
  for (const auto& resource : request.resources) {
    auto& answer = add_refused(refused.responses, why);
    answer.resource_type = resource.resource_type;
    answer.resource_name = resource.resource_name;
  }
}

}  // namespace

void refuse_all(const protocol::CreateTopicsRequest& request, protocol::CreateTopicsResponse& refused, const Error& why) {
  for (const auto& topic : request.topics) add_refused(refused.topics, why).name = topic.name;
}

void refuse_all(const protocol::DeleteTopicsRequest& request, protocol::DeleteTopicsResponse& refused, const Error& why) {
  for (const std::string& name : request.topic_names) add_refused(refused.responses, why).name = name;
  for (const auto& topic : request.topics) {
    auto& answer = add_refused(refused.responses, why);
    answer.name = topic.name;
    answer.topic_id = topic.topic_id;
  }
}

void refuse_all(const protocol::DeleteRecordsRequest& request, protocol::DeleteRecordsResponse& refused, const Error& why) {
  for (const auto& topic : request.topics) {
    auto& answer = refused.topics.emplace_back();
    answer.name = topic.name;
    for (const auto& partition : topic.partitions) {
      auto& row = add_refused(answer.partitions, why);
      row.partition_index = partition.partition_index;
      row.low_watermark = -1;
    }
  }
}

void refuse_all(const protocol::CreatePartitionsRequest& request, protocol::CreatePartitionsResponse& refused, const Error& why) {
  for (const auto& topic : request.topics) add_refused(refused.results, why).name = topic.name;
}

void refuse_all(const protocol::CreateAclsRequest& request, protocol::CreateAclsResponse& refused, const Error& why) {
  for (size_t i = 0; i < request.creations.size(); ++i) add_refused(refused.results, why);
}

void refuse_all(const protocol::DeleteAclsRequest& request, protocol::DeleteAclsResponse& refused, const Error& why) {
  for (size_t i = 0; i < request.filters.size(); ++i) add_refused(refused.filter_results, why);
}

void refuse_all(const protocol::AlterConfigsRequest& request, protocol::AlterConfigsResponse& refused, const Error& why) {
  refuse_configs(request, refused, why);
}

void refuse_all(const protocol::IncrementalAlterConfigsRequest& request, protocol::IncrementalAlterConfigsResponse& refused,
                const Error& why) {
  refuse_configs(request, refused, why);
}

void refuse_all(const protocol::AlterClientQuotasRequest& request, protocol::AlterClientQuotasResponse& refused,
                const Error& why) {
  for (const auto& entry : request.entries) {
    auto& answer = add_refused(refused.entries, why);
    for (const auto& part : entry.entity) {
      answer.entity.push_back({.entity_type = part.entity_type, .entity_name = part.entity_name});
    }
  }
}

void refuse_all(const protocol::AlterUserScramCredentialsRequest& request, protocol::AlterUserScramCredentialsResponse& refused,
                const Error& why) {
  std::set<std::string_view> users;  // each is answered once
  for (const auto& one : request.deletions) users.insert(one.name);
  for (const auto& one : request.upsertions) users.insert(one.name);
  for (const std::string_view user : users) add_refused(refused.results, why).user = user;
}

void refuse_all(const protocol::DeleteGroupsRequest& request, protocol::DeleteGroupsResponse& refused, const Error& why) {
  for (const std::string& group : request.groups_names) add_refused(refused.results, why).group_id = group;
}

void refuse_all(const protocol::AlterReplicaLogDirsRequest& request, protocol::AlterReplicaLogDirsResponse& refused,
                const Error& why) {
  for (const auto& dir : request.dirs) {
    for (const auto& topic : dir.topics) {
      auto& answer = refused.results.emplace_back();
      answer.topic_name = topic.name;
      for (const PartitionIndex index : topic.partitions) add_refused(answer.partitions, why).partition_index = index;
    }
  }
}

// Version 0 has no place for an error but beside the partitions; without a list the whole answer has it.
void refuse_all(const protocol::ElectLeadersRequest& request, protocol::ElectLeadersResponse& refused, const Error& why) {
  if (!request.topic_partitions) return refuse_one(refused, why);
  for (const auto& topic : *request.topic_partitions) {
    auto& answer = refused.replica_election_results.emplace_back();
    answer.topic = topic.topic;
    for (const PartitionIndex index : topic.partitions) add_refused(answer.partition_result, why).partition_id = index;
  }
}

}  // namespace weir::server::audit
