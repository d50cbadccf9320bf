// One attempt to initialize the epoch log in a topic. All frames form one cycle of the chain, which a release completes, so
// readers see either all of them or none.
//
// Owner: the functions that initialize a log. Call find() first, and close() before destruction.
//
// Errors: those of chain::TopicLog. kProducerFenced: another process has initialized the log, or is trying to.
#pragma once

#include <optional>
#include <vector>

#include "weir/chain/topic_log.h"
#include "weir/streams/state/epoch_record.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

class LogInitializer {
 public:
  LogInitializer(client::Cluster& cluster, chain::LogTopic topic, client::Patience patience)
      : topic_(std::move(topic)), patience_(std::move(patience)), log_(cluster, topic_) {}

  // Reads the log to its end. Returns the topic with its start offset if it is initialized; nothing may be added then.
  runtime::Task<Result<std::optional<chain::LogTopic>>> find();
  // Adds the body of a catalog or an epoch frame.
  runtime::Task<Result<void>> add(SharedBytes body);
  // Completes the log, which is empty if nothing was added. Returns the topic with its start offset.
  runtime::Task<Result<chain::LogTopic>> finish();
  // Instead of the calls above: writes an image of every range of `tables`, which are in the order of `catalog`, and discards
  // their changes. `head` describes their epoch.
  runtime::Task<Result<chain::LogTopic>> initialize_with_tables(LogCatalog catalog, std::vector<Table*> tables, EpochHeader head);
  runtime::Task<void> close() { return log_.close(); }

 private:
  runtime::Task<Result<void>> append_queued(bool is_last);

  chain::LogTopic topic_;
  const client::Patience patience_;
  chain::TopicLog log_;
  std::vector<SharedBytes> queued_;
  size_t queued_bytes_ = 0;
  bool has_begun_ = false;
};

}  // namespace weir::streams
