// The batches that are to replace a partition's log, in a file without a name, which a crash therefore removes.
//
// Owner: the PartitionCopy of each leader epoch, and a call in progress. Calls must not overlap.
#pragma once

#include <deque>

#include "weir/record/batch.h"
#include "weir/runtime/disk.h"

namespace weir::mirror {

class StagedLog {
 public:
  StagedLog(runtime::Disk& disk, std::string directory, Offset start)
      : disk_(disk), directory_(std::move(directory)), start_(start), end_(start) {}

  // `batches` are adjacent in memory. The very first may begin before start(), and lowers it.
  // Errors: kNoSpace, before the disk is full; kOffsetOutOfRange if they overlap earlier ones; those of Disk.
  runtime::Task<Result<void>> append(std::span<const record::BatchView> batches);
  // The batches of the oldest append() that remains.
  runtime::Task<Result<SharedBytes>> read_front();
  void pop_front();

  bool is_empty() const { return chunks_.empty(); }
  Offset start() const { return start_; }
  Offset end() const { return end_; }

 private:
  struct Chunk {
    uint64_t position;
    size_t bytes;
    Offset end;
  };

  runtime::Disk& disk_;
  const std::string directory_;
  std::unique_ptr<runtime::File> file_;
  std::deque<Chunk> chunks_;
  uint64_t size_ = 0;
  Offset start_;
  Offset end_;
};

}  // namespace weir::mirror
