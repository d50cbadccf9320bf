// Guards for transactional IDs. Producers need WRITE; inspection requires DESCRIBE.
#include <algorithm>

#include "weir/protocol/add_offsets_to_txn.h"
#include "weir/protocol/add_partitions_to_txn.h"
#include "weir/protocol/describe_transactions.h"
#include "weir/protocol/end_txn.h"
#include "weir/protocol/init_producer_id.h"
#include "weir/protocol/txn_offset_commit.h"
#include "weir/protocol/write_txn_markers.h"
#include "weir/server/access/denial.h"
#include "weir/server/access/guards.h"

namespace weir::server::access {
namespace {

constexpr int16_t kFirstAddOfBrokers = 4;

template <typename Response>
bool require_transactional_id(const HandlerContext& context, std::string_view id, Response& denied) {
  if (context.may(Operation::kWrite, security::transactional_id(id))) return true;
  denied.error_code = kTransactionalIdDenied;
  return false;
}

}  // namespace

// Without a transactional ID, WRITE on any topic is sufficient.
bool guard(HandlerContext& context, protocol::InitProducerIdRequest& request, protocol::InitProducerIdResponse& denied) {
  denied.producer_epoch = kNoProducerEpoch;
  if (request.transactional_id) return require_transactional_id(context, *request.transactional_id, denied);
  if (context.may_on_any(Operation::kWrite, security::ResourceType::kTopic)) return true;
  return require_cluster(context, Operation::kIdempotentWrite, denied);
}

// One unauthorized topic fails the others too, as an unknown topic does.
bool guard(HandlerContext& context, protocol::AddPartitionsToTxnRequest& request, protocol::AddPartitionsToTxnResponse& denied) {
  if (context.version() >= kFirstAddOfBrokers) return require_cluster(context, Operation::kClusterAction, denied);
  const bool may_id = context.may(Operation::kWrite, security::transactional_id(request.v3_and_below_transactional_id));
  const auto may_write = [&](const auto& topic) { return context.may(Operation::kWrite, security::topic(topic.name)); };
  if (may_id && std::ranges::all_of(request.v3_and_below_topics, may_write)) return true;
  for (const auto& topic : request.v3_and_below_topics) {
    auto& result = denied.results_by_topic_v3_and_below.emplace_back();
    result.name = topic.name;
    const ErrorCode code = !may_id ? kTransactionalIdDenied : may_write(topic) ? ErrorCode::kOperationNotAttempted : kTopicDenied;
    for (const PartitionIndex index : topic.partitions) result.results_by_partition.push_back({index, code});
  }
  return false;
}

bool guard(HandlerContext& context, protocol::AddOffsetsToTxnRequest& request, protocol::AddOffsetsToTxnResponse& denied) {
  if (!require_transactional_id(context, request.transactional_id, denied)) return false;
  if (context.may(Operation::kRead, security::group(request.group_id))) return true;
  denied.error_code = kGroupDenied;
  return false;
}

bool guard(HandlerContext& context, protocol::EndTxnRequest& request, protocol::EndTxnResponse& denied) {
  denied.producer_epoch = kNoProducerEpoch;
  return require_transactional_id(context, request.transactional_id, denied);
}

bool guard(HandlerContext& context, protocol::TxnOffsetCommitRequest& request, protocol::TxnOffsetCommitResponse& denied) {
  const bool may_id = context.may(Operation::kWrite, security::transactional_id(request.transactional_id));
  const bool may_group = context.may(Operation::kRead, security::group(request.group_id));
  remove_denied(
      request.topics,
      [&](const auto& topic) {
        return may_id && may_group && is_topic_allowed(context, Operation::kRead, topic.name, topic.topic_id);
      },
      [&](const auto& topic) {
        deny_partitions(topic, !may_id ? kTransactionalIdDenied : may_group ? kTopicDenied : kGroupDenied, denied.topics);
      });
  return true;
}

bool guard(HandlerContext& context, protocol::WriteTxnMarkersRequest& request, protocol::WriteTxnMarkersResponse& denied) {
  if (context.may(Operation::kClusterAction, security::kCluster) || context.may(Operation::kAlter, security::kCluster))
    return true;
  for (const auto& marker : request.markers) {
    auto& marker_result = denied.markers.emplace_back();
    marker_result.producer_id = marker.producer_id;
    for (const auto& topic : marker.topics) {
      auto& of_topic = marker_result.topics.emplace_back();
      of_topic.name = topic.name;
      for (const PartitionIndex index : topic.partition_indexes) {
        of_topic.partitions.push_back({.partition_index = index, .error_code = kClusterDenied});
      }
    }
  }
  return false;
}

bool guard(HandlerContext& context, protocol::DescribeTransactionsRequest& request,
           protocol::DescribeTransactionsResponse& denied) {
  remove_denied(
      request.transactional_ids,
      [&](const std::string& id) { return context.may(Operation::kDescribe, security::transactional_id(id)); },
      [&](const std::string& id) {
        auto& result = denied.transaction_states.emplace_back();
        result.transactional_id = id;
        result.error_code = kTransactionalIdDenied;
      });
  return true;
}

}  // namespace weir::server::access
