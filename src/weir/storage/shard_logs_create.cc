// Creating logs, many at a time.
#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/base/topic_name.h"
#include "weir/runtime/executor.h"
#include "weir/storage/partition_metadata.h"
#include "weir/storage/shard_logs.h"

namespace weir::storage {
namespace {

constexpr size_t kSyncedOneByOneMax = 4;  // larger batches are made durable with syncfs
constexpr size_t kPerBatch = 1000;        // logs per syncfs
constexpr size_t kPerTurn = 8;            // logs between yields; each takes about 0.1 ms

}  // namespace

// Returns the number of logs in each directory.
std::vector<size_t> ShardLogs::count_logs() const {
  std::vector<size_t> counts(directories_.size(), 0);
  for (const auto& [partition, entry] : logs_) ++counts[entry.dir];
  return counts;
}

// Returns the preferred directory, or else the online one with the fewest logs. Cordoned directories are the last resort, and
// full ones come before them. Returns the number of directories if all are offline.
size_t ShardLogs::choose_dir(const TopicPartition& partition, const std::vector<size_t>& counts) const {
  if (const auto preferred = preferred_.find(partition); preferred != preferred_.end()) {
    const ManagedDirectory& directory = directories_[preferred->second];
    if (!directory.is_offline() && !directory.is_cordoned()) return preferred->second;
  }
  const auto rank = [&](size_t i) {
    return std::tuple(directories_[i].is_cordoned(), directories_[i].health().is_full(), counts[i]);
  };
  size_t best = directories_.size();
  for (size_t i = 0; i < directories_.size(); ++i) {
    if (directories_[i].is_offline()) continue;
    if (best == directories_.size() || rank(i) < rank(best)) best = i;
  }
  return best;
}

// Returns the existing log, or null if a new one may be created.
Task<Result<Log*>> ShardLogs::existing_log(const LogManager::NewLog& requested) {
  const auto& [topic, partition, topic_id, options_wanted, existence] = requested;
  if (!is_topic_name(topic) || partition < PartitionIndex(0)) {
    co_return fail(ErrorCode::kInvalidTopicException, fmt::format("invalid topic name \"{}\"", topic));
  }
  if (is_closing()) co_return fail(ErrorCode::kKafkaStorageError, "the log directories are being closed");
  if (recovering_.contains(Less::View{topic, partition})) {
    co_return fail(ErrorCode::kUnavailable, fmt::format("{}-{} is still being recovered", topic, partition));
  }
  if (const auto found = logs_.find(Less::View{topic, partition}); found != logs_.end()) {
    Entry* const existing = &found->second;
    if (!topic_id.is_zero() && !existing->topic_id.is_zero() && existing->topic_id != topic_id) {
      co_return fail(ErrorCode::kInconsistentTopicId,
                     fmt::format("the existing log of {}-{} has topic id {}", topic, partition, existing->topic_id.text()));
    }
    if (!topic_id.is_zero() && existing->topic_id.is_zero()) {
      // The node crashed before it wrote partition.metadata, or the log predates topic ids.
      const Result<void> written = co_await write_partition_metadata(environment_.disk, existing->log->path(), topic_id);
      if (!written) co_return fail(ErrorCode::kKafkaStorageError, written.error().describe());
      existing->topic_id = topic_id;
    }
    co_return existing->log.get();
  }
  if (const auto unreadable = unreadable_.find(Less::View{topic, partition}); unreadable != unreadable_.end()) {
    const Uuid found_id = unreadable->second.topic_id;
    if (topic_id.is_zero() || found_id.is_zero() || found_id == topic_id) {
      co_return fail(ErrorCode::kKafkaStorageError, unreadable->second.error.describe());
    }
    environment_.log.warning(
        "the unreadable log of {}-{} belongs to another topic id; renaming its directory to -stray and keeping it", topic,
        partition);
    WEIR_CO_CHECK(co_await rename_for_removal(unreadable->second.dir, unreadable->first, DirectoryKind::kStray));
    unreadable_.erase(unreadable);
  }
  if (existence == LogManager::Existence::kMayExist && directories_.offline_count() > 0) {
    co_return fail(ErrorCode::kKafkaStorageError,
                   fmt::format("{}-{} may be stored in an offline log directory", topic, partition));
  }
  co_return nullptr;
}

// Reports a log that a checkpoint lists but that was deleted externally or lost by the disk. Returns whether it did.
bool ShardLogs::report_if_lost(const TopicPartition& partition) const {
  bool is_reported = false;
  for (const auto& dir : directories_.all()) {
    const Offset high_watermark = dir->missing_high_watermark(partition);
    if (high_watermark == Offset(0)) continue;
    environment_.log.error("log {}/{} is missing although its high watermark was {}; creating an empty log", dir->path(),
                           directory_name(partition.topic, partition.partition), high_watermark);
    dir->mark_records_lost();
    is_reported = true;
  }
  return is_reported;
}

// Reports, in one line, the expected logs that no checkpoint lists, as after a disk replacement.
void ShardLogs::report_missing(const std::vector<TopicPartition>& partitions) const {
  constexpr size_t kNamed = 5;
  if (partitions.empty()) return;
  std::string names;
  for (size_t i = 0; i < std::min(partitions.size(), kNamed); ++i) {
    names += (i == 0 ? "" : ", ") + directory_name(partitions[i].topic, partitions[i].partition);
  }
  environment_.log.warning(
      "{} partitions have no log in any directory and start empty: {}{}; a disk was replaced, or the node crashed while "
      "creating them",
      partitions.size(), names, partitions.size() > kNamed ? ", ..." : "");
}

// Removes the checkpoint entries of earlier logs with the same names, including entries that are being written now.
Task<Result<void>> ShardLogs::remove_checkpoint_entries(ManagedDirectory& dir, const std::vector<Creation*>& batch) {
  WEIR_CO_CHECK(co_await dir.wait_for_checkpoints());
  for (const std::string_view file : kCheckpointFiles) {
    const auto has_entry = [&](const Creation* creation) { return dir.checkpoint(file).contains(creation->key); };
    if (std::any_of(batch.begin(), batch.end(), has_entry)) WEIR_CO_CHECK(co_await dir.write_checkpoint(file));
  }
  co_return Result<void>();
}

// Creates the directory of one log with its partition.metadata. Outside a batch, each step is durable before the next. In a
// batch, make_directories() renames the file once its contents are durable, so that a crash cannot leave it incomplete.
Task<Result<void>> ShardLogs::make_directory(Creation& creation, bool in_batch) {
  runtime::Disk& disk = environment_.disk;
  const Result<void> made = co_await disk.create_directory(creation.path);
  if (!made && made.error().code() != ErrorCode::kAlreadyExists) co_return made;
  creation.found_directory = !made;
  if (creation.found_directory) {
    const Result<runtime::DirEntry> found = co_await disk.stat(creation.path);
    if (!found || !found->is_directory) {
      // Only this partition fails, because the disk works.
      const std::string cause = found ? "" : ": " + found.error().describe();
      creation.result =
          fail(ErrorCode::kKafkaStorageError, fmt::format("{} is not a directory or a link to one{}", creation.path, cause));
      co_return Result<void>();
    }
  }
  if (!in_batch) WEIR_CO_CHECK(co_await disk.sync_directory(directories_[creation.dir].path()));
  if (creation.topic_id.is_zero()) co_return Result<void>();
  if (!in_batch) co_return co_await write_partition_metadata(disk, creation.path, creation.topic_id);
  WEIR_CO_TRY(const auto file,
              co_await disk.open(creation.path + "/" + std::string(kPartitionMetadataFile) + ".tmp", runtime::OpenMode::kCreate));
  const Bytes content = to_bytes(format_partition_metadata(creation.topic_id));
  const ByteView part(content);
  WEIR_CO_CHECK(co_await file->truncate(0));
  co_return co_await file->write_at(0, {&part, 1});
}

Task<Result<void>> ShardLogs::make_directories(ManagedDirectory& dir, const std::vector<Creation*>& batch) {
  const bool sync_together = batch.size() > kSyncedOneByOneMax;
  WEIR_CO_CHECK(co_await remove_checkpoint_entries(dir, batch));
  for (size_t i = 0; i < batch.size(); ++i) {
    WEIR_CO_CHECK(co_await make_directory(*batch[i], sync_together));
    if (i % kPerTurn == kPerTurn - 1) co_await runtime::yield(environment_.executor);
  }
  if (!sync_together) co_return Result<void>();
  WEIR_CO_CHECK(co_await dir.sync_volume());
  for (size_t i = 0; i < batch.size(); ++i) {
    if (!batch[i]->result || batch[i]->topic_id.is_zero()) continue;
    const std::string name = batch[i]->path + "/" + std::string(kPartitionMetadataFile);
    WEIR_CO_CHECK(co_await environment_.disk.rename(name + ".tmp", name));
    if (i % kPerTurn == kPerTurn - 1) co_await runtime::yield(environment_.executor);
  }
  co_return co_await dir.sync_volume();
}

Task<void> ShardLogs::create_batch(size_t index, std::vector<Creation*> batch) {
  ManagedDirectory& dir = directories_[index];
  const Result<void> made = co_await make_directories(dir, batch);
  if (!made && !is_passing(made.error())) dir.health().take_offline(made.error());
  for (size_t i = 0; i < batch.size(); ++i) {
    Creation& creation = *batch[i];
    if (!made) {
      creation.result = fail(ErrorCode::kKafkaStorageError, made.error().describe());
      continue;
    }
    if (!creation.result) continue;
    Result<std::unique_ptr<Log>> log = fail(ErrorCode::kInternal);
    if (creation.found_directory)
      log = co_await Log::open(services(index), creation.path, creation.options, LogRecovery{});
    else
      log = Log::make(services(index), creation.path, creation.options);
    if (!log) {
      creation.result = fail(ErrorCode::kKafkaStorageError, log.error().describe());
      continue;
    }
    creation.result = log->get();
    add(creation.key, Entry{std::move(*log), creation.topic_id, index});
    if (i % kPerTurn == kPerTurn - 1) co_await runtime::yield(environment_.executor);
  }
}

Task<std::vector<Result<Log*>>> ShardLogs::create_logs(std::vector<LogManager::NewLog> requested) {
  const Result<void> locked = co_await structure_.acquire(environment_.executor);
  WEIR_ASSERT(locked.has_value());
  const runtime::HeldPermit lock(structure_);
  std::vector<Creation> creations(requested.size());
  std::vector<size_t> counts = count_logs();
  std::vector<std::vector<Creation*>> missing(directories_.size());
  std::vector<TopicPartition> unknown;     // expected on this node but not found
  std::map<TopicPartition, size_t> first;  // the first request for each new log, so that duplicates share it
  for (size_t i = 0; i < requested.size(); ++i) {
    Creation& creation = creations[i];
    creation.result = co_await existing_log(requested[i]);
    if (!creation.result || *creation.result != nullptr) continue;
    creation.key = {requested[i].topic, requested[i].partition};
    if (!first.emplace(creation.key, i).second) continue;
    if (requested[i].existence == LogManager::Existence::kMayExist && !report_if_lost(creation.key))
      unknown.push_back(creation.key);
    const size_t index = choose_dir(creation.key, counts);
    if (index == directories_.size()) {
      creation.result = fail(ErrorCode::kKafkaStorageError, "all log directories are offline");
      continue;
    }
    ++counts[index];
    preferred_.erase(creation.key);
    creation.path = directories_[index].path_of(creation.key);
    creation.dir = index;
    creation.topic_id = requested[i].topic_id;
    creation.options = requested[i].options;
    creation.options.keep_planted(options_.defaults);
    missing[index].push_back(&creation);
  }
  report_missing(unknown);
  for (size_t index = 0; index < missing.size(); ++index) {
    std::vector<Creation*>& pending = missing[index];
    for (size_t at = 0; at < pending.size(); at += kPerBatch) {
      const auto begin = pending.begin() + static_cast<ptrdiff_t>(at);
      const auto end = pending.begin() + static_cast<ptrdiff_t>(std::min(at + kPerBatch, pending.size()));
      std::vector<Creation*> batch(begin, end);
      co_await create_batch(index, std::move(batch));
    }
  }
  std::vector<Result<Log*>> results;
  results.reserve(creations.size());
  for (Creation& creation : creations) {
    const auto same = first.find(creation.key);
    results.push_back(same == first.end() ? creation.result : creations[same->second].result);
  }
  co_return results;
}

Task<Result<Log*>> ShardLogs::create_log(LogManager::NewLog requested) {
  std::vector<LogManager::NewLog> one;
  one.push_back(std::move(requested));
  const std::vector<Result<Log*>> made = co_await create_logs(std::move(one));
  co_return made.front();
}

}  // namespace weir::storage
