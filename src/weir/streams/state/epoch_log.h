// The state of a job on disk: one record an epoch, and a log that checkpoints itself.
//
// Owner    the job. Shard    the job's. prepare and write by one caller, sync by another beside it.
// Format   docs/formats/epoch-log.md
// Holds    - a record has the changes of every table and the positions that belong to them
//          - each range of keys is imaged in turn, once the log has grown by as much as the range holds: what is written is at
//          most
//            twice what changes, whatever the size of the state
//          - when every range has had its turn a new file begins; once the file before it is on disk, those before that go
//          - a lock makes this the only writer
// Errors   kNoSpace and kUnavailable of write, kUnavailable of sync: nothing was done, it may be called again. Any other is
// final.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "weir/streams/state/recover.h"

namespace weir::streams {

class EpochLog {
 public:
  // An image counts for at least that much: small states need no new file every few seconds.
  static constexpr size_t kImageBytesMin = size_t{16} << 10;

  EpochLog(runtime::Environment& env, std::string dir, size_t image_bytes_min = kImageBytesMin)
      : env_(env), dir_(std::move(dir)), image_bytes_min_(image_bytes_min) {}

  // Takes the directory and fills `tables`, which are those of `catalogue` in its order.
  runtime::Task<Result<Recovered>> open(LogCatalog catalog, std::vector<Table*> tables);

  // Makes the record of an epoch from what changed in the tables. `head` has all positions and every part that has stopped.
  void prepare(EpochHead head);
  // Writes what was prepared.
  runtime::Task<Result<void>> write();

  // Brings everything written before the call to the disk.
  runtime::Task<Result<void>> sync();
  uint64_t written_epoch() const { return written_epoch_; }
  uint64_t durable_epoch() const { return durable_epoch_; }
  uint64_t written_bytes() const { return written_bytes_; }

 private:
  struct LogFile {
    uint64_t number;
    std::unique_ptr<runtime::File> file;
    bool is_clean = false;  // nothing was written since the last sync
  };
  void add_images(EpochWriter& record);
  runtime::Task<Result<void>> begin_file();
  runtime::Task<Result<void>> open_last();

  runtime::Environment& env_;
  std::string dir_;
  size_t image_bytes_min_;
  std::unique_ptr<runtime::FileLock> lock_;
  LogCatalog catalog_;
  std::vector<Table*> tables_;

  std::deque<std::shared_ptr<LogFile>> files_;  // the last one is written to
  uint64_t size_bytes_ = 0;                     // of the last one
  bool begins_file_ = false;                    // the prepared record is the first of a new one

  bool needs_catalog_ = true;              // the next record begins with the catalogue and has every position
  std::vector<StoredPosition> positions_;  // as stored
  size_t stopped_ = 0;                     // parts, as stored
  size_t next_range_ = 0;
  int64_t credit_bytes_ = 0;  // what images may cost

  Bytes prepared_;
  uint64_t prepared_epoch_ = 0;
  uint64_t written_epoch_ = 0;
  uint64_t durable_epoch_ = 0;
  uint64_t written_bytes_ = 0;
};

}  // namespace weir::streams
