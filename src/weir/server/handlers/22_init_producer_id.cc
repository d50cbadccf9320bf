// InitProducerId 0-5: gives a producer its id and epoch.
//   Without a transactional id a new one, epoch 0. With one the id stays, and each new epoch fences the producer before; its open
//   transaction is aborted first: CONCURRENT_TRANSACTIONS until that is done. From 3 on a producer that goes on after an error
//   says who it was; an id without an epoch, or the reverse, is INVALID_REQUEST; so is an empty transactional id.
//   INVALID_TRANSACTION_TIMEOUT above transaction.max.timeout.ms. Below 4 PRODUCER_FENCED is INVALID_PRODUCER_EPOCH.
#include "weir/protocol/init_producer_id.h"

#include "weir/coordinator/txn/coordinator.h"
#include "weir/server/handlers/fenced.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {
namespace {

namespace txn = coordinator::txn;

constexpr int64_t kAllocationMs = 10'000;
constexpr int16_t kFirstInitThatKnowsFenced = 4;

// Errors: retriable for every client, whatever kept the controller from allocating.
Task<Result<txn::Producer>> new_producer(HandlerContext& context) {
  const rpc::Patience patience{context.deadline_in(kAllocationMs), context.request().stop};
  const Result<ProducerId> id = co_await context.services().producer_ids.next(patience);
  if (!id) co_return fail(ErrorCode::kCoordinatorNotAvailable);
  co_return txn::Producer{*id, ProducerEpoch(0)};
}

Task<Result<txn::Producer>> find_producer(HandlerContext& context, const protocol::InitProducerIdRequest& request) {
  const bool names_id = request.producer_id != kNoProducerId;
  const bool names_epoch = request.producer_epoch != kNoProducerEpoch;
  if (names_id != names_epoch) co_return fail(ErrorCode::kInvalidRequest);
  if (!request.transactional_id) co_return co_await new_producer(context);
  if (request.transactional_id->empty()) co_return fail(ErrorCode::kInvalidRequest);
  txn::Init init{.timeout_ms = request.transaction_timeout_ms};
  if (names_id) init.expected = txn::Producer{request.producer_id, request.producer_epoch};
  co_return co_await context.services().transactions.init(*request.transactional_id, std::move(init));
}

}  // namespace

Task<protocol::InitProducerIdResponse> init_producer_id(HandlerContext& context, const protocol::InitProducerIdRequest& request) {
  const Result<txn::Producer> producer = co_await find_producer(context, request);
  protocol::InitProducerIdResponse response;
  if (!producer) response.error_code = fenced_error_for_version(context.version(), kFirstInitThatKnowsFenced, producer.error().code());
  response.producer_id = producer ? producer->id : kNoProducerId;
  response.producer_epoch = producer ? producer->epoch : kNoProducerEpoch;
  co_return response;
}

}  // namespace weir::server
