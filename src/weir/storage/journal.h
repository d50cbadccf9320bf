// The journal of a log directory. Small writes that an acknowledgment waits for are copied to it, so that one fsync makes those
// of all logs durable (docs/decisions/0060-journal.md).
//
// A checkpoint fsyncs the segments that have entries and then starts a new generation, which voids those entries. Meanwhile the
// journal accepts nothing, and the logs fsync their own files.
//
// Owner: ManagedDirectory.
//
// Shard: runs on the logs' shard.
//
// Invariants:
// - An entry repeats bytes that have already been written to the active segment of a log.
// - Those bytes do not change, and the log keeps its directory, until the entry's generation has ended.
// - The marker file exists only while a complete journal does, and before any entry is reported as durable.
// - Entries are reported to their users in the order in which they were added.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "weir/runtime/environment.h"
#include "weir/runtime/task_group.h"
#include "weir/storage/journal_file.h"
#include "weir/storage/journal_metrics.h"
#include "weir/storage/log_directory.h"

namespace weir::storage {

// The offsets of one write: from the written offset before it to the one after it.
struct OffsetRange {
  Offset from{0};
  Offset to{0};
};

class JournalUser {
 public:
  // Called once for each entry. If it is not durable, the user must fsync its own file.
  virtual void on_journal_result(OffsetRange offsets, bool is_durable) = 0;

 protected:
  ~JournalUser() = default;
};

class Journal final : private runtime::TurnHook, private runtime::Timer {
 public:
  // For a larger write, writing it twice costs more than an fsync of its own.
  static constexpr size_t kWriteBytesMax = 64 << 10;
  // Shorter than the time after which an idle segment is closed: the kernel can forget the write errors of a closed file.
  static constexpr Duration kCheckpointInterval = 20s;

  // `environment`, `directory` and `volume` must outlive the journal.
  Journal(runtime::Environment& environment, LogDirectory& directory, runtime::Volume& volume);

  // The size at which a checkpoint starts. While it is 0, nothing is accepted.
  void set_capacity(uint64_t bytes) { capacity_ = bytes; }
  // Queues an entry for the commit at the end of this turn. Returns false if the caller must fsync the write itself.
  bool add(JournalUser& user, OffsetRange offsets, const SegmentPosition& at, std::span<const ByteView> batches);
  // Drops the pending calls to a user that is about to be destroyed.
  void forget(const JournalUser& user);
  // Returns when the log has no entries, after a checkpoint if necessary. The caller must add none meanwhile.
  //
  // Errors: kKafkaStorageError (the directory is offline).
  runtime::Task<Result<void>> release(std::string log);
  // Ends the background work. With `is_obsolete`, which says that all logs have been fsynced, also removes the file.
  runtime::Task<Result<void>> close(bool is_obsolete);
  const JournalCounts& counts() const { return counts_; }
  // The largest number of logs that have had entries at the same time.
  size_t logs_max() const { return logs_max_; }

 private:
  struct Commit {
    Bytes bytes;
    std::vector<std::pair<JournalUser*, OffsetRange>> users;
  };

  std::string path(std::string_view name = kJournalFile) const;
  void on_turn_end() override;
  void on_fire() override { start_checkpoint(); }
  void start_checkpoint();
  static runtime::Task<void> run(Journal* self);
  runtime::Task<Result<void>> write_commit();
  runtime::Task<Result<void>> create_file(uint64_t size);
  runtime::Task<Result<void>> grow_file(uint64_t size);
  void report(Commit& commit, bool is_durable);
  runtime::Task<Result<void>> checkpoint();
  runtime::Task<Result<void>> void_entries();
  runtime::Task<Result<void>> remove_file();

  runtime::Environment& environment_;
  LogDirectory& directory_;
  runtime::Volume& volume_;
  std::unique_ptr<runtime::File> file_;  // created by the first commit
  uint64_t capacity_ = 0;
  uint64_t generation_;
  uint64_t end_ = kJournalHeaderBytes;                   // of the entries of this generation, without those of next_
  uint64_t file_bytes_ = 0;                              // 0 until the header and the name of the file are durable
  std::map<std::string, Offset, std::less<>> segments_;  // the newest segment with entries, by log
  size_t logs_max_ = 0;
  Commit next_;
  Commit writing_;
  JournalCounts counts_;
  MonoTime paused_until_;  // after a write that failed for lack of space or file descriptors
  bool is_running_ = false;
  bool is_checkpointing_ = false;
  bool is_closing_ = false;
  runtime::WaitQueue checkpoint_waiters_;
  runtime::TaskGroup tasks_;  // last, because its coroutine frames use the members above
};

}  // namespace weir::storage
