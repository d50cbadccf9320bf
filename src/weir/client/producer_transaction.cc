// The producer's part in a transaction: beginning it, adding partitions and ending it.
#include "weir/client/produce.h"
#include "weir/client/producer_state.h"

namespace weir::client {

using Enrolled = detail::PartitionQueue::Enrolled;

void Producer::begin_transaction(const ProducerIdentity& identity, Enrolment* enrolment) {
  WEIR_ASSERT(is_transactional() && !enrolling_);
  const bool is_new = identity_ == nullptr || identity_->id != identity.id || identity_->epoch != identity.epoch;
  if (is_new) identity_ = std::make_shared<ProducerIdentity>(identity);
  enrolment_ = enrolment;
  newcomers_.clear();
  for (const auto& [name, topic] : topics_) {
    for (const QueuePtr& queue : topic->queues) {
      if (queue == nullptr) continue;
      WEIR_ASSERT(queue->batches.empty() && queue->in_flight == 0, queue->index);
      queue->enrolled = Enrolled::kNo;
      queue->recovering = queue->gap = false;
      queue->failures = 0;
      queue->not_before = {};
      if (!is_new) continue;
      queue->identity = identity_;
      queue->next_sequence = 0;
      queue->has_stored = false;
    }
  }
  failure_.reset();
  fatal_.reset();
}

Task<Result<void>> Producer::end_transaction(Error why, Patience patience) {
  if (!fatal_) fatal_ = std::move(why);
  wake_.set();
  WEIR_CO_CHECK(co_await flush(patience));
  while (enrolling_) WEIR_CO_CHECK(co_await enrolled_.wait(env_.executor, patience.deadline, patience.stop));
  co_return Result<void>();
}

// If the partition is not in the transaction yet, requests that it be added and returns false.
bool Producer::is_enrolled(const QueuePtr& queue) {
  if (queue->enrolled != Enrolled::kNo) return queue->enrolled == Enrolled::kYes;
  queue->enrolled = Enrolled::kAsked;
  newcomers_.push_back(queue);
  if (!enrolling_) {
    enrolling_ = true;
    tasks_.spawn(&enrol, this);
  }
  return false;
}

Task<void> Producer::enrol(Producer* self) {
  while (!self->newcomers_.empty() && !self->fatal_) {
    const std::vector<QueuePtr> queues = std::exchange(self->newcomers_, {});
    PartitionSet partitions;
    for (const QueuePtr& queue : queues) partitions.insert({queue->topic->name, queue->index});
    const Result<void> done = co_await self->enrolment_->enrol(std::move(partitions), {Deadline::never(), self->stop_.token()});
    if (done) {
      for (const QueuePtr& queue : queues) queue->enrolled = Enrolled::kYes;
    } else if (!self->fatal_) {
      self->fatal_ = self->failure_ = done.error();
    }
    self->wake_.set();
  }
  self->enrolling_ = false;
  self->enrolled_.notify_all();
}

}  // namespace weir::client
