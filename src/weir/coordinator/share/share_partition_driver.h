// One partition that this broker leads, as one share group reads it: takes records from the log for members, and saves what they
// say.
//
// Owner    SharedPartitions; tasks and requests share it.
// Shard    the broker shard.
// Holds    - one read of the log at a time: a second one would find the same records
//          - one save at a time; who acknowledges meanwhile goes with the next
//          - a save that fails leaves what was acknowledged acquired, until its lock ends
//          - it ends with this leadership, or when another one or an administrator has changed the state; then it is closed
// Errors   of all requests: those of the partition (kNotLeaderOrFollower, kUnknownTopicId ...), and what Persister says.
#pragma once

#include <memory>

#include "weir/coordinator/share/persister.h"

namespace weir::coordinator::share {

struct ShareServices {
  runtime::Environment& environment;
  metadata::MetadataService& metadata;
  const metadata::StaticConfig& static_config;
  replication::PartitionManager& partitions;
  codec::Codecs& codecs;
  Persister& persister;
  BrokerId self;
};

// A request that waits for records of several partitions. Each wakes one of those who wait for it; who is woken looks, or passes
// it on.
struct Waiter {
  runtime::Event progress;
};

class SharePartitionDriver final : public std::enable_shared_from_this<SharePartitionDriver>,
                                   replication::PartitionWatch,
                                   runtime::Timer {
 public:
  SharePartitionDriver(ShareServices services, runtime::TaskGroup& tasks, ShareKey key, LeaderEpoch epoch, PlantedBugs planted);
  ~SharePartitionDriver() override = default;

  const ShareKey& key() const { return key_; }
  LeaderEpoch epoch() const { return epoch_; }
  bool is_closed() const { return closed_for_ != ErrorCode::kNone; }
  GroupSettings settings() const;

  // Resolves when its state is known. Errors: kGroupIdNotFound (the group reads no such partition).
  Task<Result<void>> ready(rpc::Patience patience);

  struct FetchParams {
    Holder holder = kNoHolder;
    int32_t records_max = 500;
    bool is_exact = false;
    size_t bytes_max = 0;
    bool at_least_one_batch = false;
  };
  struct FetchResult {
    std::vector<SharedBytes> records;  // the batches that hold what was acquired, whole
    size_t bytes = 0;
    std::vector<Acquired> acquired;
  };
  // Nothing when there is nothing now, or another request reads.
  Task<Result<FetchResult>> fetch(FetchParams params);

  // How a save ended, for those who wait for it.
  struct Save {
    runtime::Event done;
    ErrorCode error = ErrorCode::kNone;
  };
  // Null: there is nothing to wait for. Errors: those of SharePartition::acknowledge().
  Result<std::shared_ptr<Save>> acknowledge(Holder holder, std::span<const Acknowledgement> batches);
  void release(Holder holder);
  // Nothing is acquired, and everything is saved.
  bool is_idle() const { return !is_saving_ && (!state_ || (!state_->must_save() && state_->next_expiry() == kFarFuture)); }

  struct WaitEntry : ListHook {
    Waiter* waiter = nullptr;
    bool was_woken = false;
  };
  void wait(WaitEntry& wait_entry) { wait_entries_.push_back(wait_entry); }
  // One of those who wait, if there is something for it.
  void wake_next();

  // Everybody who waits hears `reason`.
  void close(ErrorCode reason);

 private:
  // Watches: before the log is read. Errors: see above.
  Result<replication::PartitionRef> leader_partition();
  static Task<void> load(std::shared_ptr<SharePartitionDriver> self);
  Task<Result<void>> read_state();
  Task<Result<Offset>> initial_start();
  Task<Result<void>> read_and_acquire(const FetchParams& params, FetchResult& result);
  static Task<void> save(std::shared_ptr<SharePartitionDriver> self);
  void save_if_needed();
  void arm_at(MonoTime when);
  bool has_available();
  void on_progress() override;
  void on_fire() override;
  MonoTime now() const { return services_.environment.executor.now(); }

  ShareServices services_;
  runtime::TaskGroup& tasks_;
  const ShareKey key_;
  const LeaderEpoch epoch_;
  const PlantedBugs planted_;
  ErrorCode closed_for_ = ErrorCode::kNone;
  runtime::Event loaded_;
  int32_t state_epoch_ = 0;
  std::optional<SharePartition> state_;              // once it is loaded
  const replication::Partition* watched_ = nullptr;  // compared only
  bool is_reading_ = false;
  bool is_saving_ = false;
  std::shared_ptr<Save> next_save_ = std::make_shared<Save>();
  MonoTime armed_for_ = kFarFuture;
  IntrusiveList<WaitEntry> wait_entries_;
  mutable Offset settings_at_ = kNoOffset;  // of the metadata
  mutable GroupSettings settings_;
};

}  // namespace weir::coordinator::share
