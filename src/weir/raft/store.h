// The metadata log directory: the log, the quorum-state file and the snapshots.
//
// Owner: Replica, which orders the writes.
//
// Format: docs/formats/metadata-log.md.
//
// Invariants:
// - After open(), the whole log is synced.
// - Every listed snapshot is complete and synced, and the log starts at or before the snapshot's end offset.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/raft/core_events.h"
#include "weir/raft/snapshot.h"
#include "weir/storage/log.h"

namespace weir::raft {

// The state found at startup.
struct RecoveredLog {
  ElectionState election;
  int16_t kraft_version = 0;  // the latest version in the log, committed or not
  LogOutline outline;         // starts at the newest snapshot
  SnapshotId snapshot_id;
  std::optional<LoadedSnapshot> snapshot;  // the newest snapshot
};

class Store {
 public:
  Store(storage::LogServices services, const QuorumOptions& options);

  // Opens the directory and recovers its state. Errors: kMalformedFile (the message names the file), kDiskError.
  runtime::Task<Result<RecoveredLog>> open();

  storage::Log& log() { return *log_; }
  const storage::Log& log() const { return *log_; }
  bool is_open() const { return log_ != nullptr; }
  const std::string& dir() const { return dir_; }

  runtime::Task<Result<void>> save(ElectionState election, int16_t kraft_version);
  // Appends one whole batch unchanged, including its offset and epoch.
  Result<void> append(ByteView batch);
  // Truncates the log so that it ends at `end`. Errors: kInvalidRequest if `end` is inside a batch.
  runtime::Task<Result<void>> truncate(Offset end);
  // Empties the log and restarts it after `snapshot`, which must be complete and in this directory.
  runtime::Task<Result<void>> reset_to_snapshot(SnapshotId snapshot);

  runtime::Task<Result<void>> write_snapshot(SnapshotId id, SnapshotContent content);
  // Deletes the oldest snapshots, never the newest, while the size or age limit is exceeded, and then the log below the oldest
  // remaining one. `committed` is the high watermark.
  runtime::Task<Result<void>> apply_retention(Offset committed);
  // Returns the oldest snapshot that ends at or after `from`, and the newest snapshot.
  std::optional<SnapshotsChanged> snapshots_from(Offset from) const;

  // A chunk of a snapshot for another node.
  struct Chunk {
    SharedBytes bytes;
    uint64_t size_bytes = 0;  // total size of the snapshot
  };
  // Reads up to `bytes_max` bytes of a snapshot. Errors: kSnapshotNotFound, kPositionOutOfRange, kDiskError.
  runtime::Task<Result<Chunk>> read_chunk(SnapshotId id, uint64_t position, size_t bytes_max);
  // A fetched snapshot is written to a temporary file, then validated and renamed.
  runtime::Task<Result<std::unique_ptr<runtime::File>>> begin_snapshot_download(SnapshotId id);
  runtime::Task<Result<LoadedSnapshot>> finish_snapshot_download(SnapshotId id, std::unique_ptr<runtime::File> file);
  bool has_snapshot(SnapshotId id) const;

 private:
  std::string path_of(SnapshotId id) const;
  runtime::Task<Result<void>> check_topic_id();
  // Whether this node must join an existing quorum rather than form a new one.
  runtime::Task<Result<bool>> starts_as_follower(ElectionState election);
  runtime::Task<Result<void>> open_log();
  runtime::Task<Result<void>> read_outline(RecoveredLog& recovered, ControlState control);
  uint64_t total_bytes() const;

  storage::LogServices services_;
  runtime::Environment& environment_;
  const QuorumOptions& options_;
  const std::string dir_;
  std::unique_ptr<storage::Log> log_;
  std::vector<SnapshotFile> snapshots_;  // oldest first
};

}  // namespace weir::raft
