// The write-ahead log of a job's state: one record per epoch, with incremental checkpoints.
//
// Owner: the job. One task calls prepare() and write(); another may call sync() concurrently.
//
// Shard: runs on the job's shard.
//
// Format: docs/formats/epoch-log.md.
//
// Invariants:
// - A record has the changes of every table together with the source positions that they correspond to.
// - The key ranges are checkpointed in turn: the image (snapshot) of a range is written once as many bytes of the log as a range
//   has are obsolete. Rows that are only inserted are therefore written once, and other changes about twice.
// - A new file begins when every range has an image. Once a complete file is durable, the files before it are deleted.
// - A lock file ensures a single writer.
//
// Errors: after kNoSpace or kUnavailable from write(), or kUnavailable from sync(), nothing has changed and the call may be
// retried. All other errors are fatal. If prepare() cannot read a spilled row, write() reports that.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "weir/streams/state/recover.h"
#include "weir/streams/state/slab_buffer.h"

namespace weir::streams {

class EpochLog {
 public:
  // Each image is accounted as at least this size, so that a job with little state does not start a new file every few seconds.
  static constexpr size_t kImageBytesMin = size_t{16} << 10;

  EpochLog(runtime::Environment& env, std::string dir, size_t image_bytes_min = kImageBytesMin)
      : env_(env), dir_(std::move(dir)), image_bytes_min_(image_bytes_min) {}

  // Locks the directory and recovers `tables`, which must be in the order of `catalog`.
  runtime::Task<Result<Recovered>> open(LogCatalog catalog, std::vector<Table*> tables, RecoverySpill spill = {});

  // Encodes the record of an epoch from the changes of the tables. `head` has all positions and all stopped dataflows.
  void prepare(EpochHeader head);
  // Writes the prepared record.
  runtime::Task<Result<void>> write();
  // The table of which prepare() could not read a spilled row, or null.
  const Table* unreadable_table() const { return preparation_ ? nullptr : scanned_table_; }

  // Makes everything that was written before the call durable.
  runtime::Task<Result<void>> sync();
  uint64_t written_epoch() const { return written_epoch_; }
  uint64_t durable_epoch() const { return durable_epoch_; }
  uint64_t written_bytes() const { return written_bytes_; }
  // The memory of the prepared record; 0 once it is written.
  size_t buffered_bytes() const { return prepared_catalog_.capacity() + prepared_.capacity(); }

 private:
  struct LogFile {
    uint64_t number;
    std::unique_ptr<runtime::File> file;
    bool is_clean = false;  // nothing was written since the last sync
  };
  uint64_t state_bytes() const;
  void add_images(EpochWriter& record);
  runtime::Task<Result<void>> begin_file();
  runtime::Task<Result<void>> open_last();

  runtime::Environment& env_;
  std::string dir_;
  size_t image_bytes_min_;
  std::unique_ptr<runtime::FileLock> lock_;
  LogCatalog catalog_;
  std::vector<Table*> tables_;

  std::deque<std::shared_ptr<LogFile>> files_;  // the last file is the active one
  uint64_t size_bytes_ = 0;                     // the size of the active file
  bool begins_file_ = false;                    // the prepared record starts a new file

  bool needs_catalog_ = true;              // the next record is preceded by the catalog and has every position
  std::vector<StoredPosition> positions_;  // the last stored positions
  size_t stopped_ = 0;                     // the number of stopped dataflows, as stored
  size_t next_range_ = 0;
  int64_t credit_bytes_ = 0;         // the bytes that may be spent on images
  uint64_t logged_state_bytes_ = 0;  // state_bytes() as of the last record

  Bytes prepared_catalog_;  // precedes the record; may be empty
  SlabBuffer prepared_;
  Result<void> preparation_;
  const Table* scanned_table_ = nullptr;  // the last one that an image has read
  uint64_t prepared_epoch_ = 0;
  uint64_t written_epoch_ = 0;
  uint64_t durable_epoch_ = 0;
  uint64_t written_bytes_ = 0;
};

}  // namespace weir::streams
