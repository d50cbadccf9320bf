// The logs of one shard and the caches that they share. See log_manager.h for the contracts of the operations.
// - shard_logs.cc: lookup, checkpoint entries, deletion and closing.
// - shard_logs_create.cc: creation, in batches.
// - shard_logs_move.cc: moves between log directories.
//
// Owner: LogManager.
//
// Shard: runs on the shard that owns the logs.
//
// Invariants:
// - A partition has at most one open log, and at most one copy (future replica) in another directory.
// - Creations, deletions and the steps of a move run one at a time, under structure_lock().
// - A Log is destroyed only by remove_log() or clear().
// - A checkpoint entry is preserved while its log is on disk but not open.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/runtime/semaphore.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task_group.h"
#include "weir/storage/file_cache.h"
#include "weir/storage/log_directories.h"
#include "weir/storage/log_manager.h"
#include "weir/storage/tail_cache.h"

namespace weir::storage {

class ShardLogs final : public CheckpointSource {
 public:
  struct Entry {
    std::unique_ptr<Log> log;
    Uuid topic_id;
    size_t dir = 0;
  };
  // A log that could not be loaded.
  struct Unreadable {
    Error error;
    Uuid topic_id;  // zero if partition.metadata is unreadable too
    size_t dir = 0;
  };

  // `stop` is requested when the LogManager starts to close. `tasks` must be destroyed before this object.
  ShardLogs(runtime::Environment& environment, const LogManagerOptions& options, LogDirectories& directories,
            const runtime::StopSource& stop, runtime::TaskGroup& tasks);

  LogServices services(size_t directory);
  // Returns null if the partition has no open log.
  const Entry* find(std::string_view topic, PartitionIndex partition) const {
    const auto found = logs_.find(Less::View{topic, partition});
    return found == logs_.end() ? nullptr : &found->second;
  }
  size_t size() const { return logs_.size(); }
  std::vector<FoundLog> list() const;
  bool is_recovering(std::string_view topic, PartitionIndex partition) const {
    return recovering_.contains(Less::View{topic, partition});
  }

  // Called by LogLoader while it loads the logs.
  void add(const TopicPartition& partition, Entry entry);
  void add_unreadable(const TopicPartition& partition, Unreadable log) { unreadable_.emplace(partition, std::move(log)); }
  void add_interrupted_copy(const TopicPartition& partition, size_t directory, std::string path);
  void begin_recovery(const TopicPartition& partition, size_t directory);
  // Returns how to remove the log if its removal was requested during the recovery.
  std::optional<DirectoryKind> end_recovery(const TopicPartition& partition);
  // Records that every log on disk is now open, unreadable or recovering.
  void mark_loaded() { loaded_ = true; }

  Task<std::vector<Result<Log*>>> create_logs(std::vector<LogManager::NewLog> requested);
  Task<Result<Log*>> create_log(LogManager::NewLog requested);
  void prefer_directory(TopicPartition partition, size_t directory);
  // `kind` is kDelete or kStray.
  Task<Result<void>> remove_log(std::string topic, PartitionIndex partition, DirectoryKind kind);
  // Deletes a -delete directory in the background.
  void delete_later(std::string path, Duration delay);

  std::vector<LogManager::MoveLeft> interrupted_moves() const;
  bool has_copy(const TopicPartition& partition) const { return copies_.contains(partition); }
  const Log* copy_of(const TopicPartition& partition, size_t directory) const;
  Task<Result<Log*>> begin_move(TopicPartition partition, size_t directory);
  Task<Result<void>> finish_move(TopicPartition partition);
  Task<void> drop_move(TopicPartition partition);

  Task<void> expire_producers();
  void close_idle_files() { files_.close_idle(); }

  runtime::Semaphore& structure_lock() { return structure_; }
  // Closes all logs and copies. Returns, by directory, whether one of them failed to close. The caller holds structure_lock()
  // from here until clear().
  Task<std::vector<bool>> close_all();
  // Whether a log in the directory still needs recovery, which rules out a clean shutdown marker.
  bool needs_recovery(size_t directory) const;
  void clear();

  Task<Checkpoint> collect_checkpoint(size_t directory, std::string_view file) override;
  bool must_preserve(size_t directory, const TopicPartition& partition) const override;

 private:
  // Allows lookups without constructing a string.
  struct Less {
    using is_transparent = void;
    using View = std::pair<std::string_view, PartitionIndex>;
    static View view(const TopicPartition& key) { return {key.topic, key.partition}; }
    static View view(const View& key) { return key; }
    template <typename A, typename B>
    bool operator()(const A& a, const B& b) const {
      return view(a) < view(b);
    }
  };
  // A log that is recovered in the background while others are served.
  struct Recovering {
    size_t dir = 0;
    std::optional<DirectoryKind> removal;  // deferred until the recovery ends
  };
  // The destination of a move. `entry.log` is null if the previous run left the copy and it has not been opened yet.
  struct Copy {
    Entry entry;
    std::string path;
  };
  struct Creation {
    TopicPartition key;
    Uuid topic_id;
    LogOptions options;
    std::string path;
    size_t dir = 0;
    bool found_directory = false;  // the directory existed, so its files must be loaded
    Result<Log*> result = nullptr;
  };

  bool is_closing() const { return stop_.stop_requested(); }
  Task<Result<std::string>> rename_for_removal(size_t directory, const TopicPartition& partition, DirectoryKind kind);
  static Task<void> delete_after_delay(ShardLogs* self, std::string path, Duration delay);
  static Task<void> close_worker(ShardLogs* self, std::vector<Entry*>* remaining, std::vector<bool>* failed);

  std::vector<size_t> count_logs() const;
  size_t choose_dir(const TopicPartition& partition, const std::vector<size_t>& counts) const;
  Task<Result<Log*>> existing_log(const LogManager::NewLog& requested);
  bool report_if_lost(const TopicPartition& partition) const;
  void report_missing(const std::vector<TopicPartition>& partitions) const;
  static Task<Result<void>> remove_checkpoint_entries(ManagedDirectory& dir, const std::vector<Creation*>& batch);
  Task<Result<void>> make_directory(Creation& creation, bool in_batch);
  Task<Result<void>> make_directories(ManagedDirectory& dir, const std::vector<Creation*>& batch);
  Task<void> create_batch(size_t index, std::vector<Creation*> batch);

  Task<Result<void>> check_move(const TopicPartition& partition, size_t directory);
  Task<bool> has_resumable_copy(const TopicPartition& partition, const Entry& log, size_t directory);
  Task<Result<void>> make_copy(const TopicPartition& partition, const Entry& log, size_t directory);
  Task<Result<void>> open_copy(const TopicPartition& partition, const Entry& log, Copy& copy);
  Task<Result<void>> promote_copy(const TopicPartition& partition, const Entry& log, const Entry& moved);
  Task<void> remove_copy(const TopicPartition& partition);

  runtime::Environment& environment_;
  const LogManagerOptions& options_;
  LogDirectories& directories_;
  const runtime::StopSource& stop_;
  runtime::TaskGroup& tasks_;
  FileCache files_;
  TailCache tail_cache_;
  std::map<TopicPartition, Entry, Less> logs_;
  uint64_t generation_ = 0;  // incremented when a log is added, removed or moved
  std::map<TopicPartition, Unreadable, Less> unreadable_;
  std::map<TopicPartition, Recovering, Less> recovering_;
  std::map<TopicPartition, Copy, Less> copies_;
  std::map<TopicPartition, size_t, Less> preferred_;  // directories for logs that do not exist yet
  bool loaded_ = false;
  runtime::Semaphore structure_{1};
};

}  // namespace weir::storage
