#include "weir/storage/log_loader.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/base/internal_topics.h"
#include "weir/storage/clean/cleanable_log.h"
#include "weir/storage/move_tokens.h"
#include "weir/storage/partition_metadata.h"
#include "weir/storage/segment_files.h"

namespace weir::storage {
namespace {

constexpr Duration kReportInterval = 1s;
constexpr size_t kBatchLogsMax = 64;  // directories that one offload job lists
constexpr std::string_view kKnownOtherDirectory = "remote-log-index-cache";

// Returns 0 if the entry is missing or negative.
Offset checkpointed(const Checkpoint& checkpoint, const TopicPartition& partition) {
  const auto found = checkpoint.find(partition);
  return found == checkpoint.end() ? Offset(0) : std::max(Offset(0), found->second);
}

// Returns the base offset of the segment among `files` that contains the recovery point.
Offset first_to_recover(const std::vector<runtime::DirEntry>& files, Offset recovery_point) {
  Offset first(0);
  for (const runtime::DirEntry& file : files) {
    const auto name = parse_segment_file_name(file.name);
    if (name && name->suffix == kLogSuffix && name->mark.empty() && name->base <= recovery_point)
      first = std::max(first, name->base);
  }
  return first;
}

// Counts what recovery would read.
RecoveryLeft estimate_recovery(const std::vector<runtime::DirEntry>& files, Offset recovery_point) {
  const Offset first = first_to_recover(files, recovery_point);
  RecoveryLeft left;
  left.logs = 1;
  for (const runtime::DirEntry& file : files) {
    const auto name = parse_segment_file_name(file.name);
    if (!name || name->suffix != kLogSuffix || !name->mark.empty() || name->base < first) continue;
    ++left.segments;
    left.bytes += static_cast<int64_t>(file.size);
  }
  return left;
}

// A segment without aborted transactions has no transaction index, so only the checkpoint shows that one was deleted.
bool has_lost_txn_index(ManagedDirectory& dir, const TopicPartition& partition, const std::vector<runtime::DirEntry>& files) {
  const Checkpoint& checkpoint = dir.checkpoint(kTxnIndexCheckpointFile);
  const auto entry = checkpoint.find(partition);
  if (entry == checkpoint.end() || entry->second < Offset(0)) return false;
  const Offset base = entry->second;
  const auto has_file = [&](std::string_view suffix) {
    return std::ranges::find(files, segment_file_name(base, suffix), &runtime::DirEntry::name) != files.end();
  };
  // After a crash, the files of the segments that recovery reads may not have been durable.
  const Offset recovery_point = checkpointed(dir.checkpoint(kRecoveryPointFile), partition);
  if (!dir.was_clean() && base >= first_to_recover(files, recovery_point)) return false;
  return has_file(kLogSuffix) && !has_file(kTxnIndexSuffix);
}

}  // namespace

LogLoader::LogLoader(runtime::Environment& environment, const LogManagerOptions& options, LogDirectories& directories,
                     ShardLogs& logs, const runtime::StopSource& stop, runtime::TaskGroup& tasks)
    : environment_(environment),
      options_(options),
      directories_(directories),
      logs_(logs),
      stop_(stop),
      tasks_(tasks),
      recovery_left_(options.dirs.size()) {}

Task<Result<void>> LogLoader::load() {
  std::vector<LoadJob> jobs;
  for (size_t i = 0; i < directories_.size(); ++i) {
    if (directories_[i].is_offline()) continue;
    const Result<void> scanned = co_await scan_dir(i, jobs);
    if (!scanned) directories_[i].health().take_offline(scanned.error());
  }
  co_await resolve_interrupted_moves(jobs);
  recovery_left_.assign(directories_.size(), RecoveryLeft{});
  std::vector<LoadJob> deferred;
  co_await load_all(jobs, &deferred);
  // Workers take from the back, so the smallest log comes first.
  std::sort(deferred.begin(), deferred.end(), [](const LoadJob& a, const LoadJob& b) { return a.left.bytes > b.left.bytes; });
  if (!deferred.empty()) tasks_.spawn(&LogLoader::report_recovery, this);
  std::vector<LoadJob> foreground;  // includes internal topics, whose coordinators do not retry
  const auto is_foreground = [this](const LoadJob& job) {
    return !options_.serve_while_recovering || is_internal_topic(job.partition.topic);
  };
  std::copy_if(deferred.begin(), deferred.end(), std::back_inserter(foreground), is_foreground);
  std::erase_if(deferred, is_foreground);
  defer_to_background(std::move(deferred));
  co_await load_all(foreground, nullptr);
  logs_.mark_loaded();
  // Recovery may have truncated below an old recovery point, so write the new ones before the first append.
  const Result<void> written = co_await directories_.write_checkpoints();
  if (!written) environment_.log.warning("checkpoint: {}", written.error().describe());
  if (directories_.offline_count() == directories_.size()) co_return fail(directories_[0].health().offline_error());
  co_return Result<void>();
}

void LogLoader::start_background_recovery() {
  for (int i = workers_for(background_jobs_.size()); i > 0; --i) tasks_.spawn(&LogLoader::background_worker, this);
}

// The option can be as large as 2^31 - 1, so limit it to the number of jobs.
int LogLoader::workers_for(size_t jobs) const {
  return static_cast<int>(std::min<size_t>(jobs, static_cast<size_t>(std::max(1, options_.recoveries_in_parallel_max))));
}

Task<void> LogLoader::load_all(std::vector<LoadJob>& jobs, std::vector<LoadJob>* deferred) {
  runtime::TaskGroup workers(environment_.executor);
  for (int i = workers_for(jobs.size()); i > 0; --i) workers.spawn(&LogLoader::load_worker, this, &jobs, deferred);
  const Result<void> joined = co_await workers.join();
  WEIR_ASSERT(joined.has_value());
}

void LogLoader::defer_to_background(std::vector<LoadJob> jobs) {
  // If a partition is in two directories, the second one fails to load, as in the foreground.
  for (const LoadJob& job : jobs) logs_.begin_recovery(job.partition, job.dir);
  background_jobs_ = std::move(jobs);
  background_unfinished_ = background_jobs_.size();
  if (!background_jobs_.empty())
    environment_.log.warning("recovering {} logs in the background; each is served when its recovery completes",
                             background_jobs_.size());
}

Task<Result<void>> LogLoader::scan_dir(size_t index, std::vector<LoadJob>& jobs) {
  ManagedDirectory& dir = directories_[index];
  WEIR_CO_TRY(const std::vector<runtime::DirEntry> entries, co_await environment_.disk.list(dir.path()));
  for (const runtime::DirEntry& entry : entries) {
    if (!entry.is_directory || entry.name == kKnownOtherDirectory) continue;
    const std::optional<DirectoryName> name = parse_directory_name(entry.name);
    const std::string path = fmt::format("{}/{}", dir.path(), entry.name);
    if (!name) {
      environment_.log.warning("ignoring {}: not a log directory name of the form topic-partition (Kafka would fail to start)",
                               path);
    } else if (name->kind == DirectoryKind::kDelete) {
      logs_.delete_later(path, Duration(0));
    } else if (name->kind == DirectoryKind::kFuture && !logs_.has_copy(name->partition)) {
      logs_.add_interrupted_copy(name->partition, index, path);
    } else if (name->kind != DirectoryKind::kLog) {
      environment_.log.info("ignoring {}", path);
    } else if (name->partition.topic != kMetadataTopic) {
      jobs.push_back({name->partition, index, kZeroUuid, {}, std::nullopt});
    }
  }
  co_return Result<void>();
}

// Keeps one directory of each log that has two, after a crash during a move or the return of a disk that failed during one.
Task<void> LogLoader::resolve_interrupted_moves(std::vector<LoadJob>& jobs) {
  std::map<TopicPartition, size_t> seen;
  std::vector<bool> is_superseded(jobs.size(), false);
  for (size_t i = 0; i < jobs.size(); ++i) {
    const auto [entry, is_new] = seen.emplace(jobs[i].partition, i);
    if (is_new) continue;
    size_t superseded = i;
    const std::string path = directories_[jobs[i].dir].path_of(jobs[i].partition);
    const std::string other = directories_[jobs[entry->second].dir].path_of(jobs[i].partition);
    std::optional<DirectoryKind> kind = co_await disposition_after_move(environment_.disk, path, other);
    if (!kind) {
      kind = co_await disposition_after_move(environment_.disk, other, path);
      if (!kind) continue;  // load_one() reports the duplicate
      superseded = std::exchange(entry->second, i);
    }
    is_superseded[superseded] = true;
    const LoadJob& job = jobs[superseded];
    environment_.log.info("resolving an interrupted move of {}-{}: the directory in {} is superseded", job.partition.topic,
                          job.partition.partition, directories_[job.dir].path());
    ManagedDirectory& dir = directories_[job.dir];
    dir.mark_found(job.partition);
    Result<std::string> renamed = co_await dir.rename_for_removal(dir.path_of(job.partition), job.partition, *kind);
    if (renamed && *kind == DirectoryKind::kDelete) logs_.delete_later(std::move(*renamed), Duration(0));
  }
  std::vector<LoadJob> current;
  for (size_t i = 0; i < jobs.size(); ++i) {
    if (!is_superseded[i]) current.push_back(std::move(jobs[i]));
  }
  jobs = std::move(current);
}

// If `deferred` is given, logs with much to recover are added to it instead of being loaded.
Task<void> LogLoader::load_worker(LogLoader* self, std::vector<LoadJob>* jobs, std::vector<LoadJob>* deferred) {
  while (!jobs->empty()) {
    std::vector<LoadJob> batch = co_await self->take_batch(*jobs);
    for (LoadJob& job : batch) {
      if (deferred == nullptr || !self->defer_if_large(job, *deferred)) co_await self->load_job(std::move(job));
    }
  }
}

// Removes jobs from the back of `jobs` and lists their directories, while other workers open their logs. Batches shrink toward
// the end, so that the workers finish together.
Task<std::vector<LogLoader::LoadJob>> LogLoader::take_batch(std::vector<LoadJob>& jobs) {
  const size_t count = std::clamp<size_t>(jobs.size() / (4 * static_cast<size_t>(workers_for(jobs.size()))), 1, kBatchLogsMax);
  std::vector<LoadJob> batch;
  std::vector<std::string> paths;
  for (; batch.size() < count; jobs.pop_back()) {
    paths.push_back(directories_[jobs.back().dir].path_of(jobs.back().partition));
    batch.push_back(std::move(jobs.back()));
  }
  std::vector<Result<std::vector<runtime::DirEntry>>> listings = co_await environment_.disk.list_each(std::move(paths));
  for (size_t i = 0; i < count; ++i) {
    // Without a listing, Log::open() tries again, and load_job() handles the error.
    if (!listings[i]) continue;
    batch[i].has_lost_txn_index = has_lost_txn_index(directories_[batch[i].dir], batch[i].partition, *listings[i]);
    batch[i].files = std::move(*listings[i]);
  }
  co_return batch;
}

// Moves `job` to `deferred` and returns true if its recovery would read more than recover_at_once_bytes.
bool LogLoader::defer_if_large(LoadJob& job, std::vector<LoadJob>& deferred) {
  ManagedDirectory& dir = directories_[job.dir];
  if (!job.files || dir.was_clean() || dir.is_offline()) return false;
  const RecoveryLeft work = estimate_recovery(*job.files, checkpointed(dir.checkpoint(kRecoveryPointFile), job.partition));
  if (work.bytes <= options_.recover_at_once_bytes) return false;
  RecoveryLeft& left = recovery_left_[job.dir];
  left = {left.logs + work.logs, left.segments + work.segments, left.bytes + work.bytes};
  job.left = work;
  job.files.reset();
  deferred.push_back(std::move(job));
  return true;
}

Task<void> LogLoader::load_job(LoadJob job) {
  const Result<void> loaded = co_await load_one(job);
  RecoveryLeft& left = recovery_left_[job.dir];
  WEIR_ASSERT(left.logs >= job.left.logs && left.bytes >= job.left.bytes, left.logs, left.bytes, job.left.bytes);
  left = {left.logs - job.left.logs, left.segments - job.left.segments, left.bytes - job.left.bytes};
  if (loaded) co_return;
  ManagedDirectory& dir = directories_[job.dir];
  const ErrorCode code = loaded.error().code();
  environment_.log.error("{}/{}: {}", dir.path(), directory_name(job.partition.topic, job.partition.partition),
                         loaded.error().describe());
  logs_.add_unreadable(job.partition, {loaded.error(), job.topic_id, job.dir});
  if (code == ErrorCode::kDiskError || code == ErrorCode::kNoSpace || code == ErrorCode::kPermissionDenied)
    dir.health().take_offline(loaded.error());
}

// Recovers the logs that load() left. As in load(), a log is served only after its new recovery point is written.
Task<void> LogLoader::background_worker(LogLoader* self) {
  while (!self->background_jobs_.empty() && !self->stop_.stop_requested()) {
    const LoadJob job = self->background_jobs_.back();
    self->background_jobs_.pop_back();
    co_await self->load_job(job);
    const Result<void> written = co_await self->directories_[job.dir].write_recovery_points();
    if (!written) self->environment_.log.warning("checkpoint: {}", written.error().describe());
    if (const std::optional<DirectoryKind> removal = self->logs_.end_recovery(job.partition)) {
      const Result<void> removed = co_await self->logs_.remove_log(job.partition.topic, job.partition.partition, *removal);
      if (!removed)
        self->environment_.log.warning("cannot remove {}-{}: {}", job.partition.topic, job.partition.partition,
                                       removed.error().describe());
    }
    self->recovered_.push_back(job.partition);
    WEIR_ASSERT(self->background_unfinished_ > 0);
    --self->background_unfinished_;
    self->recovered_waiters_.notify_all();
  }
  self->recovered_waiters_.notify_all();
}

Task<std::optional<TopicPartition>> LogLoader::next_recovered(runtime::StopToken stop) {
  while (recovered_.empty()) {
    if (background_unfinished_ == 0 || stop_.stop_requested() || stop.stop_requested()) co_return std::nullopt;
    (void)co_await recovered_waiters_.wait(environment_.executor, Deadline::never(), stop);
  }
  const TopicPartition next = recovered_.front();
  recovered_.erase(recovered_.begin());
  co_return next;
}

Task<void> LogLoader::report_recovery(LogLoader* self) {
  for (;;) {
    for (size_t i = 0; i < self->directories_.size(); ++i) {
      const RecoveryLeft& left = self->recovery_left_[i];
      if (left.logs == 0) continue;
      self->environment_.log.info("{}: {} logs remaining to recover ({} segments, {} MiB)", self->directories_[i].path(),
                                  left.logs, left.segments, left.bytes >> 20);
    }
    const MonoTime next = self->environment_.executor.now() + kReportInterval;
    const Result<void> slept = co_await runtime::sleep_until(self->environment_.executor, next, self->stop_.token());
    const bool done = std::ranges::all_of(self->recovery_left_, [](const RecoveryLeft& left) { return left.logs == 0; });
    if (!slept || done) co_return;
  }
}

Result<void> LogLoader::check_not_loaded(const TopicPartition& partition) const {
  const ShardLogs::Entry* other = logs_.find(partition.topic, partition.partition);
  if (other == nullptr) return {};
  return fail(ErrorCode::kAlreadyExists, fmt::format("the same partition also exists in {}", directories_[other->dir].path()));
}

Task<Result<void>> LogLoader::load_one(LoadJob& job) {
  ManagedDirectory& dir = directories_[job.dir];
  if (dir.is_offline()) co_return Result<void>();
  dir.mark_found(job.partition);
  WEIR_CO_CHECK(check_not_loaded(job.partition));
  const std::string path = dir.path_of(job.partition);
  WEIR_CO_TRY(job.topic_id, co_await read_partition_metadata(environment_.disk, path));
  LogRecovery recovery;
  recovery.clean = dir.was_clean();
  recovery.recovery_point = checkpointed(dir.checkpoint(kRecoveryPointFile), job.partition);
  recovery.log_start = checkpointed(dir.checkpoint(kLogStartFile), job.partition);
  recovery.high_watermark = checkpointed(dir.checkpoint(kReplicationFile), job.partition);
  if (job.has_lost_txn_index) {
    environment_.log.warning("log {}: a transaction index is missing; recovering all segments to rebuild it", path);
    recovery.clean = false;
    recovery.recovery_point = Offset(0);
  }
  WEIR_CO_TRY(std::unique_ptr<Log> log,
              co_await Log::open(logs_.services(job.dir), path, options_.defaults, recovery, std::move(job.files)));
  WEIR_CO_CHECK(check_not_loaded(job.partition));  // both may have been opened concurrently
  const Checkpoint& cleaned = dir.checkpoint(kCleanerFile);
  if (const auto row = cleaned.find(job.partition); row != cleaned.end()) CleanableLog(*log).set_cleaned_end(row->second);
  if (log->end_offset() < recovery.high_watermark) dir.mark_records_lost(job.topic_id);
  logs_.add(job.partition, {std::move(log), job.topic_id, job.dir});
  co_return Result<void>();
}

}  // namespace weir::storage
