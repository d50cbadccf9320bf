#include "weir/coordinator/share/share_coordinator.h"

#include "weir/base/internal_topics.h"

namespace weir::coordinator::share {
namespace {

constexpr Duration kDeletePatience = 10s;

KeptTopic state_topic(const Options& options) {
  return {.name = std::string(kShareStateTopic),
          .partitions = options.topic_partitions,
          .replicas = options.topic_replicas,
          // As Kafka has it: what is not needed is cut from the front.
          .configs = {{"cleanup.policy", "delete"},
                      {"compression.type", "producer"},
                      {"min.insync.replicas", fmt::format("{}", options.topic_min_isr)},
                      {"retention.ms", "-1"},
                      {"segment.bytes", fmt::format("{}", options.topic_segment_bytes)}},
          .commit_timeout = options.write_timeout,
          .load_bytes = options.load_bytes};
}

}  // namespace

ShareStates::ShareStates(KeeperPlace place, storage::LogManager& logs, const Options& options)
    : place_(place),
      logs_(logs),
      prune_interval_(options.prune_interval),
      tasks_(place.environment.executor),
      keeper_(place, state_topic(options),
              [this, updates = options.updates_per_snapshot](WriterPlace at) -> std::shared_ptr<Book> {
                const PartitionIndex index = at.partition.partition;
                return std::make_shared<StateBook>(std::move(at), place_.codecs, updates, GiveUp{keeper_, index});
              }) {}

void ShareStates::resign() {
  stop_.request_stop();
  keeper_.resign();
}

Task<void> ShareStates::stop() {
  (void)co_await tasks_.join();
  co_await keeper_.stop();
}

Task<void> ShareStates::on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) {
  keeper_.on_metadata(*image);
  for (const Uuid& topic : delta.deleted_topics()) {
    for (const std::shared_ptr<Book>& book : keeper_.all()) static_cast<StateBook&>(*book).forget(topic);
  }
  co_return;
}

Result<std::shared_ptr<StateBook>> ShareStates::book_of(const ShareKey& key) const {
  WEIR_TRY(std::shared_ptr<Book> book, keeper_.book_of(key.text()));
  return std::static_pointer_cast<StateBook>(std::move(book));
}

Task<void> ShareStates::prune(ShareStates* self) {
  runtime::Executor& executor = self->place_.environment.executor;
  while (co_await runtime::sleep_until(executor, executor.now() + self->prune_interval_, self->stop_.token())) {
    std::vector<std::shared_ptr<StateBook>> books;
    for (const std::shared_ptr<Book>& book : self->keeper_.all()) books.push_back(std::static_pointer_cast<StateBook>(book));
    for (const std::shared_ptr<StateBook>& book : books) {
      if (book->is_open()) co_await self->prune_one(book);
    }
    (void)co_await self->logs_.save_start_offsets();
  }
}

// What cannot be cut now is cut the next time.
Task<void> ShareStates::prune_one(std::shared_ptr<StateBook> book) {
  const Offset needed = book->needed_from();
  // What was written anew is the only copy once the old one is cut.
  if (book->end() > Offset(0)) {
    const Result<void> durable = co_await book->committed(book->end().prev());
    if (!durable) co_return;
  }
  const replication::PartitionRef partition = place_.partitions.find(book->name().topic, book->name().partition);
  if (!partition || partition->leader_epoch() != book->epoch()) co_return;
  const Offset target = std::min(needed, partition->high_watermark());
  if (target <= partition->log_start_offset()) co_return;
  (void)co_await partition->delete_records(target, Deadline::at(place_.environment.executor.now() + kDeletePatience));
}

}  // namespace weir::coordinator::share
