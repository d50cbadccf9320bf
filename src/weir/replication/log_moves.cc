#include "weir/replication/log_moves.h"

#include <algorithm>

#include "weir/base/topic_name.h"
#include "weir/replication/partition_manager.h"
#include "weir/storage/log_copy.h"

namespace weir::replication {
namespace {

constexpr Duration kPaceTick = 100ms;

// Whether the name of the copy's directory can hold the full topic name.
bool fits_directory_name(const storage::TopicPartition& partition) {
  const auto& [topic, index] = partition;
  const std::string name = storage::directory_name(topic, index, kZeroUuid, storage::DirectoryKind::kFuture);
  return name.starts_with(storage::directory_name(topic, index) + ".");
}

}  // namespace

LogMoves::LogMoves(runtime::Environment& environment, PartitionManager& partitions, storage::LogManager& logs,
                   Replication& replication)
    : environment_(environment), partitions_(partitions), logs_(logs), replication_(replication), tasks_(environment.executor) {}

bool LogMoves::is_requested(const storage::TopicPartition& partition, size_t directory) const {
  const auto target = targets_.find(partition);
  return target != targets_.end() && target->second == directory && !stop_.stop_requested();
}

bool LogMoves::should_continue(const Partition& partition, size_t directory) const {
  return is_requested(partition.name(), directory) && !partition.is_retired();
}

Result<void> LogMoves::move(const storage::TopicPartition& partition, std::string_view path) {
  if (!fits_directory_name(partition))
    return fail(ErrorCode::kInvalidTopicException, "the topic name is too long for a move between log directories");
  const std::vector<storage::DirectoryInfo> directories = logs_.directories();
  const auto named = std::ranges::find(directories, path, &storage::DirectoryInfo::path);
  if (named == directories.end()) return fail(ErrorCode::kLogDirNotFound, fmt::format("{} is not listed in log.dirs", path));
  if (named->failure) return fail(ErrorCode::kKafkaStorageError, named->failure->message());
  if (named->is_cordoned) {
    return fail(ErrorCode::kInvalidReplicaAssignment,
                fmt::format("log directory {} is cordoned; remove it from cordoned.log.dirs", path));
  }
  const bool is_valid_name = is_topic_name(partition.topic) && partition.partition >= PartitionIndex(0);
  if (!is_valid_name) return fail(ErrorCode::kUnknownTopicOrPartition);
  const auto directory = static_cast<size_t>(named - directories.begin());
  const PartitionRef held = partitions_.find(partition.topic, partition.partition);
  if (!held) {
    logs_.prefer_directory(partition, directory);
    return fail(partitions_.absence(partition.topic, partition.partition));
  }
  if (held->log().failure()) return fail(ErrorCode::kKafkaStorageError, held->log().failure()->message());
  const bool is_in_target = logs_.directory_of(partition.topic, partition.partition) == directory;
  if (is_in_target && !targets_.contains(partition)) return {};
  // An offline directory could contain another copy of the partition.
  if (!is_in_target && std::ranges::any_of(directories, [](const auto& one) { return one.failure.has_value(); })) {
    return fail(ErrorCode::kKafkaStorageError, "a log directory is offline");
  }
  targets_[partition] = directory;
  start_next();
  return {};
}

void LogMoves::resume_interrupted() {
  for (const storage::LogManager::MoveLeft& left : logs_.moves_left()) targets_.try_emplace(left.partition, left.directory);
  start_next();
}

Task<void> LogMoves::stop() {
  stop_.request_stop();
  (void)co_await tasks_.join();
}

void LogMoves::start_next() {
  if (targets_.empty() || stop_.stop_requested()) return;
  const auto directories = static_cast<int64_t>(logs_.directories().size());
  const int64_t wanted = partitions_.number_set("num.replica.alter.log.dirs.threads").value_or(directories);
  const auto at_once = static_cast<size_t>(std::clamp<int64_t>(wanted, 1, kConcurrentMovesMax));
  for (const auto& [partition, directory] : targets_) {
    if (running_.size() >= at_once) return;
    if (running_.insert(partition).second) tasks_.spawn(&LogMoves::run, this, partition);
  }
}

// Runs until the partition has no target. The target can change at any time.
Task<void> LogMoves::run(LogMoves* self, storage::TopicPartition partition) {
  for (auto target = self->targets_.find(partition); target != self->targets_.end(); target = self->targets_.find(partition)) {
    const size_t directory = target->second;
    const Result<void> done = co_await self->execute(partition, directory);
    if (self->stop_.stop_requested()) co_return;
    if (!self->is_requested(partition, directory) || (done && !self->is_move_complete(partition, directory))) continue;
    self->targets_.erase(partition);
    if (done) continue;
    self->environment_.log.error("cannot move {}-{} to {}; it stays in its current log directory: {}", partition.topic,
                                 partition.partition, self->logs_.directories()[directory].path, done.error().describe());
  }
  self->running_.erase(partition);
  self->start_next();
}

Task<Result<void>> LogMoves::execute(storage::TopicPartition partition, size_t directory) {
  const PartitionRef held = partitions_.find(partition.topic, partition.partition);
  if (!held) {
    // The copy is kept if the log is only being recovered or is unreadable.
    const bool is_deleted = partitions_.absence(partition.topic, partition.partition) == ErrorCode::kUnknownTopicOrPartition;
    if (is_deleted) co_await logs_.drop_move(partition);
    co_return Result<void>();
  }
  const size_t before = logs_.directory_of(partition.topic, partition.partition);
  Result<void> done;
  if (before != directory) {
    const Result<storage::Log*> copy = co_await logs_.begin_move(partition, directory);
    const std::vector<storage::DirectoryInfo> directories = logs_.directories();
    if (copy) {
      environment_.log.info("moving {}-{} from {} to {}", partition.topic, partition.partition, directories[before].path,
                            directories[directory].path);
      done = co_await copy_until_caught_up(*held, directory, **copy);
    } else {
      done = fail(copy.error());
    }
    if (done && logs_.directory_of(partition.topic, partition.partition) == directory) {
      environment_.log.info("moved {}-{} to {}", partition.topic, partition.partition, directories[directory].path);
      replication_.on_log_dir_changed(held->id());
      co_return done;
    }
  }
  // If the log has just failed, the copy may be the only data left.
  const bool should_drop = !stop_.stop_requested() && !held->log().failure();
  if (should_drop) co_await logs_.drop_move(partition);
  co_return done;
}

// The target may have changed and changed back while the first copy was being dropped.
bool LogMoves::is_move_complete(const storage::TopicPartition& partition, size_t directory) const {
  const PartitionRef held = partitions_.find(partition.topic, partition.partition);
  return !held || held->is_retired() || logs_.directory_of(partition.topic, partition.partition) == directory;
}

// Returns early, without an error, if the target changes or the partition is removed.
Task<Result<void>> LogMoves::copy_until_caught_up(Partition& partition, size_t directory, storage::Log& copy) {
  size_t unsynced = 0;
  int flushes = 0;
  while (should_continue(partition, directory)) {
    WEIR_CO_TRY(const storage::CopyStep step, co_await storage::copy_some(partition.log(), copy, step_bytes()));
    unsynced += step.bytes;
    co_await runtime::yield(environment_.executor);  // the disk calls may all have completed without suspending
    co_await maybe_throttle(step.bytes, partition, directory);
    if (!step.is_caught_up || !should_continue(partition, directory)) continue;
    if (unsynced <= kUnsyncedBytesMax || flushes == kFlushesMax) co_return co_await logs_.finish_move(partition.name());
    WEIR_CO_CHECK(co_await copy.flush());
    unsynced = 0;
    ++flushes;
  }
  co_return Result<void>();
}

int64_t LogMoves::bytes_per_second_max() const {
  return partitions_.number_set("replica.alter.log.dirs.io.max.bytes.per.second").value_or(INT64_MAX);
}

size_t LogMoves::step_bytes() const { return static_cast<size_t>(std::clamp<int64_t>(bytes_per_second_max(), 1, kStepBytes)); }

// Waits until `bytes` fit the rate limit, which can change meanwhile. Unused allowance is kept for one second.
Task<void> LogMoves::maybe_throttle(size_t bytes, const Partition& partition, size_t directory) {
  available_bytes_ -= static_cast<double>(bytes);
  while (should_continue(partition, directory)) {
    const MonoTime now = environment_.executor.now();
    const auto per_second = static_cast<double>(bytes_per_second_max());
    const std::chrono::duration<double> passed = std::min<Duration>(now - std::exchange(last_refill_at_, now), 1s);
    available_bytes_ = std::min(available_bytes_ + per_second * passed.count(), per_second);
    if (available_bytes_ >= 0) co_return;
    (void)co_await runtime::sleep_until(environment_.executor, now + kPaceTick, stop_.token());
  }
}

}  // namespace weir::replication
