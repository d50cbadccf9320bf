// Moves of partitions between the log directories of this broker, as AlterReplicaLogDirs wishes them (KIP-113).
//
// Owner    PartitionManager.
// Shard    the broker shard.
// Holds    - a partition has one wish, the last one; it ends when its log lies there, cannot, or is gone
//          - so many copies at a time are filled as num.replica.alter.log.dirs.threads says, by default one for each directory,
//            and all together as fast as replica.alter.log.dirs.io.max.bytes.per.second allows
//          - a stop leaves copies as they are: the next run goes on with them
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
  static constexpr size_t kStepBytes = size_t{1} << 20;          // copied before others get their turn
  static constexpr size_t kUnsyncedBytesMax = size_t{16} << 20;  // that a partition may have to wait for when it changes over
  static constexpr int kFlushesMax = 20;                         // before it changes over with more

  LogMoves(runtime::Environment& environment, PartitionManager& partitions, storage::LogManager& logs, Replication& replication);

  // Into the directory of that path; where it lies already, a move under way is called off. What is not here is remembered for
  // when it is created. Errors: kInvalidTopicException (its name is too long for a directory's), kLogDirNotFound,
  // kKafkaStorageError (a directory is offline), and what PartitionManager::absence() says.
  Result<void> move(const storage::TopicPartition& partition, std::string_view path);
  // What is under way or in line: the directories' indexes.
  const std::map<storage::TopicPartition, size_t>& targets() const { return targets_; }

  // Goes on with what the last run left, as far as its partitions are here.
  void resume_interrupted();
  // Resolves when nothing is under way. For good.
  runtime::Task<void> stop();

 private:
  void start_next();
  static runtime::Task<void> run(LogMoves* self, storage::TopicPartition partition);
  runtime::Task<Result<void>> execute(storage::TopicPartition partition, size_t directory);
  runtime::Task<Result<void>> fill(Partition& partition, size_t directory, storage::Log& copy);
  int64_t limit() const;  // bytes a second
  size_t step_bytes() const;
  runtime::Task<void> pace(size_t bytes, const Partition& partition, size_t directory);
  bool has_arrived(const storage::TopicPartition& partition, size_t directory) const;
  bool is_requested(const storage::TopicPartition& partition, size_t directory) const;
  bool should_continue(const Partition& partition, size_t directory) const;

  runtime::Environment& environment_;
  PartitionManager& partitions_;
  storage::LogManager& logs_;
  Replication& replication_;
  std::map<storage::TopicPartition, size_t> targets_;
  std::set<storage::TopicPartition> running_;
  double allowance_ = 0;  // bytes that may be copied now; less than none: how many were too many
  MonoTime allowed_at_{};
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::replication
