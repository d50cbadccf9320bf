// A log as compaction sees it: its sealed segments, and the exchange of some of them for one that a pass has written.
//
// Owner    whoever has the log; a value that must not outlive it.
// Shard    the log's.
// Format   docs/formats/segment.md, "Suffixes".
// Holds    - the files of one segment stand for all it was made of at every moment, whatever a power cut leaves
//          - readers go on: those that were at an old segment look again in the new one, and ranges that were lent keep the old
//          file
//          - a pass is one of the log's own tasks: whoever closes, moves or deletes the log ends it first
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

// Something that takes a while and needs the log to be there. The one who begins it waits for `over`, not for the log.
class LogTask {
 public:
  virtual ~LogTask() = default;
  virtual Task<void> run(CleanableLog log) = 0;
  runtime::Event finished;  // also when the log went meanwhile
};

class CleanableLog {
 public:
  explicit CleanableLog(Log& log) : core_(log.core_.get()) {}

  // False when the log is closed or has failed.
  bool begin(std::shared_ptr<LogTask> task);
  runtime::StopToken stop() const;
  const LogServices& services() const;
  const std::string& path() const;
  const LogOptions& options() const;

  // Where the last pass ended; the log start where none ever did, or what it left behind is gone.
  Offset dirty() const;
  static Offset cleaned_end(const Log& log);  // as the checkpoint has it; kNoOffset: not there
  void note_cleaned(Offset end);
  // Every record below is decided, replicated and durable: what it replaces may go.
  Offset stable_end() const;

  // Those that take no more records, oldest first; and where the last of them ends.
  std::vector<std::shared_ptr<Segment>> sealed() const;
  Offset sealed_end() const;
  ProducerLastBatches producers() const;
  Task<Result<std::vector<AbortedTransaction>>> aborted(Offset below) const;

  // Changes with each truncation and exchange; what was read before one may not be true.
  uint64_t generation() const;
  // A segment that is to replace others, from `base` on: its files are called .cleaned, and there is none of them.
  Task<Result<std::shared_ptr<Segment>>> begin_segment(Offset base);
  // Removes the files of one that came to nothing; not after exchange(), which does it where it must.
  Task<void> discard(Offset base);
  // Puts `cleaned`, whose files are whole and synced, in the place of `old`, a run of sealed() as it was at `cuts`; returns the
  // new cuts(). Errors: kCancelled (the log is another one since: truncated, or some of them are gone), kKafkaStorageError,
  // kNoSpace, kUnavailable.
  Task<Result<uint64_t>> replace_segments(std::vector<std::shared_ptr<Segment>> old, std::shared_ptr<Segment> cleaned,
                                          uint64_t generation);

 private:
  static Task<void> run(Log::Core* core, std::shared_ptr<LogTask> task);
  explicit CleanableLog(Log::Core* core) : core_(core) {}
  LogFiles& files() const;
  Task<Result<void>> commit(Segment& cleaned);
  Task<Result<void>> drop_unfinished(const Segment& but);
  Task<Result<void>> rename_into_place(const std::vector<std::shared_ptr<Segment>>& old, Segment& cleaned);
  Task<Result<void>> finish_swap(const std::vector<std::shared_ptr<Segment>>& old, Segment& cleaned);

  Log::Core* core_;
};

}  // namespace weir::storage
