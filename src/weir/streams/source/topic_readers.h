// The topic readers of an engine. Every subscription starts with a reader of its own, and readers of the same topic are merged
// when their positions are close.
//
// Owner: the engine, or the SourceFeed of a job that reads alone. Call close() before destruction.
//
// Shard: runs on the engine's shard.
//
// Invariants: merging and separating never change which records a subscription receives, or their order within a partition.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/runtime/task_group.h"
#include "weir/streams/job/dataflow_status.h"
#include "weir/streams/memory_budget.h"

namespace weir::client {
class Cluster;
}

namespace weir::runtime {
struct Environment;
class WorkerPool;
}  // namespace weir::runtime

namespace weir::streams {

class CutReader;
class SchemaRegistries;
class TopicReader;
struct TopicScan;
struct TopicSubscription;

// What is known about the writer of a topic, such as a mirror.
struct TopicCondition {
  std::vector<InputWarning> warnings;
  bool is_delayed = false;  // records are outstanding, so a silent partition is not idle
  friend bool operator==(const TopicCondition&, const TopicCondition&) = default;
};
using TopicConditions = std::map<std::string, TopicCondition>;  // by topic

// The source of a mirrored partition had no record from `offset` on at the time `at`.
struct SourceLogEnd {
  Offset offset = kNoOffset;
  MonoTime at;
};
using SourceLogEnds = std::map<std::string, std::map<PartitionIndex, SourceLogEnd>>;  // has every mirrored topic

class TopicReaders {
 public:
  // Two readers are merged if the subscriptions in front wait for at most this many records, or for half of their lag.
  static constexpr int64_t kMergeRecordsMax = 16'384;

  // `workers` and `schemas` may be null. `limits` are those of one dataflow. All arguments outlive this object.
  TopicReaders(runtime::Environment& env, client::Cluster& cluster, runtime::WorkerPool* workers, MemoryLimits limits,
               SchemaRegistries* schemas = nullptr);
  ~TopicReaders();

  // Starts to deliver the records from `subscription.delivered` on. TopicReader::remove() ends the subscription. Only scans
  // without a range may share this object with other scans of their topic.
  void subscribe(TopicSubscription& subscription, const TopicScan& scan);
  // Returns the running reader of a checkpoint topic, which the caller must subscribe to.
  std::shared_ptr<CutReader> cut_reader(const std::string& topic);
  // Waits for the readers to end. All subscriptions must have been removed.
  runtime::Task<void> close();

  size_t readers() const { return readers_.size(); }
  size_t subscriptions() const { return subscriptions_; }

  // After the failure of a broker, a partition can look idle only because its producers still wait for that broker.
  void expect_delayed_records(MonoTime until) { delayed_until_ = until > delayed_until_ ? until : delayed_until_; }
  MonoTime records_delayed_until() const { return delayed_until_; }
  void set_conditions(TopicConditions conditions) { conditions_ = std::move(conditions); }
  const TopicConditions& conditions() const { return conditions_; }
  std::vector<InputWarning> warnings_of(const std::string& topic) const {
    return conditions_.contains(topic) ? conditions_.at(topic).warnings : std::vector<InputWarning>();
  }
  bool are_records_delayed(const std::string& topic, MonoTime now) const {
    return now < delayed_until_ || (conditions_.contains(topic) && conditions_.at(topic).is_delayed);
  }
  void set_source_ends(SourceLogEnds ends) { source_ends_ = std::move(ends); }
  // Until when no record followed `next`, if a local broker has confirmed that at `local`. Null if that is not known.
  std::optional<MonoTime> silent_until(const std::string& topic, PartitionIndex partition, Offset next,
                                       std::optional<MonoTime> local) const;

  // The job keeps a cache, for which statements wait. Records are passed on at once, and missed deletes are only reported.
  void set_for_cache() { is_for_cache_ = true; }
  bool is_for_cache() const { return is_for_cache_; }

  // The remaining functions are for TopicReader.
  // Merges `reader`, which is between two rounds, with another reader if possible.
  void merge(TopicReader& reader);
  // The subscriptions are of one topic.
  void move_to_new_reader(const std::vector<TopicSubscription*>& subscriptions);
  void on_added() { ++subscriptions_; }
  void on_removed() { --subscriptions_; }
  runtime::Environment& environment() const { return env_; }
  client::Cluster& cluster() const { return cluster_; }
  runtime::WorkerPool* workers() const { return workers_; }
  SchemaRegistries* schemas() const { return schemas_; }
  const MemoryLimits& limits() const { return limits_; }

 private:
  using Readers = std::multimap<std::string, std::unique_ptr<TopicReader>>;  // by topic
  bool merge(TopicReader& reader, TopicReader& other);
  void start(std::unique_ptr<TopicReader> reader);
  static runtime::Task<void> run(TopicReaders* self, Readers::iterator reader);

  runtime::Environment& env_;
  client::Cluster& cluster_;
  runtime::WorkerPool* workers_;
  MemoryLimits limits_;
  SchemaRegistries* schemas_;
  size_t subscriptions_ = 0;
  MonoTime delayed_until_;
  TopicConditions conditions_;
  SourceLogEnds source_ends_;
  bool is_for_cache_ = false;
  Readers readers_;
  std::map<std::string, std::weak_ptr<CutReader>> cut_readers_;  // by topic
  runtime::TaskGroup tasks_;
};

}  // namespace weir::streams
