// EndTxn 0-5: commits or aborts a producer's transaction. The response is sent once the decision is durable, before consumers see
// its effect.
// - From version 5, every EndTxn bumps the producer epoch and returns it. A retry with the previous epoch gets the same response,
//   and an abort needs no open transaction.
// - INVALID_TXN_STATE for a commit without an open transaction.
// - Before version 2, PRODUCER_FENCED is returned as INVALID_PRODUCER_EPOCH.
#include "weir/protocol/end_txn.h"

#include "weir/coordinator/txn/coordinator.h"
#include "weir/server/handlers/fenced.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {
namespace {

namespace txn = coordinator::txn;

constexpr int16_t kFirstEndWithNewEpoch = 5;
constexpr int16_t kFirstEndWithFenced = 2;

}  // namespace

Task<protocol::EndTxnResponse> end_txn(HandlerContext& context, const protocol::EndTxnRequest& request) {
  protocol::EndTxnResponse response;
  response.producer_epoch = kNoProducerEpoch;
  if (request.transactional_id.empty()) {
    response.error_code = ErrorCode::kInvalidRequest;
    co_return response;
  }
  const txn::TxnVersion txn_version =
      context.version() < kFirstEndWithNewEpoch ? txn::TxnVersion::kVersion1 : txn::TxnVersion::kVersion2;
  const txn::End end{
      .producer = {request.producer_id, request.producer_epoch}, .commit = request.committed, .txn_version = txn_version};
  const Result<txn::Producer> ended = co_await context.services().transactions.end(request.transactional_id, end);
  if (!ended) {
    response.error_code = fenced_error_for_version(context.version(), kFirstEndWithFenced, ended.error().code());
  } else if (txn_version == txn::TxnVersion::kVersion2) {
    response.producer_id = ended->id;
    response.producer_epoch = ended->epoch;
  }
  co_return response;
}

}  // namespace weir::server
