// One segment of a log: a .log file of batches, and its indexes. Reads go through reader().
// - segment.cc: appends, rolling, truncation and file management.
// - segment_load.cc: checks of a segment found on disk.
// - segment_index.cc: the largest timestamp, and rebuilding the indexes.
//
// Owner: SegmentList. Reads in progress keep a removed segment alive.
//
// Shard: runs on the log's shard.
//
// Format: docs/formats/segment.md.
//
// Invariants:
// - synced bytes <= written_bytes() <= size_bytes(). Readers see only [0, written_bytes()).
// - Batches are in offset order, and all offsets are in [base_offset(), base_offset() + 2^31).
// - A sealed segment accepts no appends until a truncation reopens it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/storage/file_cache.h"
#include "weir/storage/log.h"
#include "weir/storage/segment_data.h"
#include "weir/storage/segment_files.h"
#include "weir/storage/segment_reader.h"
#include "weir/storage/segment_scan.h"
#include "weir/storage/txn_index.h"

namespace weir::storage {

// The position at which to truncate a segment.
struct TruncationPoint {
  std::shared_ptr<runtime::File> file;  // the open .log file, so that truncating needs no new file descriptor
  int64_t position = 0;                 // the new file size
  Offset end;                           // the new log end offset
  TimestampOffset largest;              // the largest timestamp of the remaining batches
};

class Segment {
 public:
  // `dir` is the log's directory and must outlive the segment. The segment rolls `roll_jitter_ms` earlier than segment.ms.
  Segment(FileCache& files, const std::string& dir, Offset base, TimestampMs created_ms = 0, int64_t roll_jitter_ms = 0)
      : data_(files, dir, base), reader_(data_), created_ms_(created_ms), roll_jitter_ms_(roll_jitter_ms) {}
  Segment(const Segment&) = delete;
  Segment& operator=(const Segment&) = delete;

  Offset base_offset() const { return data_.base_offset; }
  std::string path(std::string_view suffix) const { return data_.path(suffix); }
  int64_t size_bytes() const { return size_bytes_; }             // includes queued batches
  int64_t written_bytes() const { return data_.written_bytes; }  // the part that is in the file
  bool is_synced() const { return synced_bytes_ == data_.written_bytes; }
  bool is_sealed() const { return sealed_; }
  bool is_complete() const { return sealed_ && data_.written_bytes == size_bytes_; }
  bool is_removed() const { return data_.mark == kDeletedSuffix; }  // its files are unlinked or renamed to .deleted
  // The suffix after its file names (see segment_files.h), or empty.
  std::string_view mark() const { return data_.mark; }
  // Turns a new segment into the output of compaction, with .cleaned files.
  void begin_cleaned();
  // Renames its files to another mark. May be retried after a transient error.
  runtime::Task<Result<void>> mark_files(std::string_view mark);
  // The modification time of the .log file, which serves as the age of records without timestamps.
  runtime::Task<TimestampMs> last_write_ms();

  // Called during loading: on_log_found() for the .log file, on_index_found() for each index file, and mark_sealed() unless this
  // is the newest segment.
  void on_log_found(uint64_t bytes);
  void on_index_found(std::string_view suffix, uint64_t bytes);
  void mark_sealed() { sealed_ = true; }
  // Runs cheap checks for missing entries and trailing zeros. Returns false if the segment needs recovery.
  runtime::Task<Result<bool>> check_indexes_after_clean_stop(bool is_newest);
  // Checks a segment below the recovery point. Returns false if its offset index is missing or corrupt.
  runtime::Task<Result<bool>> check_indexes_after_crash();
  // Called for the newest segment after a clean shutdown. Returns the offset after its last batch, reading only the batches after
  // the last index entry. Errors: kCorruptMessage (the segment needs recovery).
  runtime::Task<Result<Offset>> load_end();
  // Called before and after a recovery, which calls on_append() for every batch again.
  void begin_recovery();
  void end_recovery();

  // Whether the next batch must start a new segment, because of this one's size, offset range, index sizes or age.
  bool must_roll(const LogOptions& options, size_t bytes, TimestampMs max_timestamp, Offset last_offset, TimestampMs now) const;
  // Updates the size, indexes and largest timestamp for an appended batch.
  void on_append(Offset last_offset, TimestampMs max_timestamp, size_t bytes, int64_t index_interval_bytes);
  bool may_have_txn_index_file() const { return txn_index_.may_have_file(); }
  bool has_txn_index_file() const { return txn_index_.has_file(); }
  void add_aborted(const AbortedTransaction& transaction) { txn_index_.append(transaction); }
  void on_written(size_t bytes);  // `bytes` more were written
  void on_synced(int64_t bytes);  // `bytes` is written_bytes() at the start of the fsync
  // Returns true once, when 15/16 of `segment_bytes` are written.
  bool becomes_nearly_full(int64_t segment_bytes);
  // Ends appends and adds the final time index entry.
  void seal();
  // Finds the position that removes everything at or after `offset`, and truncates there. All bytes must be written. If a file
  // range in use extends beyond the position, the segment continues in a copy of the remaining data, so the range keeps its
  // bytes.
  runtime::Task<Result<TruncationPoint>> find_truncation_point(Offset offset);
  runtime::Task<Result<void>> truncate(TruncationPoint at);

  runtime::Task<Result<std::shared_ptr<runtime::File>>> log_file(runtime::OpenMode mode = runtime::OpenMode::kReadWrite) {
    return data_.log_file(mode);
  }
  std::shared_ptr<runtime::File> open_log_file() { return data_.files.try_get(data_.log_handle); }
  void close_files();
  // Rename all its files to .deleted, or unlink them.
  runtime::Task<Result<void>> mark_deleted();
  runtime::Task<Result<void>> remove_files();

  SegmentReader& reader() { return reader_; }
  // Returns the largest timestamp and the last offset of its batch, or {-1, -1} if the segment has no timestamps.
  runtime::Task<Result<TimestampOffset>> load_largest_timestamp();
  // Returns the largest timestamp of the first batch, or kNoTimestamp if the segment is empty.
  runtime::Task<Result<TimestampMs>> load_first_timestamp();
  // Return the first and the largest timestamp if they are known without reading the files.
  std::optional<TimestampMs> first_timestamp() const { return first_timestamp_; }
  std::optional<TimestampMs> largest_timestamp() const {
    return largest_known_ ? std::optional(largest_.timestamp) : std::nullopt;
  }
  size_t index_entries() const { return std::max(data_.offset_index.entries(), data_.time_index.entries()); }
  // Loads all aborted transactions of this segment.
  runtime::Task<Result<std::vector<AbortedTransaction>>> load_aborted() {
    return txn_index_.load(data_.files.disk(), path(kTxnIndexSuffix));
  }

  // A sealed segment whose indexes are fsynced needs no recovery.
  bool indexes_synced() const { return indexes_synced_; }
  bool awaits_index_sync() const { return sealed_ && !indexes_synced_; }
  void mark_indexes_synced() { indexes_synced_ = true; }
  // Whether so many index entries are in memory that the writer should write them out.
  bool must_spill() const;
  // Writes the index entries and aborted transactions that are in memory. The files then have their exact sizes.
  runtime::Task<Result<void>> write_indexes();
  // Write and fsync only the transaction index. This must happen before anything else marks the segment as complete: lost entries
  // cannot be detected, and readers would treat the aborted records as committed.
  runtime::Task<Result<void>> write_aborted();
  runtime::Task<Result<void>> sync_aborted();
  // Replaces the transaction index durably, after recovery.
  runtime::Task<Result<void>> rewrite_aborted();
  runtime::Task<Result<void>> sync_indexes();
  // Whether an index entry did not match the log. Reads ignore the indexes until they are rebuilt.
  bool indexes_damaged() const { return reader_.indexes_damaged(); }
  bool needs_repair() const { return sealed_ && reader_.indexes_damaged() && !repair_blocked_; }
  void begin_repair() { repair_blocked_ = true; }
  void end_repair(bool is_unrepairable) { repair_blocked_ = is_unrepairable; }  // an unrepairable index is not retried
  // Rebuilds the indexes of a complete segment in memory from its batches.
  runtime::Task<Result<void>> rebuild_indexes(int64_t index_interval_bytes);

 private:
  static constexpr int kIndexFiles = 2;
  static constexpr int64_t kSyncUnknown = -1;  // synced_bytes_ after recovery or truncation; forces an fsync

  void append_time_entry();  // adds an entry for the largest timestamp so far, if it has none
  runtime::Task<Result<void>> replace_with_prefix_copy(std::shared_ptr<runtime::File> file, int64_t bytes);

  SegmentData data_;
  SegmentReader reader_;
  int64_t size_bytes_ = 0;
  int64_t synced_bytes_ = 0;
  bool was_nearly_full_ = false;
  bool sealed_ = false;

  TimestampMs created_ms_;
  int64_t roll_jitter_ms_;
  std::optional<TimestampMs> first_timestamp_;  // the first batch's timestamp, if known; the basis for segment.ms
  TimestampOffset largest_;
  bool largest_known_ = true;  // false for a segment found on disk until the value is loaded

  TxnIndex txn_index_;
  int64_t bytes_since_entry_ = 0;
  int index_files_ = kIndexFiles;  // how many of the offset and time index files existed at load
  bool indexes_synced_ = false;
  bool repair_blocked_ = false;  // a repair is running, or has failed permanently
};

}  // namespace weir::storage
