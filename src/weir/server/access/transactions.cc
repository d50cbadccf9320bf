// Rights to transactional ids: WRITE for their producers, DESCRIBE for who looks.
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
bool need_transaction(const HandlerContext& context, std::string_view id, Response& refused) {
  if (context.may(Operation::kWrite, security::transactional_id(id))) return true;
  refused.error_code = kNoTransaction;
  return false;
}

}  // namespace

// Without a transactional id: the right to write to any topic is enough.
bool guard(HandlerContext& context, protocol::InitProducerIdRequest& request, protocol::InitProducerIdResponse& refused) {
  refused.producer_epoch = kNoProducerEpoch;
  if (request.transactional_id) return need_transaction(context, *request.transactional_id, refused);
  if (context.may_on_any(Operation::kWrite, security::ResourceType::kTopic)) return true;
  return need_cluster(context, Operation::kIdempotentWrite, refused);
}

// One topic that may not be written to keeps the others out, as one that does not exist.
bool guard(HandlerContext& context, protocol::AddPartitionsToTxnRequest& request, protocol::AddPartitionsToTxnResponse& refused) {
  if (context.version() >= kFirstAddOfBrokers) return need_cluster(context, Operation::kClusterAction, refused);
  const bool may_id = context.may(Operation::kWrite, security::transactional_id(request.v3_and_below_transactional_id));
  const auto may_write = [&](const auto& topic) { return context.may(Operation::kWrite, security::topic(topic.name)); };
  if (may_id && std::ranges::all_of(request.v3_and_below_topics, may_write)) return true;
  for (const auto& topic : request.v3_and_below_topics) {
    auto& answer = refused.results_by_topic_v3_and_below.emplace_back();
    answer.name = topic.name;
    const ErrorCode code = !may_id ? kNoTransaction : may_write(topic) ? ErrorCode::kOperationNotAttempted : kNoTopic;
    for (const PartitionIndex index : topic.partitions) answer.results_by_partition.push_back({index, code});
  }
  return false;
}

bool guard(HandlerContext& context, protocol::AddOffsetsToTxnRequest& request, protocol::AddOffsetsToTxnResponse& refused) {
  if (!need_transaction(context, request.transactional_id, refused)) return false;
  if (context.may(Operation::kRead, security::group(request.group_id))) return true;
  refused.error_code = kNoGroup;
  return false;
}

bool guard(HandlerContext& context, protocol::EndTxnRequest& request, protocol::EndTxnResponse& refused) {
  refused.producer_epoch = kNoProducerEpoch;
  return need_transaction(context, request.transactional_id, refused);
}

bool guard(HandlerContext& context, protocol::TxnOffsetCommitRequest& request, protocol::TxnOffsetCommitResponse& refused) {
  const bool may_id = context.may(Operation::kWrite, security::transactional_id(request.transactional_id));
  const bool may_group = context.may(Operation::kRead, security::group(request.group_id));
  take_out(
      request.topics,
      [&](const auto& topic) { return may_id && may_group && context.may(Operation::kRead, security::topic(topic.name)); },
      [&](const auto& topic) {
        auto& answer = refused.topics.emplace_back();
        answer.name = topic.name;
        const ErrorCode code = !may_id ? kNoTransaction : may_group ? kNoTopic : kNoGroup;
        for (const auto& partition : topic.partitions) {
          answer.partitions.push_back({.partition_index = partition.partition_index, .error_code = code});
        }
      });
  return true;
}

bool guard(HandlerContext& context, protocol::WriteTxnMarkersRequest& request, protocol::WriteTxnMarkersResponse& refused) {
  if (context.may(Operation::kClusterAction, security::kCluster) || context.may(Operation::kAlter, security::kCluster))
    return true;
  for (const auto& marker : request.markers) {
    auto& answered = refused.markers.emplace_back();
    answered.producer_id = marker.producer_id;
    for (const auto& topic : marker.topics) {
      auto& of_topic = answered.topics.emplace_back();
      of_topic.name = topic.name;
      for (const PartitionIndex index : topic.partition_indexes) {
        of_topic.partitions.push_back({.partition_index = index, .error_code = kNoCluster});
      }
    }
  }
  return false;
}

bool guard(HandlerContext& context, protocol::DescribeTransactionsRequest& request,
           protocol::DescribeTransactionsResponse& refused) {
  take_out(
      request.transactional_ids,
      [&](const std::string& id) { return context.may(Operation::kDescribe, security::transactional_id(id)); },
      [&](const std::string& id) {
        auto& answer = refused.transaction_states.emplace_back();
        answer.transactional_id = id;
        answer.error_code = kNoTransaction;
      });
  return true;
}

}  // namespace weir::server::access
