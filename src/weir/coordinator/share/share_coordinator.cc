#include "weir/coordinator/share/share_coordinator.h"

#include "weir/base/internal_topics.h"

namespace weir::coordinator::share {
namespace {

constexpr Duration kDeleteTimeout = 10s;

InternalTopicSpec state_topic(const Options& options) {
  return {.name = std::string(kShareStateTopic),
          .partitions = options.topic_partitions,
          .replicas = options.topic_replicas,
          // As in Kafka, the topic is not compacted; obsolete records are deleted from its start.
          .configs = {{"cleanup.policy", "delete"},
                      {"compression.type", "producer"},
                      {"min.insync.replicas", fmt::format("{}", options.topic_min_isr)},
                      {"retention.ms", "-1"},
                      {"segment.bytes", fmt::format("{}", options.topic_segment_bytes)}},
          .commit_timeout = options.write_timeout,
          .load_bytes = options.load_bytes};
}

}  // namespace

ShareCoordinator::ShareCoordinator(RuntimeServices services, storage::LogManager& logs, const Options& options)
    : services_(services),
      logs_(logs),
      prune_interval_(options.prune_interval),
      tasks_(services.environment.executor),
      runtime_(services, state_topic(options), [this, updates = options.updates_per_snapshot](WriterPlace at) {
        return std::make_shared<ShareStatePartition>(std::move(at), services_.codecs, updates);
      }) {}

void ShareCoordinator::resign() {
  stop_.request_stop();
  runtime_.resign();
}

Task<void> ShareCoordinator::stop() {
  (void)co_await tasks_.join();
  co_await runtime_.stop();
}

Task<void> ShareCoordinator::on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) {
  runtime_.on_metadata(*image);
  for (const Uuid& topic : delta.deleted_topics()) {
    for (const std::shared_ptr<CoordinatorPartition>& state_partition : runtime_.all_partitions())
      static_cast<ShareStatePartition&>(*state_partition).delete_topic(topic);
  }
  co_return;
}

Result<std::shared_ptr<ShareStatePartition>> ShareCoordinator::partition_for(const ShareKey& key) const {
  WEIR_TRY(std::shared_ptr<CoordinatorPartition> state_partition, runtime_.partition_for(key.text()));
  return std::static_pointer_cast<ShareStatePartition>(std::move(state_partition));
}

Task<void> ShareCoordinator::prune(ShareCoordinator* self) {
  runtime::Executor& executor = self->services_.environment.executor;
  while (co_await runtime::sleep_until(executor, executor.now() + self->prune_interval_, self->stop_.token())) {
    for (const std::shared_ptr<CoordinatorPartition>& partition : self->runtime_.all_partitions()) {
      const auto state_partition = std::static_pointer_cast<ShareStatePartition>(partition);
      if (state_partition->is_open()) co_await self->prune_partition(state_partition);
    }
    (void)co_await self->logs_.save_start_offsets();
  }
}

// After a failure the records are deleted in the next round.
Task<void> ShareCoordinator::prune_partition(std::shared_ptr<ShareStatePartition> state_partition) {
  const Offset needed = state_partition->first_required_offset();
  // Rewritten snapshots must be committed before the old ones are deleted.
  if (state_partition->end() > Offset(0)) {
    const Result<void> durable = co_await state_partition->wait_committed(state_partition->end().prev());
    if (!durable) co_return;
  }
  const replication::PartitionRef partition =
      services_.partitions.find(state_partition->name().topic, state_partition->name().partition);
  if (!partition || partition->leader_epoch() != state_partition->epoch()) co_return;
  const Offset target = std::min(needed, partition->high_watermark());
  if (target <= partition->log_start_offset()) co_return;
  (void)co_await partition->delete_records(target, Deadline::at(services_.environment.executor.now() + kDeleteTimeout));
}

}  // namespace weir::coordinator::share
