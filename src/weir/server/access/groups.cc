// Guards for groups and the topics they consume. Membership and offset commits require READ, inspection requires DESCRIBE, and
// deletion requires DELETE.
#include <algorithm>

#include "weir/base/internal_topics.h"
#include "weir/base/topic_name.h"
#include "weir/protocol/alter_share_group_offsets.h"
#include "weir/protocol/consumer_group_describe.h"
#include "weir/protocol/consumer_group_heartbeat.h"
#include "weir/protocol/delete_groups.h"
#include "weir/protocol/delete_share_group_offsets.h"
#include "weir/protocol/describe_groups.h"
#include "weir/protocol/describe_share_group_offsets.h"
#include "weir/protocol/find_coordinator.h"
#include "weir/protocol/heartbeat.h"
#include "weir/protocol/join_group.h"
#include "weir/protocol/leave_group.h"
#include "weir/protocol/offset_commit.h"
#include "weir/protocol/offset_delete.h"
#include "weir/protocol/offset_fetch.h"
#include "weir/protocol/share_acknowledge.h"
#include "weir/protocol/share_fetch.h"
#include "weir/protocol/share_group_describe.h"
#include "weir/protocol/share_group_heartbeat.h"
#include "weir/protocol/streams_group_describe.h"
#include "weir/protocol/streams_group_heartbeat.h"
#include "weir/protocol/streams_group_topology_description_update.h"
#include "weir/protocol/sync_group.h"
#include "weir/server/access/denial.h"
#include "weir/server/access/guards.h"

namespace weir::server::access {
namespace {

constexpr int8_t kTransactionKeys = 1;
constexpr int8_t kShareKeys = 2;
constexpr int16_t kFirstJoinWithNullProtocol = 7;
constexpr int16_t kFirstOffsetFetchWithError = 2;
constexpr int16_t kFirstSyncWithProtocol = 5;

template <typename Response>
bool require_group(const HandlerContext& context, Operation operation, std::string_view group, Response& denied) {
  if (context.may(operation, security::group(group))) return true;
  denied.error_code = kGroupDenied;
  return false;
}

// Like require_group(), and also sets Kafka's error message.
template <typename Response>
bool require_group_with_message(const HandlerContext& context, Operation operation, std::string_view group, Response& denied) {
  if (context.may(operation, security::group(group))) return true;
  deny(denied, kGroupDenied);
  return false;
}

// A member needs DESCRIBE on every topic that it names.
template <typename Response>
bool require_topics(const HandlerContext& context, const std::vector<std::string>& names, Response& denied) {
  const bool may_all = std::ranges::all_of(
      names, [&](const std::string& name) { return context.may(Operation::kDescribe, security::topic(name)); });
  if (!may_all) denied.error_code = kTopicDenied;
  return may_all;
}

std::string_view requested_group_id(const std::string& id) { return id; }
std::string_view requested_group_id(const auto& group) { return group.group_id; }

// Removes the groups that the caller may not describe. The handler always runs.
template <typename Group, typename Response>
bool describe_allowed(const HandlerContext& context, std::vector<Group>& groups, Response& denied) {
  remove_denied(
      groups, [&](const Group& group) { return context.may(Operation::kDescribe, security::group(requested_group_id(group))); },
      [&](const Group& group) {
        auto& result = denied.groups.emplace_back();
        result.group_id = requested_group_id(group);
        result.error_code = kGroupDenied;
      });
  return true;
}

template <typename Results, typename Topic>
void deny_fetched_offsets(const Topic& topic, ErrorCode code, Results& results) {
  auto& result = results.emplace_back();
  result.name = topic.name;
  for (const PartitionIndex index : topic.partition_indexes) {
    auto& row = result.partitions.emplace_back();
    row.partition_index = index;
    row.committed_offset = kNoOffset;
    row.metadata = "";
    row.error_code = code;
  }
}

}  // namespace

bool guard(HandlerContext& context, protocol::OffsetCommitRequest& request, protocol::OffsetCommitResponse& denied) {
  const bool may_group = context.may(Operation::kRead, security::group(request.group_id));
  remove_denied(
      request.topics,
      [&](const auto& topic) { return may_group && is_topic_allowed(context, Operation::kRead, topic.name, topic.topic_id); },
      [&](const auto& topic) { deny_partitions(topic, may_group ? kTopicDenied : kGroupDenied, denied.topics); });
  return true;
}

// The handler checks the topics of an authorized group.
bool guard(HandlerContext& context, protocol::OffsetFetchRequest& request, protocol::OffsetFetchResponse& denied) {
  if (request.groups.empty()) {
    if (require_group(context, Operation::kDescribe, request.group_id, denied)) return true;
    if (context.version() < kFirstOffsetFetchWithError && request.topics) {
      for (const auto& topic : *request.topics) deny_fetched_offsets(topic, kGroupDenied, denied.topics);
    }
    return false;
  }
  return describe_allowed(context, request.groups, denied);
}

// The handler rejects unknown key types.
bool guard(HandlerContext& context, protocol::FindCoordinatorRequest& request, protocol::FindCoordinatorResponse& denied) {
  if (request.key_type < 0 || request.key_type > kShareKeys) return true;
  const auto may = [&](const std::string& key) {
    if (request.key_type == kTransactionKeys) return context.may(Operation::kDescribe, security::transactional_id(key));
    if (request.key_type == kShareKeys) return context.may(Operation::kClusterAction, security::kCluster);
    return context.may(Operation::kDescribe, security::group(key));
  };
  const ErrorCode code = request.key_type == kTransactionKeys ? kTransactionalIdDenied
                         : request.key_type == kShareKeys     ? kClusterDenied
                                                              : kGroupDenied;
  if (request.coordinator_keys.empty()) {
    if (may(request.key)) return true;
    deny(denied, code);
    denied.node_id = kNoBroker;
    denied.port = -1;
    return false;
  }
  remove_denied(request.coordinator_keys, may, [&](const std::string& key) {
    denied.coordinators.push_back(
        {.key = key, .node_id = kNoBroker, .host = "", .port = -1, .error_code = code, .error_message = ""});
  });
  return true;
}

bool guard(HandlerContext& context, protocol::JoinGroupRequest& request, protocol::JoinGroupResponse& denied) {
  if (context.version() >= kFirstJoinWithNullProtocol) denied.protocol_name.reset();
  return require_group(context, Operation::kRead, request.group_id, denied);
}
bool guard(HandlerContext& context, protocol::HeartbeatRequest& request, protocol::HeartbeatResponse& denied) {
  return require_group(context, Operation::kRead, request.group_id, denied);
}
bool guard(HandlerContext& context, protocol::LeaveGroupRequest& request, protocol::LeaveGroupResponse& denied) {
  return require_group(context, Operation::kRead, request.group_id, denied);
}
bool guard(HandlerContext& context, protocol::SyncGroupRequest& request, protocol::SyncGroupResponse& denied) {
  const bool is_incomplete = !request.protocol_type || !request.protocol_name;
  if (context.version() >= kFirstSyncWithProtocol && is_incomplete) return true;  // the handler rejects it for any caller
  return require_group(context, Operation::kRead, request.group_id, denied);
}

bool guard(HandlerContext& context, protocol::DescribeGroupsRequest& request, protocol::DescribeGroupsResponse& denied) {
  return describe_allowed(context, request.groups, denied);
}
bool guard(HandlerContext& context, protocol::ConsumerGroupDescribeRequest& request,
           protocol::ConsumerGroupDescribeResponse& denied) {
  return describe_allowed(context, request.group_ids, denied);
}
bool guard(HandlerContext& context, protocol::ShareGroupDescribeRequest& request, protocol::ShareGroupDescribeResponse& denied) {
  return describe_allowed(context, request.group_ids, denied);
}
bool guard(HandlerContext& context, protocol::StreamsGroupDescribeRequest& request,
           protocol::StreamsGroupDescribeResponse& denied) {
  return describe_allowed(context, request.group_ids, denied);
}

bool guard(HandlerContext& context, protocol::DeleteGroupsRequest& request, protocol::DeleteGroupsResponse& denied) {
  remove_denied(
      request.groups_names, [&](const std::string& id) { return context.may(Operation::kDelete, security::group(id)); },
      [&](const std::string& id) { denied.results.push_back({.group_id = id, .error_code = kGroupDenied}); });
  return true;
}

bool guard(HandlerContext& context, protocol::OffsetDeleteRequest& request, protocol::OffsetDeleteResponse& denied) {
  if (!require_group(context, Operation::kDelete, request.group_id, denied)) return false;
  remove_denied(
      request.topics, [&](const auto& topic) { return context.may(Operation::kRead, security::topic(topic.name)); },
      [&](const auto& topic) { deny_partitions(topic, kTopicDenied, denied.topics); });
  return true;
}

bool guard(HandlerContext& context, protocol::ConsumerGroupHeartbeatRequest& request,
           protocol::ConsumerGroupHeartbeatResponse& denied) {
  return require_group(context, Operation::kRead, request.group_id, denied) &&
         require_topics(context, request.subscribed_topic_names.value_or(std::vector<std::string>()), denied);
}
bool guard(HandlerContext& context, protocol::ShareGroupHeartbeatRequest& request,
           protocol::ShareGroupHeartbeatResponse& denied) {
  return require_group(context, Operation::kRead, request.group_id, denied) &&
         require_topics(context, request.subscribed_topic_names.value_or(std::vector<std::string>()), denied);
}

// An application needs DESCRIBE on all its topics. The handler creates missing topics with the application's permissions.
bool guard(HandlerContext& context, protocol::StreamsGroupHeartbeatRequest& request,
           protocol::StreamsGroupHeartbeatResponse& denied) {
  if (!require_group(context, Operation::kRead, request.group_id, denied)) return false;
  if (!request.topology) return true;
  std::vector<std::string> names;
  for (const auto& part : request.topology->subtopologies) {
    names.insert(names.end(), part.source_topics.begin(), part.source_topics.end());
    names.insert(names.end(), part.repartition_sink_topics.begin(), part.repartition_sink_topics.end());
    for (const auto* internal : {&part.state_changelog_topics, &part.repartition_source_topics}) {
      for (const auto& topic : *internal) names.push_back(topic.name);
    }
  }
  const auto is_wrong = [](const std::string& name) { return is_internal_topic(name) || !is_topic_name(name); };
  return std::ranges::any_of(names, is_wrong) || require_topics(context, names, denied);  // the handler rejects bad names
}

bool guard(HandlerContext& context, protocol::StreamsGroupTopologyDescriptionUpdateRequest& request,
           protocol::StreamsGroupTopologyDescriptionUpdateResponse& denied) {
  return require_group(context, Operation::kRead, request.group_id, denied);
}

// The handler checks the topics on every read, because a permission can be revoked during a session.
bool guard(HandlerContext& context, protocol::ShareFetchRequest& request, protocol::ShareFetchResponse& denied) {
  return require_group(context, Operation::kRead, request.group_id.value_or(""), denied);
}
bool guard(HandlerContext& context, protocol::ShareAcknowledgeRequest& request, protocol::ShareAcknowledgeResponse& denied) {
  if (!require_group(context, Operation::kRead, request.group_id.value_or(""), denied)) return false;
  remove_denied(
      request.topics, [&](const auto& topic) { return is_topic_allowed(context, Operation::kRead, "", topic.topic_id); },
      [&](const auto& topic) {
        auto& result = denied.responses.emplace_back();
        result.topic_id = topic.topic_id;
        for (const auto& partition : topic.partitions) {
          auto& row = result.partitions.emplace_back();
          row.partition_index = partition.partition_index;
          row.error_code = kTopicDenied;
        }
      });
  return true;
}

bool guard(HandlerContext& context, protocol::DescribeShareGroupOffsetsRequest& request,
           protocol::DescribeShareGroupOffsetsResponse& denied) {
  return describe_allowed(context, request.groups, denied);
}

bool guard(HandlerContext& context, protocol::AlterShareGroupOffsetsRequest& request,
           protocol::AlterShareGroupOffsetsResponse& denied) {
  if (!require_group_with_message(context, Operation::kRead, request.group_id, denied)) return false;
  remove_denied(
      request.topics, [&](const auto& topic) { return context.may(Operation::kRead, security::topic(topic.topic_name)); },
      [&](const auto& topic) {
        auto& result = denied.responses.emplace_back();
        result.topic_name = topic.topic_name;
        for (const auto& partition : topic.partitions) {
          result.partitions.push_back({.partition_index = partition.partition_index, .error_code = kTopicDenied});
        }
      });
  return true;
}

bool guard(HandlerContext& context, protocol::DeleteShareGroupOffsetsRequest& request,
           protocol::DeleteShareGroupOffsetsResponse& denied) {
  if (!require_group_with_message(context, Operation::kDelete, request.group_id, denied)) return false;
  remove_denied(
      request.topics, [&](const auto& topic) { return context.may(Operation::kRead, security::topic(topic.topic_name)); },
      [&](const auto& topic) {
        auto& result = denied.responses.emplace_back();
        result.topic_name = topic.topic_name;
        result.error_code = kTopicDenied;
      });
  return true;
}

}  // namespace weir::server::access
