// Moves partitions between the log directories of this broker, for AlterReplicaLogDirs (KIP-113).
//
// Owner: PartitionManager.
//
// Shard: the broker shard.
//
// Invariants:
// - A partition has at most one target directory, the last one requested. The target is cleared when the move completes or fails,
//   or the log is deleted.
// - At most num.replica.alter.log.dirs.threads moves run at a time, by default one per directory. Together they stay within
//   replica.alter.log.dirs.io.max.bytes.per.second.
// - A shutdown leaves the copies on disk, and the moves resume after a restart.
#pragma once

#include <map>
#include <set>

#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task_group.h"
#include "weir/storage/log_manager.h"

namespace weir::replication {

class Partition;
class PartitionManager;
class Replication;

class LogMoves {
 public:
  static constexpr size_t kConcurrentMovesMax = 16;
  static constexpr size_t kStepBytes = size_t{1} << 20;          // bytes copied between yields
  static constexpr size_t kUnsyncedBytesMax = size_t{16} << 20;  // target for unsynced bytes when the copy replaces the log
  static constexpr int kFlushesMax = 20;                         // flushes after which that limit is waived

  LogMoves(runtime::Environment& environment, PartitionManager& partitions, storage::LogManager& logs, Replication& replication);

  // Requests a move to the directory `path`. Requesting the current directory cancels a move in progress. For a partition that is
  // not on this broker, the directory is recorded and used when the partition is created.
  //
  // Errors: kInvalidTopicException (the topic name is too long for the copy's directory name), kLogDirNotFound,
  // kKafkaStorageError (a directory is offline), and the result of PartitionManager::absence().
  Result<void> move(const storage::TopicPartition& partition, std::string_view path);
  // The running and queued moves, each with the index of its target directory.
  const std::map<storage::TopicPartition, size_t>& targets() const { return targets_; }

  // Resumes the moves that were unfinished at the last shutdown.
  void resume_interrupted();
  // Stops permanently. Returns when no move is running.
  runtime::Task<void> stop();

 private:
  void start_next();
  static runtime::Task<void> run(LogMoves* self, storage::TopicPartition partition);
  runtime::Task<Result<void>> execute(storage::TopicPartition partition, size_t directory);
  runtime::Task<Result<void>> copy_until_caught_up(Partition& partition, size_t directory, storage::Log& copy);
  int64_t bytes_per_second_max() const;  // bytes per second
  size_t step_bytes() const;
  runtime::Task<void> maybe_throttle(size_t bytes, const Partition& partition, size_t directory);
  bool is_move_complete(const storage::TopicPartition& partition, size_t directory) const;
  bool is_requested(const storage::TopicPartition& partition, size_t directory) const;
  bool should_continue(const Partition& partition, size_t directory) const;

  runtime::Environment& environment_;
  PartitionManager& partitions_;
  storage::LogManager& logs_;
  Replication& replication_;
  std::map<storage::TopicPartition, size_t> targets_;
  std::set<storage::TopicPartition> running_;
  double available_bytes_ = 0;  // bytes that may be copied now; negative after an overshoot
  MonoTime last_refill_at_{};
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::replication
