// Follows the checkpoint topic of one source, and provides its newest cuts (cut.h) to any number of jobs.
//
// Owner: shared by its subscribers and by the task of TopicReaders that runs it. Errors are retried.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/client/consumer.h"
#include "weir/streams/cut.h"
#include "weir/streams/job/input_progress.h"
#include "weir/streams/record_format.h"

namespace weir::streams {

class CutReader {
 public:
  // Makes a reader list the cuts after a given one that change some tables.
  struct History {
    int64_t after_number = 0;
    TimestampMs since = 0;
    std::vector<std::string> topics = {};
  };
  CutReader(client::Cluster& cluster, std::string topic, std::optional<History> history = {});
  virtual ~CutReader() = default;

  // Returns when the last subscriber has left.
  runtime::Task<void> run();
  bool has_ended() const { return stop_.stop_requested(); }

  using Tables = std::map<std::string, RecordFormatPtr>;  // by topic
  // `wakeups` is notified of every change. Only Debezium needs `tables`. Returns the argument for is_current().
  uint64_t subscribe(runtime::WaitQueue& wakeups, Tables tables);
  // Wakes nothing, like TopicReader::remove(). Call end_if_unused() afterwards.
  void unsubscribe(runtime::WaitQueue& wakeups) {
    std::erase_if(subscribers_, [&](const auto& one) { return one.first == &wakeups; });
  }
  void end_if_unused();
  // Whether all checkpoints that any reader could have seen before the subscription have been read.
  bool is_current(uint64_t subscription) const { return subscription <= current_for_; }

  bool has_checkpoint() const { return has_checkpoint_; }
  // Null if the last checkpoint has no cut.
  const CutPtr& last() const { return last_; }
  // May be null.
  const CutPtr& last_marked() const { return last_marked_; }
  // The last cut of each second, and the marked ones. The subscriber removes those that it has passed.
  std::deque<CutPtr>& listed() { return listed_; }
  const std::optional<Error>& error() const { return error_; }
  // Whether the rest of a transaction has been missing for some seconds.
  bool is_stalled() const { return is_stalled_; }

 protected:
  virtual runtime::Task<Result<void>> follow();
  runtime::Task<Result<Offset>> stable_end();
  runtime::Task<Result<void>> read_until(Offset end);
  runtime::Task<Result<void>> read_batch(Deadline deadline);
  void set_current(uint64_t subscription);
  void notify();
  void list(const History& history, const CutPtr& previous);

  client::Cluster& cluster_;
  std::string topic_;
  client::Consumer consumer_;
  std::vector<std::pair<runtime::WaitQueue*, Tables>> subscribers_;
  uint64_t subscriptions_ = 0;
  uint64_t current_for_ = 0;
  bool has_checkpoint_ = false;
  bool is_stalled_ = false;
  CutPtr last_;
  CutPtr last_marked_;
  std::optional<History> history_;
  std::deque<CutPtr> listed_;
  std::optional<Error> error_;
  runtime::StopSource stop_;
};

class SchemaRegistries;
// `topic` has checkpoints, or Debezium's transaction markers. `schemas` may be null.
std::shared_ptr<CutReader> make_cut_reader(client::Cluster& cluster, const std::string& topic, SchemaRegistries* schemas);

}  // namespace weir::streams
