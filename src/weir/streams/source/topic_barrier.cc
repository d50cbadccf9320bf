#include "weir/streams/source/topic_barrier.h"

#include <algorithm>
#include <utility>

namespace weir::streams {

bool TopicBarrier::pass(MonoTime time) {
  if (complete_before_ > time) return true;
  wanted_ = std::max(wanted_, time);
  if (requested_at_ || context_.stop.stop_requested()) return false;
  requested_at_ = context_.now();
  context_.tasks.spawn(&TopicBarrier::request, this);
  return false;
}

void TopicBarrier::update() {
  if (!ends_ || !requested_at_ || !context_.feed.has_taken(topic_, *ends_)) return;
  complete_before_ = *requested_at_;
  requested_at_.reset();
  ends_.reset();
  pass(wanted_);
}

Task<void> TopicBarrier::request(TopicBarrier* self) {
  constexpr Duration kRetryDelay = 200ms;
  const InputContext& context = self->context_;
  // Events with equal times have no known order.
  for (MonoTime due = self->wanted_ + 1us; !self->ends_ && !context.stop.stop_requested(); due = context.now() + kRetryDelay) {
    if (context.now() < due) (void)co_await sleep_until(context.readers.environment().executor, due, context.stop);
    self->requested_at_ = context.now();
    Result<EndOffsets> ends = co_await self->list_ends();
    if (ends) self->ends_ = std::move(*ends);
  }
  context.feed.wakeups().notify_all();
}

Task<Result<EndOffsets>> TopicBarrier::list_ends() {
  client::Cluster& cluster = context_.readers.cluster();
  const TopicScan& scan = context_.feed.scan(topic_);
  const client::Patience patience = cluster.one_attempt({Deadline::never(), context_.stop});
  WEIR_CO_CHECK(co_await cluster.refresh({scan.topic}, patience));  // a partition may have been added
  // An ad hoc query does not wait for open transactions.
  const bool is_stable = scan.range.stops_at_log_end || context_.planted == PlantedBug::kBarrierAtStableOffset;
  const auto isolation = is_stable ? client::Isolation::kReadCommitted : client::Isolation::kReadUncommitted;
  client::Admin admin(cluster);
  const auto listed = co_await admin.list_offsets(scan.topic, {}, client::kLatest, patience, isolation);
  EndOffsets ends;
  if (!listed && listed.error().code() == ErrorCode::kUnknownTopicOrPartition && scan.id.is_zero()) co_return ends;
  if (!listed) co_return fail(listed.error());
  for (const client::PartitionOffset& end : *listed) ends.push_back(end.offset);
  co_return ends;
}

}  // namespace weir::streams
