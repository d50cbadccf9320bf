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

struct KeptTopic {
  std::string name;
  int32_t partitions = 50;
  int16_t replicas = 3;  // or as many as there are brokers
  std::vector<std::pair<std::string, std::string>> configs;
  Duration commit_timeout = 5s;
  size_t load_bytes = 5 << 20;
  bool planted_commit_at_once = false;
};

struct KeeperPlace {
  runtime::Environment& environment;
  metadata::MetadataService& metadata;
  replication::PartitionManager& partitions;
  codec::Codecs& codecs;
  BrokerId self;
};

class Keeper {
 public:
  // `make_book(WriterPlace)` gives a new, empty book that writes there, by shared_ptr.
  template <typename Make>
  Keeper(KeeperPlace place, KeptTopic topic, Make make_book)
      : Keeper(place, std::move(topic), std::unique_ptr<Maker>(std::make_unique<MakerOf<Make>>(std::move(make_book)))) {}
  ~Keeper();

  // Call it from the coordinator's own on_metadata().
  void on_metadata(const metadata::MetadataImage& image);

  // A broker that is given no partitions by itself is a guest among others, and asks one of them to make the topic: how many
  // partitions it must have is in their options. Before the first question.
  void be_guest_of(Peers& peers) { peers_ = &peers; }

  // Makes the topic when it is missing; nobody else may, since an ordinary one loses records to retention.
  Task<void> make_topic();
  // The broker that leads the partition of `key`; makes the topic when it is missing. Errors: kCoordinatorNotAvailable.
  Task<Result<BrokerId>> coordinator_of(std::string key);

  // The book that has `key`, opened; not to be kept across an await but by shared_ptr. Errors: kNotCoordinator,
  // kCoordinatorLoadInProgress.
  Result<std::shared_ptr<Book>> book_of(std::string_view key) const;
  // Calls `visit(PartitionIndex, Book&)` for each that is open. False when some are still loaded.
  template <typename Visit>
  bool for_each(Visit visit) const {
    bool complete = true;
    for (const auto& [index, kept] : kept_) {
      if (kept->is_open)
        visit(index, *kept->book);
      else
        complete = false;
    }
    return complete;
  }

  // nullptr when this broker does not lead the partition, or still loads it.
  std::shared_ptr<Book> open_book(PartitionIndex index) const {
    const auto kept = kept_.find(index);
    return kept == kept_.end() || !kept->second->is_open ? nullptr : kept->second->book;
  }
  // All of them, those that are still loaded too.
  std::vector<std::shared_ptr<Book>> all() const;

  // A book cannot write any more: it is closed, and loaded again after a pause if this broker still leads.
  void give_up(PartitionIndex index);
  // Every book is closed and none taken up.
  void resign();
  // Resolves when no task of ours is left; after resign().
  Task<void> stop();

 private:
  struct Maker {
    virtual ~Maker() = default;
    virtual std::shared_ptr<Book> make(WriterPlace place) = 0;
  };
  template <typename Make>
  struct MakerOf final : Maker {
    explicit MakerOf(Make make_book) : make_book(std::move(make_book)) {}
    std::shared_ptr<Book> make(WriterPlace place) override { return make_book(std::move(place)); }
    Make make_book;
  };
  Keeper(KeeperPlace place, KeptTopic topic, std::unique_ptr<Maker> maker);

  struct Kept {
    std::shared_ptr<Book> book;
    LeaderEpoch epoch;
    bool is_open = false;
    bool is_closed = false;
  };
  struct Failure {
    LeaderEpoch epoch;
    MonoTime retry_at;
  };
  class Loader;

  rpc::Patience for_controller();
  BrokerId host() const;
  Task<void> let_host_create(BrokerId host);
  Task<void> create_topic();
  static Task<void> mend_topic(Keeper* self);
  void take_up(PartitionIndex index, LeaderEpoch epoch);
  static Task<void> load(Keeper* self, PartitionIndex index, std::shared_ptr<Kept> kept);
  static void close(Kept& kept);

  KeeperPlace place_;
  KeptTopic topic_;
  std::unique_ptr<Maker> maker_;
  Peers* peers_ = nullptr;
  bool resigned_ = false;
  bool has_mended_topic_ = false;
  runtime::Semaphore making_topic_{1};
  std::map<PartitionIndex, std::shared_ptr<Kept>> kept_;
  std::map<PartitionIndex, Failure> failures_;  // until they are loaded
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

// What a book does that cannot write any more.
struct GiveUp {
  Keeper& keeper;
  PartitionIndex partition;
  void operator()() const { keeper.give_up(partition); }
};

}  // namespace weir::coordinator
