// Moving a log into another directory. Its copy there is called <topic>-<p>.<uuid>-future, as Kafka calls it, until it takes the
// log's place.
//
// Between the new directory's getting its name and the old one's losing it, a crash leaves both. Which counts is told by a token:
// a log that is being moved has it in the file `moving`, and the copy that is to take its place in `moved`. A log that stays
// after all though the copy may have its name says so before its token.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/storage/log_copy.h"
#include "weir/storage/log_manager_core.h"
#include "weir/storage/partition_metadata.h"

namespace weir::storage {
namespace {

constexpr std::string_view kMovingFile = "moving";
constexpr std::string_view kMovedFile = "moved";
constexpr std::string_view kStays = "stays ";
constexpr uint64_t kTokenBytesMax = 64;
constexpr size_t kRestStepBytes = size_t{1} << 20;

// Empty where there is none.
Task<std::string> read_token(runtime::Disk& disk, std::string log_dir, std::string_view file) {
  const Result<Bytes> content = co_await runtime::read_file(disk, fmt::format("{}/{}", log_dir, file), kTokenBytesMax);
  co_return content ? std::string(as_text(*content)) : std::string();
}

Task<Result<void>> write_token(runtime::Disk& disk, std::string log_dir, std::string_view file, std::string token) {
  co_return co_await runtime::write_file_atomically(disk, fmt::format("{}/{}", log_dir, file), to_bytes(token));
}

Task<Result<void>> note_stays(runtime::Disk& disk, std::string log_dir) {
  const std::string token = co_await read_token(disk, log_dir, kMovingFile);
  co_return co_await write_token(disk, log_dir, kMovingFile, fmt::format("{}{}", kStays, token));
}

Error as_storage_error(const Error& error) { return {ErrorCode::kKafkaStorageError, error.describe()}; }

// All that is written to `log`, which is held, is in `copy` afterwards, and synced.
Task<Result<void>> copy_rest(runtime::Executor& executor, Log& log, Log& copy) {
  for (;;) {
    WEIR_CO_TRY(const CopyStep step, co_await copy_some(log, copy, kRestStepBytes));
    if (step.is_caught_up) break;
    co_await runtime::yield(executor);
  }
  co_return co_await copy.flush();
}

}  // namespace

// What becomes of the directory of `job`, where `other` is one of the same log; nullopt: it counts, for all that is known.
Task<std::optional<DirectoryKind>> LogManager::Core::fate(const LoadJob& job, const LoadJob& other) {
  runtime::Disk& disk = environment.disk;
  const std::string name = directory_name(job.partition.topic, job.partition.partition);
  const std::string here = fmt::format("{}/{}", dirs[job.dir]->health.path(), name);
  const std::string there = fmt::format("{}/{}", dirs[other.dir]->health.path(), name);
  const std::string moving = co_await read_token(disk, here, kMovingFile);
  const std::string taken_over = co_await read_token(disk, there, kMovedFile);
  if (!moving.empty() && moving == taken_over) co_return DirectoryKind::kDelete;
  const std::string moved = co_await read_token(disk, here, kMovedFile);
  if (moved.empty()) co_return std::nullopt;
  const std::string other_moving = co_await read_token(disk, there, kMovingFile);
  const bool other_stays = other_moving == fmt::format("{}{}", kStays, moved);
  const bool other_began_anew = other_moving.empty() && taken_over.empty();  // while this disk was away
  if (other_stays || other_began_anew) co_return DirectoryKind::kStray;
  co_return std::nullopt;
}

// A stop may have come between the two names, or a disk that failed then is back: one directory of each log stays.
Task<void> LogManager::Core::settle_moves(std::vector<LoadJob>& jobs) {
  std::map<TopicPartition, size_t, Less> seen;
  std::vector<bool> is_gone(jobs.size(), false);
  for (size_t i = 0; i < jobs.size(); ++i) {
    const auto [entry, is_new] = seen.emplace(jobs[i].partition, i);
    if (is_new) continue;
    size_t gone = i;
    std::optional<DirectoryKind> kind = co_await fate(jobs[i], jobs[entry->second]);
    if (!kind) {
      kind = co_await fate(jobs[entry->second], jobs[i]);
      if (!kind) continue;  // load_one() tells of it
      gone = std::exchange(entry->second, i);
    }
    is_gone[gone] = true;
    const LoadJob& job = jobs[gone];
    environment.log.info("{}-{} was moved from {} when the node stopped", job.partition.topic, job.partition.partition,
                         dirs[job.dir]->health.path());
    dirs[job.dir]->not_found.erase(job.partition);
    Result<std::string> renamed = co_await rename_away(job.dir, job.partition, *kind);
    if (renamed && *kind == DirectoryKind::kDelete) remove_in_a_while(std::move(*renamed), Duration(0));
  }
  std::vector<LoadJob> left;
  for (size_t i = 0; i < jobs.size(); ++i) {
    if (!is_gone[i]) left.push_back(std::move(jobs[i]));
  }
  jobs = std::move(left);
}

Task<Result<void>> LogManager::Core::may_move(const TopicPartition& partition, size_t directory) {
  const LogDirectory& target = dirs[directory]->health;
  if (closing_) co_return fail(ErrorCode::kKafkaStorageError, "the log directories are being closed");
  if (target.is_offline()) co_return fail(target.offline_error());
  const std::string path = fmt::format("{}/{}", target.path(), directory_name(partition.topic, partition.partition));
  if (co_await environment.disk.stat(path)) co_return fail(ErrorCode::kAlreadyExists, fmt::format("{} is there already", path));
  co_return Result<void>();
}

Task<Result<Log*>> LogManager::Core::begin_move(TopicPartition partition, size_t directory) {
  WEIR_CO_CHECK(co_await structure_.acquire(environment.executor));
  const runtime::HeldPermit alone(structure_);
  const Entry* log = find(partition.topic, partition.partition);
  if (log == nullptr)
    co_return fail(ErrorCode::kNotFound, fmt::format("{}-{} is not here", partition.topic, partition.partition));
  WEIR_CO_CHECK(co_await may_move(partition, directory));
  const bool goes_on = co_await has_copy(partition, *log, directory);
  if (!goes_on) co_await remove_copy(partition);
  Result<void> done;
  if (!copies.contains(partition)) done = co_await make_copy(partition, *log, directory);
  Copy& copy = copies.find(partition)->second;
  if (done && copy.entry.log == nullptr) done = co_await open_copy(partition, *log, copy);
  const std::string token = environment.random.uuid().text();
  if (done) done = co_await write_token(environment.disk, copy.path, kMovedFile, token);
  if (done) done = co_await write_token(environment.disk, log->log->path(), kMovingFile, token);
  if (done) co_return copy.entry.log.get();
  co_await remove_copy(partition);
  co_return fail(as_storage_error(done.error()));
}

// One that can be gone on with: not half made by the last run, and not of an earlier topic of that name.
Task<bool> LogManager::Core::has_copy(const TopicPartition& partition, const Entry& log, size_t directory) {
  const auto found = copies.find(partition);
  if (found == copies.end() || found->second.entry.dir != directory) co_return false;
  if (found->second.entry.log != nullptr) co_return true;
  const Result<Uuid> topic_id = co_await read_partition_metadata(environment.disk, found->second.path);
  co_return topic_id && *topic_id == log.topic_id;
}

Task<Result<void>> LogManager::Core::make_copy(const TopicPartition& partition, const Entry& log, size_t directory) {
  Creation creation;
  creation.key = partition;
  creation.topic_id = log.topic_id;
  creation.dir = directory;
  const std::string name =
      directory_name(partition.topic, partition.partition, environment.random.uuid(), DirectoryKind::kFuture);
  creation.path = fmt::format("{}/{}", dirs[directory]->health.path(), name);
  std::vector<Creation*> batch{&creation};
  const Result<void> made = co_await make_batch(*dirs[directory], batch);
  if (!made && !is_passing(made.error())) dirs[directory]->health.take_offline(made.error());
  copies.emplace(partition, Copy{{nullptr, log.topic_id, directory}, creation.path});  // also half of it, to be removed
  co_return made;
}

// Of one that the last run left all behind its recovery point is looked through: nobody vouches for it.
Task<Result<void>> LogManager::Core::open_copy(const TopicPartition& partition, const Entry& log, Copy& copy) {
  LogRecovery recovery;
  const Checkpoint& points = dirs[copy.entry.dir]->on_disk[kRecoveryPointFile];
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

Task<Result<void>> LogManager::Core::finish_move(TopicPartition partition) {
  WEIR_CO_CHECK(co_await structure_.acquire(environment.executor));
  const runtime::HeldPermit alone(structure_);
  const auto entry = logs.find(partition);
  const auto moved = copies.find(partition);
  if (entry == logs.end() || moved == copies.end() || closing_) co_return fail(ErrorCode::kNotFound, "the move was called off");
  WEIR_ASSERT(moved->second.entry.log != nullptr);
  Log& log = *entry->second.log;
  Log& copy = *moved->second.entry.log;
  WEIR_CO_CHECK(co_await log.hold());
  Result<void> done = co_await copy_rest(environment.executor, log, copy);
  if (done) done = co_await put_in_place(partition, entry->second, moved->second.entry);
  if (!done) {
    log.release();
    co_return done;
  }
  log.go_on_in(copy);
  const size_t old = std::exchange(entry->second.dir, moved->second.entry.dir);
  std::unique_ptr<Log> left = std::move(moved->second.entry.log);
  copies.erase(moved);
  ++logs_changes;
  co_await left->abandon();
  const Result<void> noted = co_await write_dir_checkpoint(*dirs[entry->second.dir], kRecoveryPointFile);
  if (!noted) environment.log.warning("checkpoint: {}", noted.error().describe());
  // What cannot be renamed now is known by its token at the next start.
  Result<std::string> renamed = co_await rename_away(old, partition, DirectoryKind::kDelete);
  if (renamed)
    remove_in_a_while(std::move(*renamed), duration_of_ms(log.options().file_delete_delay_ms));
  else
    environment.log.warning("the old directory of {}-{} stays until the next start: {}", partition.topic, partition.partition,
                            renamed.error().describe());
  co_return Result<void>();
}

// Gives the copy the partition's name. When it fails both logs are as before, but that the copy may have its name already.
Task<Result<void>> LogManager::Core::put_in_place(const TopicPartition& partition, const Entry& log, const Entry& moved) {
  Dir& dir = *dirs[moved.dir];
  Log& copy = *moved.log;
  // What was deleted stays deleted, and what consumers have seen is known.
  copy.note_high_watermark(log.log->noted_high_watermark());
  WEIR_CO_CHECK(co_await write_dir_checkpoint(dir, kLogStartFile));
  WEIR_CO_CHECK(co_await write_dir_checkpoint(dir, kReplicationFile));
  WEIR_CO_CHECK(co_await copy.hold());
  const std::string path = fmt::format("{}/{}", dir.health.path(), directory_name(partition.topic, partition.partition));
  Result<void> named = co_await environment.disk.rename(copy.path(), path);
  if (!named && named.error().code() != ErrorCode::kDiskError) {
    copy.release();
    co_return named;
  }
  if (named) named = co_await environment.disk.sync_directory(dir.health.path());
  copy.directory_renamed(path);
  if (named) co_return named;
  // Nobody knows which name a later start will find: the old log goes on, and must be the one that counts.
  dir.health.take_offline(named.error());
  const Result<void> stays = co_await note_stays(environment.disk, log.log->path());
  if (!stays) dirs[log.dir]->health.take_offline(stays.error());
  copy.release();
  co_return named;
}

Task<void> LogManager::Core::drop_move(TopicPartition partition) {
  const Result<void> acquired = co_await structure_.acquire(environment.executor);
  WEIR_ASSERT(acquired.has_value());
  const runtime::HeldPermit alone(structure_);
  if (!closing_) co_await remove_copy(partition);
}

Task<void> LogManager::Core::remove_copy(const TopicPartition& partition) {
  const auto found = copies.find(partition);
  if (found == copies.end()) co_return;
  const Copy copy = std::move(found->second);
  copies.erase(found);
  if (copy.entry.log != nullptr) co_await copy.entry.log->abandon();
  Result<std::string> renamed = co_await rename_away(copy.entry.dir, copy.path, partition, DirectoryKind::kDelete);
  if (renamed) remove_in_a_while(std::move(*renamed), Duration(0));
}

}  // namespace weir::storage
