// The log of a job in a topic. An epoch is durable once it is appended, so nothing is synced.
#pragma once

#include "weir/streams/job/job_log.h"
#include "weir/streams/state/topic_epoch_store.h"

namespace weir::streams {

class TopicJobLog final : public JobLog {
 public:
  TopicJobLog(runtime::Environment& env, Options options, client::Cluster& cluster, const chain::LogTopic& topic);

  // For following and ownership.
  TopicEpochStore& topic_store() const { return static_cast<TopicEpochStore&>(*store_); }

  std::optional<Error> stall() const override;
  bool is_appending() const override { return topic_store().is_appending(); }
  Task<Result<chain::LogTopic>> initialize(LogCatalog catalog, std::vector<Table*> tables, EpochHeader head,
                                           client::Patience patience) override;
  // The same for another topic, which replaces this log's.
  Task<Result<chain::LogTopic>> initialize_other(chain::LogTopic topic, LogCatalog catalog, std::vector<Table*> tables,
                                                 EpochHeader head, client::Patience patience);
  void begin_run(runtime::StopToken stop) override { topic_store().begin_run(std::move(stop)); }
  Task<void> end_run() override { return topic_store().end_run(); }

 private:
  void on_append();

  client::Cluster& cluster_;
  const chain::LogTopic topic_;
};

}  // namespace weir::streams
