#include "weir/node/mqtt/mqtt_topics.h"

#include <utility>

namespace weir::node {

void MqttTopics::add(std::string_view name) {
  if (env_.executor.now() >= refresh_at_) {
    seen_.clear();
    refresh_at_ = env_.executor.now() + kRefreshInterval;
  }
  const metadata::Topic* const topic = metadata_.image()->topic(name);
  if (topic == nullptr || !seen_.insert(topic->id).second) return;
  pending_[topic->id.text()] = {env_.clock.wall_ms()};
  if (!std::exchange(is_publishing_, true)) tasks_.spawn(&MqttTopics::publish, this);
}

Task<void> MqttTopics::publish(MqttTopics* self) {
  runtime::Executor& executor = self->env_.executor;
  while (!self->pending_.empty() && !self->stop_.stop_requested()) {
    console::StoredState::Entries batch;
    while (!self->pending_.empty() && batch.size() < kBatchMax) batch.insert(self->pending_.extract(self->pending_.begin()));
    const Result<void> stored = co_await self->state_.put(console::kMqttSection, batch);
    if (stored) continue;
    self->pending_.merge(batch);
    (void)co_await runtime::sleep_until(executor, executor.now() + kRetryBackoff, self->stop_.token());
  }
  self->is_publishing_ = false;
}

Task<void> MqttTopics::close() {
  stop_.request_stop();
  (void)co_await tasks_.join();
}

}  // namespace weir::node
