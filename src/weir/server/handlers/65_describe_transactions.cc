// DescribeTransactions 0: returns the state, producer and partitions of each transactional ID.
// - TRANSACTIONAL_ID_NOT_FOUND for an ID that was never used or has expired (transactional.id.expiration.ms).
// - INVALID_REQUEST for an empty ID; NOT_COORDINATOR if another broker coordinates it.
#include "weir/protocol/describe_transactions.h"

#include "weir/coordinator/txn/coordinator.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {
namespace {

namespace txn = coordinator::txn;

using protocol::DescribeTransactionsResponse;

Result<const txn::TxnState*> find_transaction(const HandlerContext& context, const std::string& id) {
  if (id.empty()) return fail(ErrorCode::kInvalidRequest);
  WEIR_TRY(const txn::TxnState* const state, context.services().transactions.find(id));
  if (state == nullptr) return fail(ErrorCode::kTransactionalIdNotFound);
  return state;
}

DescribeTransactionsResponse::TransactionState describe_transaction(const HandlerContext& context, const std::string& id) {
  DescribeTransactionsResponse::TransactionState described;
  described.transactional_id = id;
  const Result<const txn::TxnState*> found = find_transaction(context, id);
  if (!found) {
    described.error_code = found.error().code();
    return described;
  }
  const txn::TxnState& state = **found;
  described.transaction_state = txn::name_of(state.status);
  described.transaction_timeout_ms = state.timeout_ms;
  described.transaction_start_time_ms = state.started;
  described.producer_id = state.producer.id;
  described.producer_epoch = state.producer.epoch;
  for (const txn::TopicPartition& one : state.partitions) {  // sorted by topic
    if (!context.may(security::Operation::kDescribe, security::topic(one.topic))) continue;
    if (described.topics.empty() || described.topics.back().topic != one.topic) described.topics.push_back({.topic = one.topic});
    described.topics.back().partitions.push_back(one.partition);
  }
  return described;
}

}  // namespace

Task<DescribeTransactionsResponse> describe_transactions(HandlerContext& context,
                                                         const protocol::DescribeTransactionsRequest& request) {
  DescribeTransactionsResponse response;
  for (const std::string& id : request.transactional_ids)
    response.transaction_states.push_back(describe_transaction(context, id));
  co_return response;
}

}  // namespace weir::server
