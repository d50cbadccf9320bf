// One internal topic: made when it is first needed, and a Book for each partition of it that this broker leads.
//
// Owner    the coordinator of that topic. Shard    the broker shard.
// Holds    - a key belongs to one partition, and to the broker that leads it
//          - what could not be loaded or written is taken up again, but not at once
#pragma once

#include <map>
#include <memory>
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
  int16_t replicas = 3;  // or as many as there are brokers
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
  // `make_partition(WriterPlace)` gives a new, empty book that writes there, by shared_ptr.
  template <typename Make>
  CoordinatorRuntime(RuntimeServices services, InternalTopicSpec topic, Make make_partition)
      : CoordinatorRuntime(services, std::move(topic),
                           std::unique_ptr<Factory>(std::make_unique<FactoryOf<Make>>(std::move(make_partition)))) {}
  ~CoordinatorRuntime();

  // Call it from the coordinator's own on_metadata().
  void on_metadata(const metadata::MetadataImage& image);

  // A broker that is given no partitions by itself is a guest among others, and asks one of them to make the topic: how many
  // partitions it must have is in their options. Before the first question.
  void create_topic_through(Peers& peers) { peers_ = &peers; }

  // Makes the topic when it is missing; nobody else may, since an ordinary one loses records to retention.
  Task<void> ensure_topic();
  // The broker that leads the partition of `key`; makes the topic when it is missing. Errors: kCoordinatorNotAvailable.
  Task<Result<BrokerId>> coordinator_of(std::string key);

  // The book that has `key`, opened; not to be kept across an await but by shared_ptr. Errors: kNotCoordinator,
  // kCoordinatorLoadInProgress.
  Result<std::shared_ptr<CoordinatorPartition>> partition_for(std::string_view key) const;
  // Calls `visit(PartitionIndex, CoordinatorPartition&)` for each that is open. False when some are still loaded.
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

  // nullptr when this broker does not lead the partition, or still loads it.
  std::shared_ptr<CoordinatorPartition> loaded_partition(PartitionIndex index) const {
    const auto entry = entries_.find(index);
    return entry == entries_.end() || !entry->second->is_open ? nullptr : entry->second->partition;
  }
  // All of them, those that are still loaded too.
  std::vector<std::shared_ptr<CoordinatorPartition>> all() const;

  // A book cannot write any more: it is closed, and loaded again after a pause if this broker still leads.
  void unload(PartitionIndex index);
  // Every book is closed and none taken up.
  void resign();
  // Resolves when no task of ours is left; after resign().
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
  BrokerId delegate() const;
  Task<void> create_through(BrokerId delegate);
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
  std::map<PartitionIndex, std::shared_ptr<Entry>> entries_;
  std::map<PartitionIndex, Failure> failures_;  // until they are loaded
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

// What a book does that cannot write any more.
struct UnloadPartition {
  CoordinatorRuntime& coordinator_runtime;
  PartitionIndex partition;
  void operator()() const { coordinator_runtime.unload(partition); }
};

}  // namespace weir::coordinator
