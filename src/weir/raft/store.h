// The metadata log's directory: the log itself, the file of votes, the snapshots.
//
// Owner    the quorum's driver, which keeps the order of what is written here.
// Format   docs/formats/metadata-log.md
// Holds    - after open() all that the log holds is synced
//          - a snapshot in the list is complete, synced, and the log goes on at or before its end
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/raft/core_events.h"
#include "weir/raft/snapshot.h"
#include "weir/storage/log.h"

namespace weir::raft {

// What a start finds.
struct RecoveredLog {
  ElectionState election;
  int16_t kraft_version = 0;  // of the whole log, committed or not
  LogOutline outline;         // from the newest snapshot on
  SnapshotId snapshot_id;
  std::optional<LoadedSnapshot> snapshot;  // the newest
};

class Store {
 public:
  Store(storage::LogServices services, const QuorumOptions& options);

  // Errors: kMalformedFile (a file that is not what it should be; the sentence names it), kDiskError.
  runtime::Task<Result<RecoveredLog>> open();

  storage::Log& log() { return *log_; }
  const storage::Log& log() const { return *log_; }
  bool is_open() const { return log_ != nullptr; }
  const std::string& dir() const { return dir_; }

  runtime::Task<Result<void>> save(ElectionState election, int16_t kraft_version);
  // Appends one whole batch as it is, offset and epoch included.
  Result<void> append(ByteView batch);
  // Errors: kInvalidRequest (`end` lies within a batch).
  runtime::Task<Result<void>> truncate(Offset end);
  // Empties the log, which goes on after `snapshot`: a complete one that is here.
  runtime::Task<Result<void>> begin_after(SnapshotId snapshot);

  runtime::Task<Result<void>> write_snapshot(SnapshotId id, SnapshotContent content);
  // Drops the oldest snapshots while log and snapshots are too big or too old, never the newest; then the log below the oldest
  // one that is left. `committed`: the high watermark.
  runtime::Task<Result<void>> apply_retention(Offset committed);
  // The oldest that ends at or after `from`, and the newest.
  std::optional<SnapshotsChanged> snapshots_from(Offset from) const;

  // A piece of a snapshot for another node. Errors: kSnapshotNotFound, kPositionOutOfRange, kDiskError.
  struct Chunk {
    SharedBytes bytes;
    uint64_t size_bytes = 0;  // of the whole snapshot
  };
  runtime::Task<Result<Chunk>> read_chunk(SnapshotId id, uint64_t position, size_t bytes_max);
  // A snapshot that comes in pieces: written aside, then given its name.
  runtime::Task<Result<std::unique_ptr<runtime::File>>> begin_received(SnapshotId id);
  runtime::Task<Result<LoadedSnapshot>> finish_received(SnapshotId id, std::unique_ptr<runtime::File> file);

 private:
  std::string path_of(SnapshotId id) const;
  bool has(SnapshotId id) const;
  runtime::Task<Result<void>> check_topic();
  runtime::Task<Result<bool>> follows_others(ElectionState election);
  runtime::Task<Result<void>> open_log();
  runtime::Task<Result<void>> read_outline(RecoveredLog& found, ControlState control);
  uint64_t total_bytes() const;

  storage::LogServices services_;
  runtime::Environment& environment_;
  const QuorumOptions& options_;
  const std::string dir_;
  std::unique_ptr<storage::Log> log_;
  std::vector<SnapshotFile> snapshots_;  // oldest first
};

}  // namespace weir::raft
