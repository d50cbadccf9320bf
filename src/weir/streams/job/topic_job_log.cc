#include "weir/streams/job/topic_job_log.h"

#include <utility>

#include "weir/streams/state/log_initializer.h"

namespace weir::streams {

TopicJobLog::TopicJobLog(runtime::Environment& env, Options options, client::Cluster& cluster, const chain::LogTopic& topic)
    : JobLog(env, std::make_unique<TopicEpochStore>(cluster, topic, [this] { on_append(); }), std::move(options)),
      cluster_(cluster),
      topic_(topic) {}

std::optional<Error> TopicJobLog::stall() const {
  return topic_store().stall().or_else([this] { return JobLog::stall(); });
}

Task<Result<chain::LogTopic>> TopicJobLog::initialize(LogCatalog catalog, std::vector<Table*> tables, EpochHeader head,
                                                      client::Patience patience) {
  return initialize_other(topic_, std::move(catalog), std::move(tables), std::move(head), std::move(patience));
}

Task<Result<chain::LogTopic>> TopicJobLog::initialize_other(chain::LogTopic topic, LogCatalog catalog, std::vector<Table*> tables,
                                                            EpochHeader head, client::Patience patience) {
  LogInitializer initializer(cluster_, topic, patience);
  const Result<chain::LogTopic> written =
      co_await initializer.initialize_with_tables(std::move(catalog), std::move(tables), std::move(head));
  co_await initializer.close();
  co_return written;
}

void TopicJobLog::on_append() {
  failure_ = topic_store().failure();
  if (store_->durable_epoch() > tracker_->durable_epoch()) tracker_->advance(store_->durable_epoch());
  count_buffers();
  options_.on_change();
}

}  // namespace weir::streams
