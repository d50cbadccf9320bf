// Manages the internal topic of one coordinator: creates it on first use, and loads a CoordinatorPartition for each partition
// that this broker leads.
//
// Owner: the coordinator of the topic.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - Each key maps to one partition, whose leader is the key's coordinator.
// - A partition that failed to load or write is loaded again only after a backoff, or in a new leader epoch.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/codec/compression.h"
#include "weir/coordinator/partition_writer.h"
#include "weir/coordinator/runtime/coordinator_partition.h"
#include "weir/metadata/service.h"
#include "weir/runtime/semaphore.h"

namespace weir::coordinator {

class Peers;

struct InternalTopicSpec {
  std::string name;
  int32_t partitions = 50;
  std::optional<int16_t> replicas;  // nullopt: three, or one per broker in a smaller cluster
  std::vector<std::pair<std::string, std::string>> configs;
  Duration commit_timeout = 5s;
  size_t load_bytes = 5 << 20;
  bool planted_commit_at_once = false;
};

struct RuntimeServices {
  runtime::Environment& environment;
  metadata::MetadataService& metadata;
  replication::PartitionManager& partitions;
  codec::Codecs& codecs;
  BrokerId self;
};

class CoordinatorRuntime {
 public:
  // `make_partition(WriterPlace)` returns a shared_ptr to a new, empty CoordinatorPartition.
  template <typename Make>
  CoordinatorRuntime(RuntimeServices services, InternalTopicSpec topic, Make make_partition)
      : CoordinatorRuntime(services, std::move(topic),
                           std::unique_ptr<Factory>(std::make_unique<FactoryOf<Make>>(std::move(make_partition)))) {}
  ~CoordinatorRuntime();

  // Loads and unloads partitions. Call it from the coordinator's on_metadata().
  void on_metadata(const metadata::MetadataImage& image);

  // Makes a broker that is excluded from automatic replica placement ask another broker to create the topic, so that the topic
  // gets the partition count configured for the cluster. Call this before the first request.
  void delegate_topic_creation(Peers& peers) { peers_ = &peers; }

  // Creates the topic if it does not exist. No other code may create it: with the default configuration, retention would delete
  // its records.
  Task<void> ensure_topic();
  // Returns the leader of the partition of `key`, creating the topic if necessary. Errors: kCoordinatorNotAvailable.
  Task<Result<BrokerId>> coordinator_of(std::string key);

  // Returns the loaded partition of `key`. A caller that suspends must hold the shared_ptr. Errors: kNotCoordinator,
  // kCoordinatorLoadInProgress.
  Result<std::shared_ptr<CoordinatorPartition>> partition_for(std::string_view key) const;
  // Calls `visit(PartitionIndex, CoordinatorPartition&)` for each loaded partition. Returns false if some are still loading.
  template <typename Visit>
  bool for_each(Visit visit) const {
    bool complete = true;
    for (const auto& [index, entry] : entries_) {
      if (entry->is_open)
        visit(index, *entry->partition);
      else
        complete = false;
    }
    return complete;
  }

  // Returns null if this broker does not lead the partition or is still loading it.
  std::shared_ptr<CoordinatorPartition> loaded_partition(PartitionIndex index) const {
    const auto entry = entries_.find(index);
    return entry == entries_.end() || !entry->second->is_open ? nullptr : entry->second->partition;
  }
  // All partitions, including those that are loading.
  std::vector<std::shared_ptr<CoordinatorPartition>> all_partitions() const;

  // Closes a partition that can no longer write. It can be loaded again after a backoff if this broker is still the leader.
  void unload(PartitionIndex index);
  // Closes all partitions and stops loading new ones.
  void resign();
  // Waits for all background tasks. Call resign() first.
  Task<void> stop();

 private:
  struct Factory {
    virtual ~Factory() = default;
    virtual std::shared_ptr<CoordinatorPartition> make(WriterPlace where) = 0;
  };
  template <typename Make>
  struct FactoryOf final : Factory {
    explicit FactoryOf(Make make_partition) : make_partition(std::move(make_partition)) {}
    std::shared_ptr<CoordinatorPartition> make(WriterPlace where) override { return make_partition(std::move(where)); }
    Make make_partition;
  };
  CoordinatorRuntime(RuntimeServices services, InternalTopicSpec topic, std::unique_ptr<Factory> factory);

  struct Entry {
    std::shared_ptr<CoordinatorPartition> partition;
    LeaderEpoch epoch;
    bool is_open = false;
    bool is_closed = false;
  };
  struct Failure {
    LeaderEpoch epoch;
    MonoTime retry_at;
  };
  class Loader;

  rpc::Patience controller_deadline();
  BrokerId choose_delegate() const;
  Task<void> create_topic_via(BrokerId delegate);
  Task<void> create_topic();
  static Task<void> repair_topic_config(CoordinatorRuntime* self);
  void begin_load(PartitionIndex index, LeaderEpoch epoch);
  static Task<void> load(CoordinatorRuntime* self, PartitionIndex index, std::shared_ptr<Entry> entry);
  static void close(Entry& entry);

  RuntimeServices services_;
  InternalTopicSpec topic_;
  std::unique_ptr<Factory> factory_;
  Peers* peers_ = nullptr;
  bool resigned_ = false;
  bool has_repaired_topic_ = false;
  runtime::Semaphore creating_topic_{1};
  MonoTime next_creation_warning_;
  std::map<PartitionIndex, std::shared_ptr<Entry>> entries_;
  std::map<PartitionIndex, Failure> failures_;  // removed after a successful load
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::coordinator
