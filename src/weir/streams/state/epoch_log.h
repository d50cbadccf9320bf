// Stores the epoch log of a job in a directory, with one file for each cycle of images.
//
// Format: docs/formats/epoch-log.md.
//
// Invariants:
// - Once a complete file is durable, the files before it are deleted.
// - A lock file ensures a single writer.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "weir/streams/state/epoch_store.h"
#include "weir/streams/state/recover.h"

namespace weir::streams {

class EpochLog final : public EpochStore {
 public:
  EpochLog(runtime::Environment& env, std::string dir, size_t image_bytes_min = kImageBytesMin)
      : EpochStore(image_bytes_min), env_(env), dir_(std::move(dir)) {}

  // Locks the directory and recovers `tables`, which must be in the order of `catalog`.
  runtime::Task<Result<Recovered>> open(LogCatalog catalog, std::vector<Table*> tables, RecoverySpill spill = {});
  // Like open(), for tables that already have the rows of the last stored epoch, which `known` describes.
  runtime::Task<Result<Recovered>> reopen(LogCatalog catalog, std::vector<Table*> tables, Recovered known);
  // Instead of opening the empty directory: writes a complete log, durably. Errors: also kDeadlineExceeded.
  runtime::Task<Result<void>> initialize(CheckpointEncoder checkpoint, MonoTime deadline = kFarFuture);

  runtime::Task<Result<void>> write() override;
  runtime::Task<Result<void>> sync(Deadline deadline = {}, runtime::StopToken stop = {}) override;
  uint64_t written_bytes() const { return written_bytes_; }

 private:
  struct LogFile {
    uint64_t number;
    std::unique_ptr<runtime::File> file;
    bool is_clean = false;  // nothing was written since the last sync
  };
  runtime::Task<Result<Recovered>> resume(LogCatalog catalog, std::vector<Table*> tables, Recovered recovered);
  runtime::Task<Result<void>> begin_file();
  runtime::Task<Result<void>> open_last();

  runtime::Environment& env_;
  std::string dir_;
  std::unique_ptr<runtime::FileLock> lock_;
  std::deque<std::shared_ptr<LogFile>> files_;  // the last file is the active one
  uint64_t size_bytes_ = 0;                     // the size of the active file
  uint64_t written_bytes_ = 0;
};

}  // namespace weir::streams
