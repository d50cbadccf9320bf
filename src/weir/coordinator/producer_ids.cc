#include "weir/coordinator/producer_ids.h"

#include "weir/protocol/allocate_producer_ids.h"

namespace weir::coordinator {

runtime::Task<Result<ProducerId>> ProducerIds::next(rpc::Patience patience) {
  if (remaining_ == 0) {
    const Result<void> acquired = co_await allocating_.acquire(environment_.executor, 1, patience.deadline, patience.stop);
    if (!acquired) co_return fail(ErrorCode::kRequestTimedOut);
    const Result<void> allocated = remaining_ == 0 ? co_await allocate(patience) : Result<void>();
    allocating_.release();
    if (!allocated) co_return fail(allocated.error());
  }
  WEIR_ASSERT(remaining_ > 0, remaining_);
  --remaining_;
  const ProducerId id = next_;
  next_ = next_.next();
  co_return id;
}

runtime::Task<Result<void>> ProducerIds::allocate(const rpc::Patience& patience) {
  const metadata::Broker* broker = metadata_.image()->broker(self_);
  protocol::AllocateProducerIdsRequest request;
  request.broker_id = self_;
  request.broker_epoch = broker == nullptr ? kNoBrokerEpoch : broker->epoch;
  WEIR_CO_TRY(const auto block, co_await metadata_.send(request, patience));
  if (block.error_code != ErrorCode::kNone) co_return fail(block.error_code);
  next_ = ProducerId(block.producer_id_start);
  remaining_ = block.producer_id_len;
  co_return Result<void>();
}

}  // namespace weir::coordinator
