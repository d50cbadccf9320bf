// Performs the I/O of one SharePartition on its leader: reads the log to acquire records for members, saves their
// acknowledgements, and passes archiving records to the DeadLetterWriter.
//
// Owner: SharePartitionManager. Tasks and requests share it.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - At most one log read is in progress, because a concurrent read would return the same records.
// - At most one save is in progress; acknowledgements that arrive meanwhile are included in the next save.
// - After a failed save, the acknowledged records stay acquired until their locks expire.
// - At most one dead-letter write is in progress. A failed one is repeated until the driver is closed.
// - The driver is closed when the leadership ends, or when another leader or an administrator has changed the state.
//
// Errors: any request can fail with a partition error (such as kNotLeaderOrFollower or kUnknownTopicId) or an error from
// Persister.
#pragma once

#include <memory>

#include "weir/coordinator/share/dead_letter_writer.h"

namespace weir::coordinator::share {

// A fetch request that waits for records from several partitions. A partition wakes one waiter at a time, which must either fetch
// or wake the next.
struct Waiter {
  runtime::Event progress;
};

class SharePartitionDriver final : public std::enable_shared_from_this<SharePartitionDriver>,
                                   replication::PartitionWatch,
                                   runtime::Timer {
 public:
  SharePartitionDriver(ShareServices services, runtime::TaskGroup& tasks, DeadLetterWriter& dead_letters, ShareKey key,
                       LeaderEpoch epoch, PlantedBugs planted);
  ~SharePartitionDriver() override = default;

  LeaderEpoch epoch() const { return epoch_; }
  bool is_closed() const { return close_reason_ != ErrorCode::kNone; }
  GroupSettings settings() const;

  // Waits until the state is loaded. Errors: kGroupIdNotFound (the partition is not initialized for the group).
  Task<Result<void>> wait_loaded(rpc::Patience patience);

  struct FetchParams {
    Holder holder = kNoHolder;
    int32_t records_max = 500;
    bool is_strict_limit = false;
    int32_t batch_size = 0;
    size_t bytes_max = 0;
    bool at_least_one_batch = false;
  };
  struct FetchResult {
    std::vector<SharedBytes> records;  // the whole batches that contain the acquired records
    size_t bytes = 0;
    std::vector<Acquired> acquired;
    bool is_downloading = false;  // the next records have not arrived from tiered storage
  };
  // Reads and acquires records. The result is empty if no record is available or another request is reading.
  Task<Result<FetchResult>> fetch(FetchParams params);

  // The result of a save, shared with the requests that wait for it.
  struct Save {
    runtime::Event done;
    ErrorCode error = ErrorCode::kNone;
  };
  // Returns the save to wait for, or null if there is none. Propagates errors from SharePartition::acknowledge().
  Result<std::shared_ptr<Save>> acknowledge(Holder holder, std::span<const Acknowledgement> batches);
  void release(Holder holder);
  // Whether no record is acquired and all changes are saved.
  bool is_idle() const { return !is_saving_ && (!state_ || (!state_->must_save() && state_->next_expiry() == kFarFuture)); }

  int64_t pending_dead_letters() const { return state_ && !is_closed() ? state_->archiving_count() : 0; }
  // The last error if the writes of dead letters fail repeatedly, otherwise kNone.
  ErrorCode dead_letter_error() const { return is_closed() ? ErrorCode::kNone : dead_letter_error_; }
  // Marks a driver that is kept only for its pending dead letters. An administrator can change the offsets of an empty group,
  // so the next consumer needs a new driver.
  void set_unused(bool is_unused) { is_unused_ = is_unused; }
  bool may_be_stale() const { return is_unused_ && dead_letter_failures_ > 0 && is_idle(); }

  struct WaitEntry : ListHook {
    Waiter* waiter = nullptr;
    bool was_woken = false;
  };
  void wait(WaitEntry& wait_entry) { wait_entries_.push_back(wait_entry); }
  // Wakes the first waiter if records are available.
  void wake_next();

  // Fails all waiting and future requests with `reason`.
  void close(ErrorCode reason);

 private:
  // Returns the partition if this broker still leads it in this epoch, and registers the watch. Call it before reading the log.
  Result<replication::PartitionRef> leader_partition();
  static Task<void> load(std::shared_ptr<SharePartitionDriver> self);
  Task<Result<void>> read_state();
  Task<Result<Offset>> initial_start();
  Task<Result<void>> read_and_acquire(const FetchParams& params, FetchResult& result);
  static Task<void> save(std::shared_ptr<SharePartitionDriver> self);
  void save_if_needed();
  void archive_if_needed();
  static Task<void> archive(std::shared_ptr<SharePartitionDriver> self);
  Task<void> back_off(Error error);
  void arm_at(MonoTime when);
  bool has_available();
  void on_progress() override;
  void on_fire() override;
  MonoTime now() const { return services_.environment.executor.now(); }

  ShareServices services_;
  runtime::TaskGroup& tasks_;
  DeadLetterWriter& dead_letters_;
  const ShareKey key_;
  const LeaderEpoch epoch_;
  const PlantedBugs planted_;
  ErrorCode close_reason_ = ErrorCode::kNone;
  runtime::Event loaded_;
  int32_t state_epoch_ = 0;
  std::optional<SharePartition> state_;              // set once loaded
  const replication::Partition* watched_ = nullptr;  // only compared, never dereferenced
  Offset downloading_ = kNoOffset;                   // not available until tiered storage calls on_progress()
  bool is_reading_ = false;
  bool is_saving_ = false;
  bool is_archiving_ = false;
  bool is_unused_ = false;
  int dead_letter_failures_ = 0;  // since the last success
  ErrorCode dead_letter_error_ = ErrorCode::kNone;
  runtime::StopSource closed_;
  std::shared_ptr<Save> next_save_ = std::make_shared<Save>();
  MonoTime armed_for_ = kFarFuture;
  IntrusiveList<WaitEntry> wait_entries_;
  mutable Offset settings_offset_ = kNoOffset;  // metadata offset of the cached settings
  mutable GroupSettings settings_;
};

}  // namespace weir::coordinator::share
