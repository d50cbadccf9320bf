// The epoch log as a job writes it: retries on a full disk, makes epochs durable, and tells downstream jobs about them.
// DirectoryJobLog and TopicJobLog add what depends on its place.
//
// Owner: the job, on its shard.
//
// Invariants:
// - Nothing is synced after failure() is set: the result of another attempt would be meaningless.
// - A prepared record is written before the next one is prepared.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/callback.h"
#include "weir/base/function_ref.h"
#include "weir/chain/log_topic.h"
#include "weir/client/cluster.h"
#include "weir/streams/job/durable_epoch_tracker.h"
#include "weir/streams/memory_budget.h"
#include "weir/streams/state/epoch_store.h"

namespace weir::streams {

// The pause before a job repeats a write or a request that has failed.
inline constexpr Duration kJobRetryDelay = 1s;

// Whether a write that has failed with this error has changed nothing, and may succeed later.
bool is_transient_log_error(const Error& error);

class JobLog {
 public:
  struct Options {
    std::string dir;
    MemoryBudget* budget = nullptr;  // counts the write buffers; may be null
    Callback<> on_change;            // an epoch has become durable, or failure() is set
    Callback<> on_awaited;           // is_awaited() has become true
  };
  using OnUnreadable = FunctionRef<void(const Table& table, const Error& error)>;

  virtual ~JobLog() = default;

  const EpochStore& store() const { return *store_; }
  const std::shared_ptr<DurableEpochTracker>& tracker() const { return tracker_; }
  // Whether a downstream job waits for an epoch that has not been written.
  bool is_awaited() const { return tracker_->requested_epoch() > store_->written_epoch(); }
  // Whether all that was prepared is durable, and is at least one epoch.
  bool is_settled() const;
  // The error after which nothing more becomes durable.
  const std::optional<Error>& failure() const { return failure_; }
  // The transient error that delays a write.
  virtual std::optional<Error> stall() const { return write_error_; }
  void set_stall(std::optional<Error> error) { write_error_ = std::move(error); }
  virtual bool is_appending() const { return false; }

  void prepare(EpochHeader head, std::span<TakenChanges> changes);
  void prepare_part(std::span<Table* const> changed);
  // Writes what was prepared, and retries while the disk is full. Returns false if `stop` has ended that.
  Task<Result<bool>> write(OnUnreadable on_unreadable, runtime::StopToken stop);
  // An epoch was written. Without `is_urgent`, it may become durable only after the sync interval.
  virtual void request_sync(bool is_urgent) {}
  void begin_compaction() { store_->begin_compaction(); }
  // Reports the size of the write buffers to the budget.
  void count_buffers() { buffers_.set_buffer_bytes(store_->buffered_bytes()); }

  // Outside a run, an epoch is stored by these two. The first writes the record that the second has left after an error.
  Task<Result<void>> finish_failed_write();
  Task<Result<void>> write_durably(EpochHeader head, client::Patience patience);
  // Instead of opening the empty log: writes all rows of `tables`, durably. Returns the log's topic with its start offset.
  virtual Task<Result<chain::LogTopic>> initialize(LogCatalog catalog, std::vector<Table*> tables, EpochHeader head,
                                                   client::Patience patience) = 0;

  // A run calls these in this order, but omits begin_epochs() if it fails first. end_run() makes all that was written durable.
  virtual void begin_run(runtime::StopToken stop) {}
  virtual void begin_epochs() {}
  virtual Task<void> end_run() = 0;

  void prefetch() const;

 protected:
  JobLog(runtime::Environment& env, std::unique_ptr<EpochStore> store, Options options);

  runtime::Environment& env_;
  const Options options_;
  const std::unique_ptr<EpochStore> store_;
  const std::shared_ptr<DurableEpochTracker> tracker_;
  std::optional<Error> failure_;

 private:
  MemoryAccount buffers_;
  std::optional<Error> write_error_;
};

}  // namespace weir::streams
