// Rights to groups: READ for members and their positions, DESCRIBE for who looks, DELETE for who ends them; and to the topics
// that a group reads.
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
bool need_group(const HandlerContext& context, Operation operation, std::string_view group, Response& refused) {
  if (context.may(operation, security::group(group))) return true;
  refused.error_code = kNoGroup;
  return false;
}

// With Kafka's sentence.
template <typename Response>
bool need_group_aloud(const HandlerContext& context, Operation operation, std::string_view group, Response& refused) {
  if (context.may(operation, security::group(group))) return true;
  refuse(refused, kNoGroup);
  return false;
}

// Every topic that a member names must be one that it may know of.
template <typename Response>
bool need_topics(const HandlerContext& context, const std::vector<std::string>& names, Response& refused) {
  const bool may_all = std::ranges::all_of(
      names, [&](const std::string& name) { return context.may(Operation::kDescribe, security::topic(name)); });
  if (!may_all) refused.error_code = kNoTopic;
  return may_all;
}

template <typename Response>
void describe_allowed(const HandlerContext& context, std::vector<std::string>& groups, Response& refused) {
  take_out(
      groups, [&](const std::string& id) { return context.may(Operation::kDescribe, security::group(id)); },
      [&](const std::string& id) {
        auto& answer = refused.groups.emplace_back();
        answer.group_id = id;
        answer.error_code = kNoGroup;
      });
}

// An answer for each partition of a topic whose positions may not be touched.
template <typename Topic, typename Answers>
void refuse_positions(const Topic& topic, ErrorCode code, Answers& answers) {
  auto& answer = answers.emplace_back();
  answer.name = topic.name;
  if constexpr (requires { answer.topic_id = topic.topic_id; }) answer.topic_id = topic.topic_id;
  for (const auto& partition : topic.partitions) {
    answer.partitions.push_back({.partition_index = partition.partition_index, .error_code = code});
  }
}

template <typename Answers, typename Topic>
void refuse_fetched(const Topic& topic, ErrorCode code, Answers& answers) {
  auto& answer = answers.emplace_back();
  answer.name = topic.name;
  for (const PartitionIndex index : topic.partition_indexes) {
    auto& row = answer.partitions.emplace_back();
    row.partition_index = index;
    row.committed_offset = kNoOffset;
    row.metadata = "";
    row.error_code = code;
  }
}

}  // namespace

bool guard(HandlerContext& context, protocol::OffsetCommitRequest& request, protocol::OffsetCommitResponse& refused) {
  const bool may_group = context.may(Operation::kRead, security::group(request.group_id));
  take_out(
      request.topics,
      [&](const auto& topic) { return may_group && may_topic(context, Operation::kRead, topic.name, topic.topic_id); },
      [&](const auto& topic) { refuse_positions(topic, may_group ? kNoTopic : kNoGroup, refused.topics); });
  return true;
}

// The handler looks at the topics of an allowed group.
bool guard(HandlerContext& context, protocol::OffsetFetchRequest& request, protocol::OffsetFetchResponse& refused) {
  if (request.groups.empty()) {
    if (need_group(context, Operation::kDescribe, request.group_id, refused)) return true;
    if (context.version() < kFirstOffsetFetchWithError && request.topics) {
      for (const auto& topic : *request.topics) refuse_fetched(topic, kNoGroup, refused.topics);
    }
    return false;
  }
  take_out(
      request.groups, [&](const auto& group) { return context.may(Operation::kDescribe, security::group(group.group_id)); },
      [&](const auto& group) {
        auto& answer = refused.groups.emplace_back();
        answer.group_id = group.group_id;
        answer.error_code = kNoGroup;
      });
  return true;
}

// The handler refuses key types that there are not.
bool guard(HandlerContext& context, protocol::FindCoordinatorRequest& request, protocol::FindCoordinatorResponse& refused) {
  if (request.key_type < 0 || request.key_type > kShareKeys) return true;
  const auto may = [&](const std::string& key) {
    if (request.key_type == kTransactionKeys) return context.may(Operation::kDescribe, security::transactional_id(key));
    if (request.key_type == kShareKeys) return context.may(Operation::kClusterAction, security::kCluster);
    return context.may(Operation::kDescribe, security::group(key));
  };
  const ErrorCode code = request.key_type == kTransactionKeys ? kNoTransaction
                         : request.key_type == kShareKeys     ? kNoCluster
                                                              : kNoGroup;
  if (request.coordinator_keys.empty()) {
    if (may(request.key)) return true;
    refuse(refused, code);
    refused.node_id = kNoBroker;
    refused.port = -1;
    return false;
  }
  take_out(request.coordinator_keys, may, [&](const std::string& key) {
    refused.coordinators.push_back(
        {.key = key, .node_id = kNoBroker, .host = "", .port = -1, .error_code = code, .error_message = ""});
  });
  return true;
}

bool guard(HandlerContext& context, protocol::JoinGroupRequest& request, protocol::JoinGroupResponse& refused) {
  if (context.version() >= kFirstJoinWithNullProtocol) refused.protocol_name.reset();
  return need_group(context, Operation::kRead, request.group_id, refused);
}
bool guard(HandlerContext& context, protocol::HeartbeatRequest& request, protocol::HeartbeatResponse& refused) {
  return need_group(context, Operation::kRead, request.group_id, refused);
}
bool guard(HandlerContext& context, protocol::LeaveGroupRequest& request, protocol::LeaveGroupResponse& refused) {
  return need_group(context, Operation::kRead, request.group_id, refused);
}
bool guard(HandlerContext& context, protocol::SyncGroupRequest& request, protocol::SyncGroupResponse& refused) {
  const bool is_incomplete = !request.protocol_type || !request.protocol_name;
  if (context.version() >= kFirstSyncWithProtocol && is_incomplete) return true;  // the handler says so, whoever asks
  return need_group(context, Operation::kRead, request.group_id, refused);
}

bool guard(HandlerContext& context, protocol::DescribeGroupsRequest& request, protocol::DescribeGroupsResponse& refused) {
  describe_allowed(context, request.groups, refused);
  return true;
}
bool guard(HandlerContext& context, protocol::ConsumerGroupDescribeRequest& request,
           protocol::ConsumerGroupDescribeResponse& refused) {
  describe_allowed(context, request.group_ids, refused);
  return true;
}
bool guard(HandlerContext& context, protocol::ShareGroupDescribeRequest& request, protocol::ShareGroupDescribeResponse& refused) {
  describe_allowed(context, request.group_ids, refused);
  return true;
}
bool guard(HandlerContext& context, protocol::StreamsGroupDescribeRequest& request,
           protocol::StreamsGroupDescribeResponse& refused) {
  describe_allowed(context, request.group_ids, refused);
  return true;
}

bool guard(HandlerContext& context, protocol::DeleteGroupsRequest& request, protocol::DeleteGroupsResponse& refused) {
  take_out(
      request.groups_names, [&](const std::string& id) { return context.may(Operation::kDelete, security::group(id)); },
      [&](const std::string& id) { refused.results.push_back({.group_id = id, .error_code = kNoGroup}); });
  return true;
}

bool guard(HandlerContext& context, protocol::OffsetDeleteRequest& request, protocol::OffsetDeleteResponse& refused) {
  if (!need_group(context, Operation::kDelete, request.group_id, refused)) return false;
  take_out(
      request.topics, [&](const auto& topic) { return context.may(Operation::kRead, security::topic(topic.name)); },
      [&](const auto& topic) { refuse_positions(topic, kNoTopic, refused.topics); });
  return true;
}

bool guard(HandlerContext& context, protocol::ConsumerGroupHeartbeatRequest& request,
           protocol::ConsumerGroupHeartbeatResponse& refused) {
  return need_group(context, Operation::kRead, request.group_id, refused) &&
         need_topics(context, request.subscribed_topic_names.value_or(std::vector<std::string>()), refused);
}
bool guard(HandlerContext& context, protocol::ShareGroupHeartbeatRequest& request,
           protocol::ShareGroupHeartbeatResponse& refused) {
  return need_group(context, Operation::kRead, request.group_id, refused) &&
         need_topics(context, request.subscribed_topic_names.value_or(std::vector<std::string>()), refused);
}

// An application must be allowed to know of all its topics; those that are missing are made in its name, by the handler.
bool guard(HandlerContext& context, protocol::StreamsGroupHeartbeatRequest& request,
           protocol::StreamsGroupHeartbeatResponse& refused) {
  if (!need_group(context, Operation::kRead, request.group_id, refused)) return false;
  if (!request.topology) return true;
  std::vector<std::string> names;
  for (const auto& part : request.topology->subtopologies) {
    names.insert(names.end(), part.source_topics.begin(), part.source_topics.end());
    names.insert(names.end(), part.repartition_sink_topics.begin(), part.repartition_sink_topics.end());
    for (const auto* made : {&part.state_changelog_topics, &part.repartition_source_topics}) {
      for (const auto& topic : *made) names.push_back(topic.name);
    }
  }
  const auto is_wrong = [](const std::string& name) { return is_internal_topic(name) || !is_topic_name(name); };
  return std::ranges::any_of(names, is_wrong) || need_topics(context, names, refused);  // the handler says what is wrong
}

// The handler looks at the topics each time it reads them: a session outlives a right.
bool guard(HandlerContext& context, protocol::ShareFetchRequest& request, protocol::ShareFetchResponse& refused) {
  return need_group(context, Operation::kRead, request.group_id.value_or(""), refused);
}
bool guard(HandlerContext& context, protocol::ShareAcknowledgeRequest& request, protocol::ShareAcknowledgeResponse& refused) {
  if (!need_group(context, Operation::kRead, request.group_id.value_or(""), refused)) return false;
  take_out(
      request.topics, [&](const auto& topic) { return may_topic(context, Operation::kRead, "", topic.topic_id); },
      [&](const auto& topic) {
        auto& answer = refused.responses.emplace_back();
        answer.topic_id = topic.topic_id;
        for (const auto& partition : topic.partitions) {
          auto& row = answer.partitions.emplace_back();
          row.partition_index = partition.partition_index;
          row.error_code = kNoTopic;
        }
      });
  return true;
}

bool guard(HandlerContext& context, protocol::DescribeShareGroupOffsetsRequest& request,
           protocol::DescribeShareGroupOffsetsResponse& refused) {
  take_out(
      request.groups, [&](const auto& group) { return context.may(Operation::kDescribe, security::group(group.group_id)); },
      [&](const auto& group) {
        auto& answer = refused.groups.emplace_back();
        answer.group_id = group.group_id;
        answer.error_code = kNoGroup;
      });
  return true;
}

bool guard(HandlerContext& context, protocol::AlterShareGroupOffsetsRequest& request,
           protocol::AlterShareGroupOffsetsResponse& refused) {
  if (!need_group_aloud(context, Operation::kRead, request.group_id, refused)) return false;
  take_out(
      request.topics, [&](const auto& topic) { return context.may(Operation::kRead, security::topic(topic.topic_name)); },
      [&](const auto& topic) {
        auto& answer = refused.responses.emplace_back();
        answer.topic_name = topic.topic_name;
        for (const auto& partition : topic.partitions) {
          answer.partitions.push_back({.partition_index = partition.partition_index, .error_code = kNoTopic});
        }
      });
  return true;
}

bool guard(HandlerContext& context, protocol::DeleteShareGroupOffsetsRequest& request,
           protocol::DeleteShareGroupOffsetsResponse& refused) {
  if (!need_group_aloud(context, Operation::kDelete, request.group_id, refused)) return false;
  take_out(
      request.topics, [&](const auto& topic) { return context.may(Operation::kRead, security::topic(topic.topic_name)); },
      [&](const auto& topic) {
        auto& answer = refused.responses.emplace_back();
        answer.topic_name = topic.topic_name;
        answer.error_code = kNoTopic;
      });
  return true;
}

}  // namespace weir::server::access
