// The compaction interface of a log: lists its sealed segments and replaces a run of them with a cleaned segment.
//
// Owner: the caller. The object is a handle that must not outlive the log.
//
// Shard: runs on the log's shard.
//
// Format: docs/formats/segment.md, "Suffixes".
//
// Invariants:
// - After a crash at any point, either the old segments or the cleaned segment are complete.
// - Reads continue. A read of a replaced segment is repeated on the new one, and file ranges in use keep the old file open.
// - A pass runs as a task of the log, so closing, moving or deleting the log ends it first.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "weir/runtime/event.h"
#include "weir/runtime/stop.h"
#include "weir/storage/clean/key_scan.h"
#include "weir/storage/log.h"
#include "weir/storage/log_files.h"
#include "weir/storage/segment.h"

namespace weir::storage {

// A long-running task that needs the log to stay alive. The caller waits for `finished` instead of holding on to the log.
class LogTask {
 public:
  virtual ~LogTask() = default;
  virtual Task<void> run(CleanableLog log) = 0;
  runtime::Event finished;  // also set if the log was closed meanwhile
};

class CleanableLog {
 public:
  explicit CleanableLog(Log& log) : core_(log.core_.get()) {}

  // Starts `task`. Returns false if the log is closed or has failed.
  bool begin(std::shared_ptr<LogTask> task);
  runtime::StopToken stop() const;
  const LogServices& services() const;
  const std::string& path() const;
  const LogOptions& options() const;

  // The first dirty offset: where the last pass ended, or the log start offset if that is higher.
  Offset dirty() const;
  static Offset cleaned_end(const Log& log);  // the checkpoint value; kNoOffset if there is none
  void set_cleaned_end(Offset end);
  // Records below this offset are replicated, durable and not in an open transaction, so the records that they supersede can be
  // removed.
  Offset stable_end() const;

  // The sealed segments, oldest first, and the offset where the last one ends.
  std::vector<std::shared_ptr<Segment>> sealed() const;
  Offset sealed_end() const;
  ProducerLastBatches producers() const;
  Task<Result<std::vector<AbortedTransaction>>> aborted(Offset below) const;

  // Changes with each truncation and segment replacement, which invalidates earlier reads.
  uint64_t generation() const;
  // Creates an empty .cleaned segment at `base`, after deleting any leftover files.
  Task<Result<std::shared_ptr<Segment>>> begin_segment(Offset base);
  // Deletes the files of an abandoned .cleaned segment. Do not call it after replace_segments(), which cleans up itself.
  Task<void> discard(Offset base);
  // Replaces `old`, a run of sealed() at `generation`, with `cleaned`, whose files are complete and fsynced. Returns the new
  // generation().
  //
  // Errors: kCancelled (the log was truncated, or one of the segments was deleted), kKafkaStorageError, kNoSpace, kUnavailable.
  Task<Result<uint64_t>> replace_segments(std::vector<std::shared_ptr<Segment>> old, std::shared_ptr<Segment> cleaned,
                                          uint64_t generation);

 private:
  static Task<void> run(Log::Core* core, std::shared_ptr<LogTask> task);
  explicit CleanableLog(Log::Core* core) : core_(core) {}
  LogFiles& files() const;
  Task<Result<void>> commit(Segment& cleaned);
  Task<Result<void>> delete_unfinished_segments(const Segment& except);
  Task<Result<void>> rename_into_place(const std::vector<std::shared_ptr<Segment>>& old, Segment& cleaned);
  Task<Result<void>> finish_swap(const std::vector<std::shared_ptr<Segment>>& old, Segment& cleaned);

  Log::Core* core_;
};

}  // namespace weir::storage
