// Guards for topics. Produce requires WRITE, Fetch requires READ and offset lookups require DESCRIBE; administration requires
// CREATE, DELETE or ALTER.
#include <optional>
#include <string>
#include <utility>

#include "weir/base/internal_topics.h"
#include "weir/base/topic_name.h"
#include "weir/base/weir_topics.h"
#include "weir/protocol/create_partitions.h"
#include "weir/protocol/create_topics.h"
#include "weir/protocol/delete_records.h"
#include "weir/protocol/delete_topics.h"
#include "weir/protocol/describe_producers.h"
#include "weir/protocol/fetch.h"
#include "weir/protocol/list_offsets.h"
#include "weir/protocol/offset_for_leader_epoch.h"
#include "weir/protocol/produce.h"
#include "weir/server/access/denial.h"
#include "weir/server/access/guards.h"
#include "weir/server/access/owner_only.h"
#include "weir/server/transactional.h"

namespace weir::server::access {
namespace {

constexpr Offset kInvalidOffset = kNoOffset;
constexpr int16_t kFirstProduceById = 13;

// Topics written by the nodes themselves require CLUSTER_ACTION.
bool may_write_as_node(const HandlerContext& context, const protocol::ProduceRequest::TopicProduceData& topic) {
  const metadata::Topic* const known = topic.topic_id.is_zero() ? nullptr : context.image().topic(topic.topic_id);
  return !is_written_by_nodes(known == nullptr ? topic.name : known->name) ||
         context.may(Operation::kClusterAction, security::kCluster);
}

// A permission on the cluster covers every topic except SQL's own and those that are reserved for the node's owner.
bool may_manage_topic(const HandlerContext& context, Operation operation, std::string_view name, bool may_on_cluster) {
  const bool is_reserved = is_reserved_for_owner(*context.request().session, operation, security::topic(name));
  return (may_on_cluster && !is_reserved && !is_sql_state_topic(name)) || context.may(operation, security::topic(name));
}

}  // namespace

bool guard(HandlerContext& context, protocol::ProduceRequest& request, protocol::ProduceResponse& denied) {
  const auto deny = [&](const protocol::ProduceRequest::TopicProduceData& topic, ErrorCode code) {
    auto& result = denied.responses.emplace_back();
    result.name = topic.name;
    result.topic_id = topic.topic_id;
    for (const auto& partition : topic.partition_data) {
      result.partition_responses.push_back({.index = partition.index, .error_code = code, .base_offset = kInvalidOffset});
    }
  };
  // A transactional ID needs no permission unless a batch is transactional.
  if (request.transactional_id && has_transactional_batch(request) &&
      !context.may(Operation::kWrite, security::transactional_id(*request.transactional_id))) {
    remove_denied(
        request.topic_data, [](const auto&) { return false; }, [&](const auto& topic) { deny(topic, kTransactionalIdDenied); });
    return true;
  }
  // The handler rejects a topic ID of zero.
  const auto is_by_no_id = [&](const auto& topic) { return context.version() >= kFirstProduceById && topic.topic_id.is_zero(); };
  remove_denied(
      request.topic_data,
      [&](const auto& topic) {
        return is_topic_allowed(context, Operation::kWrite, topic.name, topic.topic_id) || is_by_no_id(topic);
      },
      [&](const auto& topic) { deny(topic, kTopicDenied); });
  // The handler's own check is not enough: a proxied request reaches the leader with this node's identity (proxied_request.h).
  remove_denied(
      request.topic_data, [&](const auto& topic) { return may_write_as_node(context, topic); },
      [&](const auto& topic) { deny(topic, ErrorCode::kInvalidTopicException); });
  // Closing the connection is the only way to report an error with acks=0.
  if (request.acks == 0 && !denied.responses.empty()) context.close_connection();
  return true;
}

// A consumer's topics are checked on every pass (fetch_pass.cc), because a permission can be revoked during a session. A replica
// fetch requires CLUSTER_ACTION.
bool guard(HandlerContext& context, protocol::FetchRequest& request, protocol::FetchResponse& denied) {
  // A controller listener serves only the metadata log, which contains user credentials.
  const bool is_replica_fetch =
      context.on_controller() || request.replica_id >= BrokerId(0) || request.replica_state.replica_id >= BrokerId(0);
  if (!is_replica_fetch || context.may(Operation::kClusterAction, security::kCluster)) return true;
  for (const auto& topic : request.topics) {
    auto& result = denied.responses.emplace_back();
    result.topic = topic.topic;
    result.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) {
      auto& row = result.partitions.emplace_back();
      row.partition_index = partition.partition;
      row.error_code = kTopicDenied;
      row.high_watermark = kInvalidOffset;
    }
  }
  return false;
}

bool guard(HandlerContext& context, protocol::ListOffsetsRequest& request, protocol::ListOffsetsResponse& denied) {
  remove_denied(
      request.topics, [&](const auto& topic) { return context.may(Operation::kDescribe, security::topic(topic.name)); },
      [&](const auto& topic) { deny_partitions(topic, kTopicDenied, denied.topics); });
  return true;
}

bool guard(HandlerContext& context, protocol::DeleteRecordsRequest& request, protocol::DeleteRecordsResponse& denied) {
  remove_denied(
      request.topics, [&](const auto& topic) { return context.may(Operation::kDelete, security::topic(topic.name)); },
      [&](const auto& topic) {
        auto& result = denied.topics.emplace_back();
        result.name = topic.name;
        for (const auto& partition : topic.partitions) {
          result.partitions.push_back(
              {.partition_index = partition.partition_index, .low_watermark = -1, .error_code = kTopicDenied});
        }
      });
  return true;
}

bool guard(HandlerContext& context, protocol::OffsetForLeaderEpochRequest& request,
           protocol::OffsetForLeaderEpochResponse& denied) {
  if (context.may(Operation::kClusterAction, security::kCluster)) return true;
  remove_denied(
      request.topics, [&](const auto& topic) { return context.may(Operation::kDescribe, security::topic(topic.topic)); },
      [&](const auto& topic) {
        auto& result = denied.topics.emplace_back();
        result.topic = topic.topic;
        for (const auto& partition : topic.partitions) {
          result.partitions.push_back({.error_code = kTopicDenied, .partition = partition.partition});
        }
      });
  return true;
}

// An invalid topic name is reported before authorization.
bool guard(HandlerContext& context, protocol::DescribeProducersRequest& request, protocol::DescribeProducersResponse& denied) {
  remove_denied(
      request.topics,
      [&](const auto& topic) { return !is_topic_name(topic.name) || context.may(Operation::kRead, security::topic(topic.name)); },
      [&](const auto& topic) {
        auto& result = denied.topics.emplace_back();
        result.name = topic.name;
        for (const PartitionIndex index : topic.partition_indexes) {
          auto& row = result.partitions.emplace_back();
          row.partition_index = index;
          deny(row, kTopicDenied);
        }
      });
  return true;
}

bool guard(HandlerContext& context, protocol::CreateTopicsRequest& request, protocol::CreateTopicsResponse& denied) {
  const bool may_all = context.may(Operation::kCreate, security::kCluster);
  remove_denied(
      request.topics, [&](const auto& topic) { return may_manage_topic(context, Operation::kCreate, topic.name, may_all); },
      [&](const auto& topic) {
        auto& result = denied.topics.emplace_back();
        result.name = topic.name;
        result.error_code = kTopicDenied;
        result.error_message = "Authorization failed.";
      });
  return true;
}

// Requires DELETE on the topic or the cluster. A caller with DESCRIBE learns that a topic does not exist. The error for a topic
// given by ID omits the name unless the caller has DESCRIBE.
bool guard(HandlerContext& context, protocol::DeleteTopicsRequest& request, protocol::DeleteTopicsResponse& denied) {
  const bool may_all = context.may(Operation::kDelete, security::kCluster);
  const auto may_delete = [&](std::string_view name) { return may_manage_topic(context, Operation::kDelete, name, may_all); };
  const auto may_name = [&](std::string_view name) {
    return context.may(Operation::kDescribe, security::topic(name)) &&
           (may_delete(name) || context.image().topic(name) == nullptr);
  };
  const auto deny_topic = [&](std::optional<std::string> name, Uuid id) {
    auto& result = denied.responses.emplace_back();
    result.name = std::move(name);
    result.topic_id = id;
    deny(result, kTopicDenied);
  };
  remove_denied(request.topic_names, may_name, [&](const std::string& name) { deny_topic(name, kZeroUuid); });
  const auto known_by_id = [&](const auto& topic) { return topic.name ? nullptr : context.image().topic(topic.topic_id); };
  remove_denied(
      request.topics,
      [&](const auto& topic) {
        if (topic.name) return may_name(*topic.name);
        const metadata::Topic* const known = known_by_id(topic);
        return known == nullptr || may_delete(known->name);
      },
      [&](const auto& topic) {
        const metadata::Topic* const known = known_by_id(topic);
        const bool is_visible = known != nullptr && context.may(Operation::kDescribe, security::topic(known->name));
        deny_topic(is_visible ? std::optional(known->name) : topic.name, topic.topic_id);
      });
  return true;
}

bool guard(HandlerContext& context, protocol::CreatePartitionsRequest& request, protocol::CreatePartitionsResponse& denied) {
  remove_denied(
      request.topics, [&](const auto& topic) { return context.may(Operation::kAlter, security::topic(topic.name)); },
      [&](const auto& topic) { denied.results.push_back({.name = topic.name, .error_code = kTopicDenied}); });
  return true;
}

}  // namespace weir::server::access
