#include "weir/server/reject_all.h"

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
#include "weir/protocol/offset_commit.h"

namespace weir::server {
namespace {

template <typename Item>
Item& add_rejected(std::vector<Item>& items, const Error& error) {
  reject_one(items.emplace_back(), error);
  return items.back();
}

template <typename Request, typename Response>
void reject_configs(const Request& request, Response& rejected, const Error& error) {
  for (const auto& resource : request.resources) {
    auto& result = add_rejected(rejected.responses, error);
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
  }
}

}  // namespace

void reject_all(const protocol::CreateTopicsRequest& request, protocol::CreateTopicsResponse& rejected, const Error& error) {
  for (const auto& topic : request.topics) add_rejected(rejected.topics, error).name = topic.name;
}

void reject_all(const protocol::DeleteTopicsRequest& request, protocol::DeleteTopicsResponse& rejected, const Error& error) {
  for (const std::string& name : request.topic_names) add_rejected(rejected.responses, error).name = name;
  for (const auto& topic : request.topics) {
    auto& result = add_rejected(rejected.responses, error);
    result.name = topic.name;
    result.topic_id = topic.topic_id;
  }
}

void reject_all(const protocol::DeleteRecordsRequest& request, protocol::DeleteRecordsResponse& rejected, const Error& error) {
  for (const auto& topic : request.topics) {
    auto& result = rejected.topics.emplace_back();
    result.name = topic.name;
    for (const auto& partition : topic.partitions) {
      auto& row = add_rejected(result.partitions, error);
      row.partition_index = partition.partition_index;
      row.low_watermark = -1;
    }
  }
}

void reject_all(const protocol::CreatePartitionsRequest& request, protocol::CreatePartitionsResponse& rejected,
                const Error& error) {
  for (const auto& topic : request.topics) add_rejected(rejected.results, error).name = topic.name;
}

void reject_all(const protocol::CreateAclsRequest& request, protocol::CreateAclsResponse& rejected, const Error& error) {
  for (size_t i = 0; i < request.creations.size(); ++i) add_rejected(rejected.results, error);
}

void reject_all(const protocol::DeleteAclsRequest& request, protocol::DeleteAclsResponse& rejected, const Error& error) {
  for (size_t i = 0; i < request.filters.size(); ++i) add_rejected(rejected.filter_results, error);
}

void reject_all(const protocol::AlterConfigsRequest& request, protocol::AlterConfigsResponse& rejected, const Error& error) {
  reject_configs(request, rejected, error);
}

void reject_all(const protocol::IncrementalAlterConfigsRequest& request, protocol::IncrementalAlterConfigsResponse& rejected,
                const Error& error) {
  reject_configs(request, rejected, error);
}

void reject_all(const protocol::AlterClientQuotasRequest& request, protocol::AlterClientQuotasResponse& rejected,
                const Error& error) {
  for (const auto& entry : request.entries) {
    auto& result = add_rejected(rejected.entries, error);
    for (const auto& part : entry.entity) {
      result.entity.push_back({.entity_type = part.entity_type, .entity_name = part.entity_name});
    }
  }
}

void reject_all(const protocol::AlterUserScramCredentialsRequest& request, protocol::AlterUserScramCredentialsResponse& rejected,
                const Error& error) {
  std::set<std::string_view> users;  // one result per user
  for (const auto& one : request.deletions) users.insert(one.name);
  for (const auto& one : request.upsertions) users.insert(one.name);
  for (const std::string_view user : users) add_rejected(rejected.results, error).user = user;
}

void reject_all(const protocol::OffsetCommitRequest& request, protocol::OffsetCommitResponse& rejected, const Error& error) {
  for (const auto& topic : request.topics) {
    auto& result = rejected.topics.emplace_back();
    result.name = topic.name;
    result.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) result.partitions.push_back({partition.partition_index, error.code()});
  }
}

void reject_all(const protocol::DeleteGroupsRequest& request, protocol::DeleteGroupsResponse& rejected, const Error& error) {
  for (const std::string& group : request.groups_names) add_rejected(rejected.results, error).group_id = group;
}

void reject_all(const protocol::AlterReplicaLogDirsRequest& request, protocol::AlterReplicaLogDirsResponse& rejected,
                const Error& error) {
  for (const auto& dir : request.dirs) {
    for (const auto& topic : dir.topics) {
      auto& result = rejected.results.emplace_back();
      result.topic_name = topic.name;
      for (const PartitionIndex index : topic.partitions) add_rejected(result.partitions, error).partition_index = index;
    }
  }
}

// Version 0 has only per-partition error codes. Without a partition list the error is set at the top level.
void reject_all(const protocol::ElectLeadersRequest& request, protocol::ElectLeadersResponse& rejected, const Error& error) {
  if (!request.topic_partitions) return reject_one(rejected, error);
  for (const auto& topic : *request.topic_partitions) {
    auto& result = rejected.replica_election_results.emplace_back();
    result.topic = topic.topic;
    for (const PartitionIndex index : topic.partitions) add_rejected(result.partition_result, error).partition_id = index;
  }
}

}  // namespace weir::server
