// AddOffsetsToTxn 0-4: adds a group's partition of __consumer_offsets to a producer's transaction. The producer then sends
// TxnOffsetCommit to the leader of that partition.
// - Before version 2, PRODUCER_FENCED is returned as INVALID_PRODUCER_EPOCH.
#include "weir/protocol/add_offsets_to_txn.h"

#include "weir/coordinator/group_coordinator.h"
#include "weir/coordinator/partition_of.h"
#include "weir/coordinator/txn/coordinator.h"
#include "weir/server/handlers/fenced.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {
namespace {

namespace txn = coordinator::txn;

constexpr int16_t kFirstAddOffsetsWithFenced = 2;

Task<Result<void>> add_offsets(HandlerContext& context, const protocol::AddOffsetsToTxnRequest& request) {
  if (request.transactional_id.empty()) co_return fail(ErrorCode::kInvalidRequest);
  co_await context.services().groups.ensure_topic();
  const metadata::Topic* const offsets = context.image().topic(kOffsetsTopic);
  if (offsets == nullptr) co_return fail(ErrorCode::kCoordinatorNotAvailable);
  const PartitionIndex index = coordinator::partition_of(request.group_id, offsets->partition_count());
  txn::Add add{.producer = {request.producer_id, request.producer_epoch}, .partitions = {{std::string(kOffsetsTopic), index}}};
  co_return co_await context.services().transactions.add(request.transactional_id, std::move(add));
}

}  // namespace

Task<protocol::AddOffsetsToTxnResponse> add_offsets_to_txn(HandlerContext& context,
                                                           const protocol::AddOffsetsToTxnRequest& request) {
  protocol::AddOffsetsToTxnResponse response;
  const Result<void> added = co_await add_offsets(context, request);
  if (!added) response.error_code = fenced_error_for_version(context.version(), kFirstAddOffsetsWithFenced, added.error().code());
  co_return response;
}

}  // namespace weir::server
