// Moving a log to another log directory. As in Kafka, the copy is named <topic>-<p>.<uuid>-future until it replaces the log. See
// move_tokens.h for crash safety.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/storage/log_copy.h"
#include "weir/storage/move_tokens.h"
#include "weir/storage/partition_metadata.h"
#include "weir/storage/shard_logs.h"

namespace weir::storage {
namespace {

constexpr size_t kFinalCopyStepBytes = size_t{1} << 20;

Error as_storage_error(const Error& error) { return {ErrorCode::kKafkaStorageError, error.describe()}; }

// Copies all remaining written data of `log`, which is held, and fsyncs the copy.
Task<Result<void>> copy_remainder(runtime::Executor& executor, Log& log, Log& copy) {
  for (;;) {
    WEIR_CO_TRY(const CopyStep step, co_await copy_some(log, copy, kFinalCopyStepBytes));
    if (step.is_caught_up) break;
    co_await runtime::yield(executor);
  }
  co_return co_await copy.flush();
}

}  // namespace

void ShardLogs::add_interrupted_copy(const TopicPartition& partition, size_t directory, std::string path) {
  WEIR_ASSERT(!loaded_ && !has_copy(partition), partition.topic, partition.partition);
  copies_.emplace(partition, Copy{{nullptr, kZeroUuid, directory}, std::move(path)});
}

std::vector<LogManager::MoveLeft> ShardLogs::interrupted_moves() const {
  std::vector<LogManager::MoveLeft> moves;
  for (const auto& [partition, copy] : copies_) {
    if (copy.entry.log == nullptr) moves.push_back({partition, copy.entry.dir});
  }
  return moves;
}

const Log* ShardLogs::copy_of(const TopicPartition& partition, size_t directory) const {
  const auto found = copies_.find(partition);
  return found == copies_.end() || found->second.entry.dir != directory ? nullptr : found->second.entry.log.get();
}

Task<Result<void>> ShardLogs::check_move(const TopicPartition& partition, size_t directory) {
  const LogDirectory& target = directories_[directory].health();
  if (is_closing()) co_return fail(ErrorCode::kKafkaStorageError, "the log directories are being closed");
  if (target.is_offline()) co_return fail(target.offline_error());
  const std::string path = directories_[directory].path_of(partition);
  if (co_await environment_.disk.stat(path)) co_return fail(ErrorCode::kAlreadyExists, fmt::format("{} already exists", path));
  co_return Result<void>();
}

Task<Result<Log*>> ShardLogs::begin_move(TopicPartition partition, size_t directory) {
  WEIR_CO_CHECK(co_await structure_.acquire(environment_.executor));
  const runtime::HeldPermit lock(structure_);
  const Entry* log = find(partition.topic, partition.partition);
  if (log == nullptr)
    co_return fail(ErrorCode::kNotFound, fmt::format("{}-{} has no log on this broker", partition.topic, partition.partition));
  WEIR_CO_CHECK(co_await check_move(partition, directory));
  const bool is_resumable = co_await has_resumable_copy(partition, *log, directory);
  if (!is_resumable) co_await remove_copy(partition);
  Result<void> done;
  if (!copies_.contains(partition)) done = co_await make_copy(partition, *log, directory);
  Copy& copy = copies_.find(partition)->second;
  if (done && copy.entry.log == nullptr) done = co_await open_copy(partition, *log, copy);
  const std::string token = environment_.random.uuid().text();
  if (done) done = co_await write_move_tokens(environment_.disk, log->log->path(), copy.path, token);
  if (done) co_return copy.entry.log.get();
  co_await remove_copy(partition);
  co_return fail(as_storage_error(done.error()));
}

// A copy can be resumed unless the previous run left it half created or it belongs to an earlier topic of the same name.
Task<bool> ShardLogs::has_resumable_copy(const TopicPartition& partition, const Entry& log, size_t directory) {
  const auto found = copies_.find(partition);
  if (found == copies_.end() || found->second.entry.dir != directory) co_return false;
  if (found->second.entry.log != nullptr) co_return true;
  const Result<Uuid> topic_id = co_await read_partition_metadata(environment_.disk, found->second.path);
  co_return topic_id && *topic_id == log.topic_id;
}

Task<Result<void>> ShardLogs::make_copy(const TopicPartition& partition, const Entry& log, size_t directory) {
  Creation creation;
  creation.key = partition;
  creation.topic_id = log.topic_id;
  creation.dir = directory;
  const std::string name =
      directory_name(partition.topic, partition.partition, environment_.random.uuid(), DirectoryKind::kFuture);
  creation.path = fmt::format("{}/{}", directories_[directory].path(), name);
  std::vector<Creation*> batch{&creation};
  const Result<void> made = co_await make_directories(directories_[directory], batch);
  if (!made && !is_passing(made.error())) directories_[directory].health().take_offline(made.error());
  copies_.emplace(partition, Copy{{nullptr, log.topic_id, directory}, creation.path});  // even on failure, so it is removed
  co_return made;
}

// A copy that the previous run left is never trusted: it is recovered from its recovery point.
Task<Result<void>> ShardLogs::open_copy(const TopicPartition& partition, const Entry& log, Copy& copy) {
  LogRecovery recovery;
  const Checkpoint& points = directories_[copy.entry.dir].checkpoint(kRecoveryPointFile);
  if (const auto point = points.find(partition); point != points.end())
    recovery.recovery_point = std::max(Offset(0), point->second);
  LogServices shared = services(copy.entry.dir);
  shared.has_readers = false;
  LogOptions options = log.log->options();
  options.flush_on_ack = false;
  WEIR_CO_TRY(copy.entry.log, co_await Log::open(shared, copy.path, options, recovery));
  copy.entry.topic_id = log.topic_id;
  co_return Result<void>();
}

Task<Result<void>> ShardLogs::finish_move(TopicPartition partition) {
  WEIR_CO_CHECK(co_await structure_.acquire(environment_.executor));
  const runtime::HeldPermit lock(structure_);
  const auto entry = logs_.find(partition);
  const auto moved = copies_.find(partition);
  if (entry == logs_.end() || moved == copies_.end() || is_closing())
    co_return fail(ErrorCode::kNotFound, "the move was canceled");
  WEIR_ASSERT(moved->second.entry.log != nullptr);
  Log& log = *entry->second.log;
  Log& copy = *moved->second.entry.log;
  WEIR_CO_CHECK(co_await log.hold());
  Result<void> done = co_await copy_remainder(environment_.executor, log, copy);
  if (done) done = co_await promote_copy(partition, entry->second, moved->second.entry);
  if (!done) {
    log.release();
    co_return done;
  }
  log.go_on_in(copy);
  const size_t old = std::exchange(entry->second.dir, moved->second.entry.dir);
  std::unique_ptr<Log> old_files = std::move(moved->second.entry.log);
  copies_.erase(moved);
  ++generation_;
  co_await old_files->abandon();
  const Result<void> checkpointed = co_await directories_[entry->second.dir].write_checkpoint(kRecoveryPointFile);
  if (!checkpointed) environment_.log.warning("checkpoint: {}", checkpointed.error().describe());
  // If the rename fails, the next start identifies the old directory by its token.
  Result<std::string> renamed = co_await rename_for_removal(old, partition, DirectoryKind::kDelete);
  if (renamed)
    delete_later(std::move(*renamed), duration_of_ms(log.options().file_delete_delay_ms));
  else
    environment_.log.warning("cannot delete the old directory of {}-{} until the next start: {}", partition.topic,
                             partition.partition, renamed.error().describe());
  co_return Result<void>();
}

// Renames the copy to the partition's name. On failure both logs are unchanged, except that the copy may already have that name.
Task<Result<void>> ShardLogs::promote_copy(const TopicPartition& partition, const Entry& log, const Entry& moved) {
  ManagedDirectory& dir = directories_[moved.dir];
  Log& copy = *moved.log;
  // Checkpoint the log start offset and high watermark in the new directory first, so that a crash loses neither.
  copy.note_high_watermark(log.log->noted_high_watermark());
  WEIR_CO_CHECK(co_await dir.write_checkpoint(kLogStartFile));
  WEIR_CO_CHECK(co_await dir.write_checkpoint(kReplicationFile));
  WEIR_CO_CHECK(co_await copy.hold());
  const std::string path = dir.path_of(partition);
  Result<void> renamed = co_await environment_.disk.rename(copy.path(), path);
  if (!renamed && renamed.error().code() != ErrorCode::kDiskError) {
    copy.release();
    co_return renamed;
  }
  if (renamed) renamed = co_await environment_.disk.sync_directory(dir.path());
  copy.directory_renamed(path);
  if (renamed) co_return renamed;
  // It is unknown which name the next start will find. The old log continues and must be marked as the current one.
  dir.health().take_offline(renamed.error());
  const Result<void> aborted = co_await mark_move_aborted(environment_.disk, log.log->path());
  if (!aborted) directories_[log.dir].health().take_offline(aborted.error());
  copy.release();
  co_return renamed;
}

Task<void> ShardLogs::drop_move(TopicPartition partition) {
  const Result<void> acquired = co_await structure_.acquire(environment_.executor);
  WEIR_ASSERT(acquired.has_value());
  const runtime::HeldPermit lock(structure_);
  if (!is_closing()) co_await remove_copy(partition);
}

Task<void> ShardLogs::remove_copy(const TopicPartition& partition) {
  const auto found = copies_.find(partition);
  if (found == copies_.end()) co_return;
  const Copy copy = std::move(found->second);
  copies_.erase(found);
  if (copy.entry.log != nullptr) co_await copy.entry.log->abandon();
  Result<std::string> renamed =
      co_await directories_[copy.entry.dir].rename_for_removal(copy.path, partition, DirectoryKind::kDelete);
  if (renamed) delete_later(std::move(*renamed), Duration(0));
}

}  // namespace weir::storage
