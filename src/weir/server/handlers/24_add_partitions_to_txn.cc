// AddPartitionsToTxn 0-5: adds partitions to a producer's transaction. The first partition begins the transaction.
// - Versions 0-3 come from clients and carry one transaction. Versions 4-5 come from partition leaders, carry several, and may
//   only verify; TRANSACTION_ABORTABLE then means that the partition is not in the transaction.
// - If a partition does not exist (UNKNOWN_TOPIC_OR_PARTITION), the others fail with OPERATION_NOT_ATTEMPTED.
// - Before version 2, PRODUCER_FENCED is returned as INVALID_PRODUCER_EPOCH.
#include "weir/protocol/add_partitions_to_txn.h"

#include "weir/coordinator/txn/coordinator.h"
#include "weir/server/handlers/fenced.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {
namespace {

namespace txn = coordinator::txn;

using protocol::AddPartitionsToTxnRequest;
using protocol::AddPartitionsToTxnResponse;
using Topics = std::vector<AddPartitionsToTxnRequest::AddPartitionsToTxnTopic>;
using Results = std::vector<AddPartitionsToTxnResponse::AddPartitionsToTxnTopicResult>;

constexpr int16_t kFirstAddByBrokers = 4;
constexpr int16_t kFirstAddWithFenced = 2;

template <typename CodeOf>
Results results_for(const Topics& topics, CodeOf code_of) {
  Results results;
  for (const auto& topic : topics) {
    auto& result = results.emplace_back();
    result.name = topic.name;
    for (const PartitionIndex index : topic.partitions)
      result.results_by_partition.push_back({index, code_of(topic.name, index)});
  }
  return results;
}

bool partition_exists(const metadata::MetadataImage& image, const std::string& topic, PartitionIndex index) {
  const metadata::Topic* const known = image.topic(topic);
  return known != nullptr && known->partition(index) != nullptr;
}

// The results if any partition does not exist; otherwise nullopt.
std::optional<Results> reject_unknown_partitions(const metadata::MetadataImage& image, const Topics& topics) {
  bool has_unknown = false;
  Results results = results_for(topics, [&](const std::string& topic, PartitionIndex index) {
    const bool known = partition_exists(image, topic, index);
    has_unknown |= !known;
    return known ? ErrorCode::kOperationNotAttempted : ErrorCode::kUnknownTopicOrPartition;
  });
  return has_unknown ? std::optional(std::move(results)) : std::nullopt;
}

std::set<txn::TopicPartition> partitions_of(const Topics& topics) {
  std::set<txn::TopicPartition> partitions;
  for (const auto& topic : topics) {
    for (const PartitionIndex index : topic.partitions) partitions.insert({topic.name, index});
  }
  return partitions;
}

Task<Results> verify_partitions(HandlerContext& context,
                                const AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction& requested) {
  const std::set<txn::TopicPartition> partitions = partitions_of(requested.topics);
  const auto verified = co_await context.services().transactions.verify(
      requested.transactional_id, {requested.producer_id, requested.producer_epoch}, {partitions.begin(), partitions.end()});
  co_return results_for(requested.topics, [&](const std::string& topic, PartitionIndex index) {
    if (!verified) return verified.error().code();
    const auto at = std::distance(partitions.begin(), partitions.find({topic, index}));
    return verified->at(static_cast<size_t>(at));
  });
}

Task<Results> add_partitions(HandlerContext& context, const AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction& requested) {
  txn::Add request{
      .producer = {requested.producer_id, requested.producer_epoch},
      .partitions = partitions_of(requested.topics),
      .txn_version = context.version() < kFirstAddByBrokers ? txn::TxnVersion::kVersion1 : txn::TxnVersion::kVersion2};
  const Result<void> added = co_await context.services().transactions.add(requested.transactional_id, std::move(request));
  const ErrorCode code =
      added ? ErrorCode::kNone : fenced_error_for_version(context.version(), kFirstAddWithFenced, added.error().code());
  co_return results_for(requested.topics, [code](const std::string&, PartitionIndex) { return code; });
}

Task<Results> handle_transaction(HandlerContext& context,
                                 const AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction& requested) {
  std::optional<Results> rejected = reject_unknown_partitions(context.image(), requested.topics);
  if (rejected) co_return std::move(*rejected);
  if (requested.transactional_id.empty()) {
    co_return results_for(requested.topics, [](const std::string&, PartitionIndex) { return ErrorCode::kInvalidRequest; });
  }
  if (requested.verify_only) co_return co_await verify_partitions(context, requested);
  co_return co_await add_partitions(context, requested);
}

}  // namespace

Task<AddPartitionsToTxnResponse> add_partitions_to_txn(HandlerContext& context, const AddPartitionsToTxnRequest& request) {
  AddPartitionsToTxnResponse response;
  if (context.version() < kFirstAddByBrokers) {
    const AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction requested{
        .transactional_id = request.v3_and_below_transactional_id,
        .producer_id = request.v3_and_below_producer_id,
        .producer_epoch = ProducerEpoch(request.v3_and_below_producer_epoch),
        .topics = request.v3_and_below_topics};
    response.results_by_topic_v3_and_below = co_await handle_transaction(context, requested);
    co_return response;
  }
  context.exempt_from_quotas();
  for (const auto& requested : request.transactions) {
    Results results = co_await handle_transaction(context, requested);
    response.results_by_transaction.push_back(
        {.transactional_id = requested.transactional_id, .topic_results = std::move(results)});
  }
  co_return response;
}

}  // namespace weir::server
