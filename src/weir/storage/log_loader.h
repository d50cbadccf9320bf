// Finds the logs in the log directories at startup, opens or recovers them, and adds them to ShardLogs.
//
// Owner: LogManager.
//
// Shard: runs on the shard that owns the logs.
//
// Invariants:
// - load() runs before any log is created or removed.
// - A recovered log is served only after the write of its new recovery point.
// - recovery_left() counts the deferred logs that have not been recovered yet.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "weir/runtime/stop.h"
#include "weir/runtime/task_group.h"
#include "weir/runtime/wait_queue.h"
#include "weir/storage/log_directories.h"
#include "weir/storage/log_manager.h"
#include "weir/storage/shard_logs.h"

namespace weir::storage {

class LogLoader {
 public:
  // `stop` is requested when the LogManager starts to close. `tasks` must be destroyed before the loader.
  LogLoader(runtime::Environment& environment, const LogManagerOptions& options, LogDirectories& directories, ShardLogs& logs,
            const runtime::StopSource& stop, runtime::TaskGroup& tasks);

  // Loads all logs except those left for background recovery. Errors: kKafkaStorageError (all directories are offline).
  Task<Result<void>> load();
  // Starts to recover the logs that load() left (LogManagerOptions::serve_while_recovering).
  void start_background_recovery();
  // See LogManager::next_recovered().
  Task<std::optional<TopicPartition>> next_recovered(runtime::StopToken stop);
  // Returns the remaining recovery work, indexed by directory.
  const std::vector<RecoveryLeft>& recovery_left() const { return recovery_left_; }

 private:
  struct LoadJob {
    TopicPartition partition;
    size_t dir;
    Uuid topic_id;      // set by load_one()
    RecoveryLeft left;  // set if the job is deferred
    // The listing of the log's directory, from take_batch() until the log is opened or the job is deferred.
    std::optional<std::vector<runtime::DirEntry>> files;
    bool has_lost_txn_index = false;  // set by take_batch()
  };

  Task<Result<void>> scan_dir(size_t index, std::vector<LoadJob>& jobs);
  Task<void> resolve_interrupted_moves(std::vector<LoadJob>& jobs);
  int workers_for(size_t jobs) const;
  Task<void> load_all(std::vector<LoadJob>& jobs, std::vector<LoadJob>* deferred);
  static Task<void> load_worker(LogLoader* self, std::vector<LoadJob>* jobs, std::vector<LoadJob>* deferred);
  Task<std::vector<LoadJob>> take_batch(std::vector<LoadJob>& jobs);
  bool defer_if_large(LoadJob& job, std::vector<LoadJob>& deferred);
  Task<void> load_job(LoadJob job);
  Result<void> check_not_loaded(const TopicPartition& partition) const;
  Task<Result<void>> load_one(LoadJob& job);
  void defer_to_background(std::vector<LoadJob> jobs);
  static Task<void> background_worker(LogLoader* self);
  static Task<void> report_recovery(LogLoader* self);

  runtime::Environment& environment_;
  const LogManagerOptions& options_;
  LogDirectories& directories_;
  ShardLogs& logs_;
  const runtime::StopSource& stop_;
  runtime::TaskGroup& tasks_;
  std::vector<RecoveryLeft> recovery_left_;
  std::vector<LoadJob> background_jobs_;  // largest first; workers take from the back
  size_t background_unfinished_ = 0;
  std::vector<TopicPartition> recovered_;  // not yet returned by next_recovered()
  runtime::WaitQueue recovered_waiters_;
};

}  // namespace weir::storage
