#include "weir/storage/shard_logs.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/runtime/executor.h"
#include "weir/storage/clean/cleanable_log.h"

namespace weir::storage {
namespace {

constexpr int kClosesInParallel = 8;
constexpr size_t kPreferencesMax = 10'000;    // the partitions may never be created
constexpr size_t kCheckpointLogsPerTurn = 8;  // each takes a few microseconds with a cold CPU cache
constexpr size_t kExpiryLogsPerTurn = 64;

void add_checkpoint_entry(Checkpoint& checkpoint, std::string_view file, const TopicPartition& partition, const Log& log) {
  if (file == kRecoveryPointFile) {
    checkpoint[partition] = log.recovery_point();
  } else if (file == kReplicationFile) {
    checkpoint[partition] = std::min(log.noted_high_watermark(), log.end_offset());
  } else if (file == kCleanerFile) {
    const Offset end = CleanableLog::cleaned_end(log);
    if (end != kNoOffset) checkpoint[partition] = end;
  } else if (file == kTxnIndexCheckpointFile) {
    const Offset base = log.oldest_txn_index();
    if (base != kNoOffset) checkpoint[partition] = base;
  } else if (log.is_tiered() || log.start_offset() > log.oldest_segment()) {
    checkpoint[partition] = log.start_offset();
  }
}

}  // namespace

ShardLogs::ShardLogs(runtime::Environment& environment, const LogManagerOptions& options, LogDirectories& directories,
                     const runtime::StopSource& stop, runtime::TaskGroup& tasks)
    : environment_(environment),
      options_(options),
      directories_(directories),
      stop_(stop),
      tasks_(tasks),
      files_(environment.disk, options.open_files_max),
      tail_cache_(options.tail_cache_bytes) {}

LogServices ShardLogs::services(size_t directory) {
  return {environment_, directories_[directory].health(), files_, tail_cache_, options_.range_bytes_min};
}

std::vector<FoundLog> ShardLogs::list() const {
  std::vector<FoundLog> found;
  found.reserve(logs_.size());
  for (const auto& [partition, entry] : logs_) found.push_back({partition, entry.topic_id, entry.log.get()});
  return found;
}

void ShardLogs::add(const TopicPartition& partition, Entry entry) {
  WEIR_ASSERT(entry.log != nullptr && entry.dir < directories_.size(), partition.topic, partition.partition, entry.dir);
  logs_[partition] = std::move(entry);
  ++generation_;
}

void ShardLogs::begin_recovery(const TopicPartition& partition, size_t directory) {
  WEIR_ASSERT(!loaded_, partition.topic, partition.partition);
  recovering_.emplace(partition, Recovering{directory, std::nullopt});
}

std::optional<DirectoryKind> ShardLogs::end_recovery(const TopicPartition& partition) {
  const auto found = recovering_.find(partition);
  if (found == recovering_.end()) return std::nullopt;  // the partition is in two directories, and the other finished first
  const std::optional<DirectoryKind> removal = found->second.removal;
  recovering_.erase(found);
  return removal;
}

void ShardLogs::prefer_directory(TopicPartition partition, size_t directory) {
  WEIR_ASSERT(directory < directories_.size(), directory);
  if (preferred_.size() < kPreferencesMax) preferred_[std::move(partition)] = directory;
}

bool ShardLogs::must_preserve(size_t directory, const TopicPartition& partition) const {
  if (!loaded_) {
    const Entry* entry = find(partition.topic, partition.partition);
    return entry == nullptr || entry->dir != directory;
  }
  const auto unreadable = unreadable_.find(partition);
  const auto recovering = recovering_.find(partition);
  const auto copy = copies_.find(partition);
  if (copy != copies_.end() && copy->second.entry.log == nullptr && copy->second.entry.dir == directory) return true;
  return (unreadable != unreadable_.end() && unreadable->second.dir == directory) ||
         (recovering != recovering_.end() && recovering->second.dir == directory);
}

// Yields regularly, so that thousands of logs do not stall the shard. Slightly stale entries are safe, but an entry of a removed
// log is not: if the set of logs changes meanwhile, all entries are collected again without yielding.
Task<Checkpoint> ShardLogs::collect_checkpoint(size_t directory, std::string_view file) {
  Checkpoint checkpoint;
  const uint64_t generation = generation_;
  size_t visited = 0;
  for (const auto& [partition, entry] : logs_) {
    if (entry.dir == directory) add_checkpoint_entry(checkpoint, file, partition, *entry.log);
    if (++visited % kCheckpointLogsPerTurn != 0) continue;
    co_await runtime::yield(environment_.executor);
    if (generation != generation_) break;  // the iterator may be invalid
  }
  if (generation != generation_) {
    checkpoint.clear();
    for (const auto& [partition, entry] : logs_) {
      if (entry.dir == directory) add_checkpoint_entry(checkpoint, file, partition, *entry.log);
    }
  }
  for (const auto& [partition, copy] : copies_) {  // a copy is never in the same directory as its source
    if (copy.entry.log != nullptr && copy.entry.dir == directory)
      add_checkpoint_entry(checkpoint, file, partition, *copy.entry.log);
  }
  co_return checkpoint;
}

Task<void> ShardLogs::expire_producers() {
  size_t visited = 0;
  TopicPartition key;  // iterate by key, because logs are added and removed during a yield
  for (auto at = logs_.begin(); at != logs_.end(); at = logs_.upper_bound(key)) {
    key = at->first;
    at->second.log->expire_producers(environment_.clock.wall_ms());
    if (++visited % kExpiryLogsPerTurn == 0) co_await runtime::yield(environment_.executor);
  }
}

Task<Result<void>> ShardLogs::remove_log(std::string topic, PartitionIndex partition, DirectoryKind kind) {
  WEIR_CO_CHECK(co_await structure_.acquire(environment_.executor));
  const runtime::HeldPermit lock(structure_);
  const TopicPartition key{std::move(topic), partition};
  if (const auto found = recovering_.find(key); found != recovering_.end()) {
    found->second.removal = kind;
    co_return Result<void>();
  }
  co_await remove_copy(key);
  if (const auto found = logs_.find(key); found != logs_.end()) {
    const size_t index = found->second.dir;
    const std::unique_ptr<Log> log = std::move(found->second.log);
    logs_.erase(found);
    ++generation_;
    co_await log->abandon();
    WEIR_CO_TRY(std::string to, co_await rename_for_removal(index, key, kind));
    if (kind == DirectoryKind::kDelete) delete_later(std::move(to), duration_of_ms(log->options().file_delete_delay_ms));
  }
  if (const auto found = unreadable_.find(key); found != unreadable_.end()) {
    WEIR_CO_TRY(std::string to, co_await rename_for_removal(found->second.dir, key, kind));
    unreadable_.erase(found);
    if (kind == DirectoryKind::kDelete) delete_later(std::move(to), duration_of_ms(options_.defaults.file_delete_delay_ms));
  }
  co_return Result<void>();
}

Task<Result<std::string>> ShardLogs::rename_for_removal(size_t directory, const TopicPartition& partition, DirectoryKind kind) {
  ManagedDirectory& dir = directories_[directory];
  return dir.rename_for_removal(dir.path_of(partition), partition, kind);
}

void ShardLogs::delete_later(std::string path, Duration delay) {
  if (!is_closing()) tasks_.spawn(&ShardLogs::delete_after_delay, this, std::move(path), delay);
}

Task<void> ShardLogs::delete_after_delay(ShardLogs* self, std::string path, Duration delay) {
  runtime::Environment& environment = self->environment_;
  if (delay > Duration(0)) {
    const MonoTime when = environment.executor.now() + delay;
    const Result<void> slept = co_await runtime::sleep_until(environment.executor, when, self->stop_.token());
    if (!slept) co_return;  // the next start deletes the directory
  }
  const Result<void> removed = co_await environment.disk.remove_all(path);
  if (!removed) environment.log.warning("{}: {}", path, removed.error().describe());
}

Task<std::vector<bool>> ShardLogs::close_all() {
  WEIR_ASSERT(is_closing() && structure_.available() == 0);
  std::vector<Entry*> remaining;
  for (auto& [partition, entry] : logs_) remaining.push_back(&entry);
  for (auto& [partition, copy] : copies_) {
    if (copy.entry.log != nullptr) remaining.push_back(&copy.entry);
  }
  std::vector<bool> failed(directories_.size(), false);
  runtime::TaskGroup workers(environment_.executor);
  for (int i = 0; i < kClosesInParallel; ++i) workers.spawn(&ShardLogs::close_worker, this, &remaining, &failed);
  const Result<void> joined = co_await workers.join();
  WEIR_ASSERT(joined.has_value());
  co_return failed;
}

Task<void> ShardLogs::close_worker(ShardLogs* self, std::vector<Entry*>* remaining, std::vector<bool>* failed) {
  while (!remaining->empty()) {
    Entry* entry = remaining->back();
    remaining->pop_back();
    const Result<void> closed = co_await entry->log->close();
    if (closed) continue;
    // A log whose directory was deleted externally has nothing to recover, so the shutdown can still be clean.
    const Result<runtime::DirEntry> exists = co_await self->environment_.disk.stat(entry->log->path());
    (*failed)[entry->dir] = (*failed)[entry->dir] || exists || exists.error().code() != ErrorCode::kNotFound;
    self->environment_.log.error("{} was not closed cleanly: {}", entry->log->path(), closed.error().describe());
  }
}

bool ShardLogs::needs_recovery(size_t directory) const {
  const auto is_here = [directory](const auto& row) { return row.second.dir == directory; };
  if (std::any_of(recovering_.begin(), recovering_.end(), is_here)) return true;
  return !directories_[directory].was_clean() && std::any_of(unreadable_.begin(), unreadable_.end(), is_here);
}

void ShardLogs::clear() {
  WEIR_ASSERT(is_closing() && structure_.available() == 0);
  logs_.clear();
  copies_.clear();
}

}  // namespace weir::storage
