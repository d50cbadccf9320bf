// One entry of log.dirs: its lock, identity, checkpoint files, journal, clean shutdown marker and free space. The logs in it see
// only its LogDirectory.
//
// Owner: LogDirectories.
//
// Shard: runs on the LogManager's shard.
//
// Format: docs/formats/log-directory.md.
//
// Invariants:
// - No file in the directory is changed before lock() has succeeded.
// - One checkpoint file is written at a time.
// - checkpoint() returns the content that was last read from or written to the file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "weir/runtime/environment.h"
#include "weir/runtime/semaphore.h"
#include "weir/storage/checkpoint_file.h"
#include "weir/storage/clean_shutdown.h"
#include "weir/storage/journal.h"
#include "weir/storage/log_directory.h"
#include "weir/storage/log_manager.h"
#include "weir/storage/meta_properties.h"
#include "weir/storage/spare_file.h"

namespace weir::storage {

// Supplies the entries of the checkpoint files. `directory` is an index into log.dirs, `file` one of kCheckpointFiles.
class CheckpointSource {
 public:
  // Returns the entries of the open logs in the directory.
  virtual Task<Checkpoint> collect_checkpoint(size_t directory, std::string_view file) = 0;
  // Whether an existing entry must be preserved because its log is on disk but not open.
  virtual bool must_preserve(size_t directory, const TopicPartition& partition) const = 0;

 protected:
  ~CheckpointSource() = default;
};

class ManagedDirectory final : private RecoveryPointWriter {
 public:
  // `options` and `source` must outlive all calls.
  ManagedDirectory(runtime::Environment& environment, const LogManagerOptions& options, size_t index, CheckpointSource& source);

  const std::string& path() const { return health_.path(); }
  bool is_offline() const { return health_.is_offline(); }
  bool is_cordoned() const { return is_cordoned_; }
  void set_cordoned(bool is_cordoned) { is_cordoned_ = is_cordoned; }
  LogDirectory& health() { return health_; }
  // Whether the previous run shut down cleanly.
  bool was_clean() const { return previous_shutdown_.found; }
  DirectoryInfo info() const;
  // The path of the partition's log in this directory.
  std::string path_of(const TopicPartition& partition) const;

  // Creates the directory if necessary and locks it. Errors: kLocked; propagates disk errors.
  Task<Result<void>> lock();
  void set_properties(const MetaProperties& properties) { properties_ = properties; }
  const MetaProperties& properties() const { return properties_; }
  // Writes meta.properties if it is missing, reads the checkpoints, reads and deletes the clean shutdown marker, and replays the
  // journal.
  Task<Result<void>> open();
  // See Journal::close().
  Task<Result<void>> close_journal(bool is_obsolete);
  Task<Result<void>> mark_clean(BrokerEpoch broker_epoch);
  void unlock();

  const Checkpoint& checkpoint(std::string_view file) { return checkpoints_[file]; }
  // Skips the write if the content is unchanged. An error that is not transient takes the directory offline.
  Task<Result<void>> write_checkpoint(std::string_view file);
  Task<Result<void>> write_checkpoints();
  Task<Result<void>> write_recovery_points() override;
  // Waits for the checkpoint writes that are in progress or queued.
  Task<Result<void>> wait_for_checkpoints();

  // The checkpointed high watermark of a log that loading did not find here; 0 if there is none.
  Offset missing_high_watermark(const TopicPartition& partition) const;
  void mark_found(const TopicPartition& partition) { missing_.erase(partition); }
  void mark_records_lost(Uuid topic = {}) { lost_topics_.push_back(topic); }

  // Fsyncs the whole file system.
  Task<Result<void>> sync_volume() { return volume_->sync(); }
  // Renames the log directory `from` to its -delete or -stray name, durably. Returns the new path.
  Task<Result<std::string>> rename_for_removal(std::string from, const TopicPartition& partition, DirectoryKind kind);
  // Measures free space, and starts or stops rejecting client writes. Returns the usable bytes, or 0 if they are unknown.
  Task<int64_t> measure_space();
  Task<void> resize_spare_file(int64_t usable_bytes, size_t log_count);

 private:
  runtime::Environment& environment_;
  const LogManagerOptions& options_;
  size_t index_;
  CheckpointSource& source_;
  LogDirectory health_;
  MetaProperties properties_;
  std::unique_ptr<runtime::FileLock> lock_;
  std::unique_ptr<runtime::Volume> volume_;  // opened before the first write
  std::unique_ptr<Journal> journal_;
  SpareFile spare_;
  CleanShutdown previous_shutdown_;
  std::vector<Uuid> lost_topics_;
  bool is_cordoned_ = false;
  std::map<std::string_view, Checkpoint> checkpoints_;  // by file name
  Checkpoint missing_;
  runtime::Semaphore checkpointing_{1};
};

}  // namespace weir::storage
