// Rights to topics: WRITE for Produce, READ for Fetch, DESCRIBE for what tells of them, and those that make and unmake them.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "weir/base/internal_topics.h"
#include "weir/base/topic_name.h"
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
#include "weir/server/transactional.h"

namespace weir::server::access {
namespace {

constexpr Offset kNowhere = kNoOffset;
constexpr int16_t kFirstProduceById = 13;

// What nodes write, nobody else does.
bool may_write_as_node(const HandlerContext& context, const protocol::ProduceRequest::TopicProduceData& topic) {
  const metadata::Topic* const known = topic.topic_id.is_zero() ? nullptr : context.image().topic(topic.topic_id);
  return !is_written_by_nodes(known == nullptr ? topic.name : known->name) ||
         context.may(Operation::kClusterAction, security::kCluster);
}

}  // namespace

bool guard(HandlerContext& context, protocol::ProduceRequest& request, protocol::ProduceResponse& refused) {
  const auto refuse = [&](const protocol::ProduceRequest::TopicProduceData& topic, ErrorCode code) {
    auto& answer = refused.responses.emplace_back();
    answer.name = topic.name;
    answer.topic_id = topic.topic_id;
    for (const auto& partition : topic.partition_data) {
      answer.partition_responses.push_back({.index = partition.index, .error_code = code, .base_offset = kNowhere});
    }
  };
  // The id alone asks for nothing.
  if (request.transactional_id && has_transactional_batch(request) &&
      !context.may(Operation::kWrite, security::transactional_id(*request.transactional_id))) {
    take_out(request.topic_data, [](const auto&) { return false; }, [&](const auto& topic) { refuse(topic, kNoTransaction); });
    return true;
  }
  // An id of zeros is nobody's: the handler says so.
  const auto is_by_no_id = [&](const auto& topic) { return context.version() >= kFirstProduceById && topic.topic_id.is_zero(); };
  take_out(
      request.topic_data,
      [&](const auto& topic) { return may_topic(context, Operation::kWrite, topic.name, topic.topic_id) || is_by_no_id(topic); },
      [&](const auto& topic) { refuse(topic, kNoTopic); });
  // Here and not in the handler alone: the leader may be another node, which hears it from this one (vouched_call.h).
  take_out(
      request.topic_data, [&](const auto& topic) { return may_write_as_node(context, topic); },
      [&](const auto& topic) { refuse(topic, ErrorCode::kInvalidTopicException); });
  // The only way to tell a producer that wants no answer.
  if (request.acks == 0 && !refused.responses.empty()) context.close_connection();
  return true;
}

// A consumer's topics are looked at in each pass (fetch_pass.cc): a session outlives a right. Another broker needs one of its
// own.
bool guard(HandlerContext& context, protocol::FetchRequest& request, protocol::FetchResponse& refused) {
  // There is only the metadata log, with the keys of users in it.
  const bool is_copying =
      context.on_controller() || request.replica_id >= BrokerId(0) || request.replica_state.replica_id >= BrokerId(0);
  if (!is_copying || context.may(Operation::kClusterAction, security::kCluster)) return true;
  for (const auto& topic : request.topics) {
    auto& answer = refused.responses.emplace_back();
    answer.topic = topic.topic;
    answer.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) {
      auto& row = answer.partitions.emplace_back();
      row.partition_index = partition.partition;
      row.error_code = kNoTopic;
      row.high_watermark = kNowhere;
    }
  }
  return false;
}

bool guard(HandlerContext& context, protocol::ListOffsetsRequest& request, protocol::ListOffsetsResponse& refused) {
  take_out(
      request.topics, [&](const auto& topic) { return context.may(Operation::kDescribe, security::topic(topic.name)); },
      [&](const auto& topic) {
        auto& answer = refused.topics.emplace_back();
        answer.name = topic.name;
        for (const auto& partition : topic.partitions) {
          answer.partitions.push_back({.partition_index = partition.partition_index, .error_code = kNoTopic});
        }
      });
  return true;
}

bool guard(HandlerContext& context, protocol::DeleteRecordsRequest& request, protocol::DeleteRecordsResponse& refused) {
  take_out(
      request.topics, [&](const auto& topic) { return context.may(Operation::kDelete, security::topic(topic.name)); },
      [&](const auto& topic) {
        auto& answer = refused.topics.emplace_back();
        answer.name = topic.name;
        for (const auto& partition : topic.partitions) {
          answer.partitions.push_back(
              {.partition_index = partition.partition_index, .low_watermark = -1, .error_code = kNoTopic});
        }
      });
  return true;
}

bool guard(HandlerContext& context, protocol::OffsetForLeaderEpochRequest& request,
           protocol::OffsetForLeaderEpochResponse& refused) {
  if (context.may(Operation::kClusterAction, security::kCluster)) return true;
  take_out(
      request.topics, [&](const auto& topic) { return context.may(Operation::kDescribe, security::topic(topic.topic)); },
      [&](const auto& topic) {
        auto& answer = refused.topics.emplace_back();
        answer.topic = topic.topic;
        for (const auto& partition : topic.partitions) {
          answer.partitions.push_back({.error_code = kNoTopic, .partition = partition.partition});
        }
      });
  return true;
}

// What is no name is told first.
bool guard(HandlerContext& context, protocol::DescribeProducersRequest& request, protocol::DescribeProducersResponse& refused) {
  take_out(
      request.topics,
      [&](const auto& topic) { return !is_topic_name(topic.name) || context.may(Operation::kRead, security::topic(topic.name)); },
      [&](const auto& topic) {
        auto& answer = refused.topics.emplace_back();
        answer.name = topic.name;
        for (const PartitionIndex index : topic.partition_indexes) {
          auto& row = answer.partitions.emplace_back();
          row.partition_index = index;
          refuse(row, kNoTopic);
        }
      });
  return true;
}

bool guard(HandlerContext& context, protocol::CreateTopicsRequest& request, protocol::CreateTopicsResponse& refused) {
  if (context.may(Operation::kCreate, security::kCluster)) return true;
  take_out(
      request.topics, [&](const auto& topic) { return context.may(Operation::kCreate, security::topic(topic.name)); },
      [&](const auto& topic) {
        auto& answer = refused.topics.emplace_back();
        answer.name = topic.name;
        answer.error_code = kNoTopic;
        answer.error_message = "Authorization failed.";
      });
  return true;
}

// DELETE is asked of the topic or the whole cluster. Who may describe a topic hears that it does not exist; one given by its id
// that may not be described is answered without its name.
bool guard(HandlerContext& context, protocol::DeleteTopicsRequest& request, protocol::DeleteTopicsResponse& refused) {
  const bool may_all = context.may(Operation::kDelete, security::kCluster);
  const auto may_delete = [&](std::string_view name) {
    return may_all || context.may(Operation::kDelete, security::topic(name));
  };
  const auto may_name = [&](std::string_view name) {
    return context.may(Operation::kDescribe, security::topic(name)) &&
           (may_delete(name) || context.image().topic(name) == nullptr);
  };
  const auto refuse_one = [&](std::optional<std::string> name, Uuid id) {
    auto& answer = refused.responses.emplace_back();
    answer.name = std::move(name);
    answer.topic_id = id;
    refuse(answer, kNoTopic);
  };
  take_out(request.topic_names, may_name, [&](const std::string& name) { refuse_one(name, kZeroUuid); });
  const auto known_by_id = [&](const auto& topic) { return topic.name ? nullptr : context.image().topic(topic.topic_id); };
  take_out(
      request.topics,
      [&](const auto& topic) {
        if (topic.name) return may_name(*topic.name);
        const metadata::Topic* const known = known_by_id(topic);
        return known == nullptr || may_delete(known->name);
      },
      [&](const auto& topic) {
        const metadata::Topic* const known = known_by_id(topic);
        const bool is_seen = known != nullptr && context.may(Operation::kDescribe, security::topic(known->name));
        refuse_one(is_seen ? std::optional(known->name) : topic.name, topic.topic_id);
      });
  return true;
}

bool guard(HandlerContext& context, protocol::CreatePartitionsRequest& request, protocol::CreatePartitionsResponse& refused) {
  take_out(
      request.topics, [&](const auto& topic) { return context.may(Operation::kAlter, security::topic(topic.name)); },
      [&](const auto& topic) { refused.results.push_back({.name = topic.name, .error_code = kNoTopic}); });
  return true;
}

}  // namespace weir::server::access
