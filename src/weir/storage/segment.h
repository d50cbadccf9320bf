// One segment of a log: a .log file of batches and its sparse indexes. Its functions in files by what they do:
//   segment.cc        accounting, rolling, cutting, its files
//   segment_load.cc   what is believed of it when the log is opened after a clean stop
//   segment_read.cc   what a reader gets: batches, or where they lie
//   segment_index.cc  what the index files say, compared with the log
//
// Owner    Log (shared with reads that are under way when it is removed).
// Shard    the log's.
// Format   docs/formats/segment.md
// Holds    - synced <= written_bytes() <= size_bytes(); readers look at [0, written_bytes()) only
//          - batches lie in offset order; every offset in it is in [base_offset(), base_offset() + 2^31)
//          - a sealed segment takes no more appends; only a truncation opens it again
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

// Where a truncation cuts a segment.
struct TruncationPoint {
  std::shared_ptr<runtime::File> file;  // the .log file: the cut itself needs no descriptor
  int64_t position = 0;                 // what stays of it
  Offset end;                           // of the log afterwards
  TimestampOffset largest;              // timestamp of what stays
};

class Segment {
 public:
  // `dir` is the log's directory and outlives the segment, which rolls `roll_jitter_ms` earlier than segment.ms.
  Segment(FileCache& files, const std::string& dir, Offset base, TimestampMs created_ms = 0, int64_t roll_jitter_ms = 0)
      : data_(files, dir, base), reader_(data_), created_ms_(created_ms), roll_jitter_ms_(roll_jitter_ms) {}
  Segment(const Segment&) = delete;
  Segment& operator=(const Segment&) = delete;

  Offset base_offset() const { return data_.base_offset; }
  std::string path(std::string_view suffix) const { return data_.path(suffix); }
  int64_t size_bytes() const { return size_bytes_; }             // of the .log file: promised to appends
  int64_t written_bytes() const { return data_.written_bytes; }  // and of them, written
  bool is_synced() const { return synced_bytes_ == data_.written_bytes; }
  bool is_sealed() const { return sealed_; }
  bool is_complete() const { return sealed_ && data_.written_bytes == size_bytes_; }
  bool is_removed() const { return data_.mark == kDeletedSuffix; }  // its files are gone, or called .deleted
  // Behind the names of its files: one of the marks of segment_files.h, or nothing.
  std::string_view mark() const { return data_.mark; }
  // Begins a segment that a cleaner writes: its files are called .cleaned.
  void begin_cleaned();
  // Gives its files other marks; may be called again after an error that passes.
  runtime::Task<Result<void>> mark_files(std::string_view mark);
  // When its .log file was written last, as the disk says: the age of records without timestamps.
  runtime::Task<TimestampMs> last_write_ms();

  // When the log is opened: its .log file is there; so is one of the others; it is not the newest segment.
  void on_log_found(uint64_t bytes);
  void on_index_found(std::string_view suffix, uint64_t bytes);
  void mark_sealed() { sealed_ = true; }
  // After a clean stop: false when its indexes are not what such a stop leaves. Cheap signs: missing entries, a tail of zeros.
  runtime::Task<Result<bool>> check_indexes_after_clean_stop(bool is_newest);
  // After any other stop, below the recovery point: false when its offset index did not survive.
  runtime::Task<Result<bool>> check_indexes_after_crash();
  // After a clean stop, of the newest segment: the offset behind its last batch. Only the batches behind the last index entry are
  // looked at. Errors: kCorruptMessage (it needs recovery).
  runtime::Task<Result<Offset>> load_end();
  // Around a recovery, which accounts for its batches anew, from the first one on.
  void begin_recovery();
  void end_recovery();

  // Whether the next batch begins another segment: by this one's size, offsets, indexes or age.
  bool must_roll(const LogOptions& options, size_t bytes, TimestampMs max_timestamp, Offset last_offset, TimestampMs now) const;
  // Accounts for one batch appended at the end: size, indexes, largest timestamp.
  void account(Offset last_offset, TimestampMs max_timestamp, size_t bytes, int64_t index_interval_bytes);
  void note_aborted(const AbortedTransaction& transaction) { txn_index_.append(transaction); }
  void note_written(size_t bytes);  // so many more
  void note_synced(int64_t bytes);  // from the front of the file: what was written when the sync began
  // Once true: when 15/16 of `segment_bytes` are written.
  bool becomes_nearly_full(int64_t segment_bytes);
  // No more appends: the last entry of the time index.
  void seal();
  // Where to cut so that nothing at or after `offset` stays; and the cut, of a segment without unwritten bytes. Ranges that were
  // lent keep their bytes: where one reaches beyond the cut, the segment goes on in a copy of what stays.
  runtime::Task<Result<TruncationPoint>> find_truncation_point(Offset offset);
  runtime::Task<Result<void>> truncate(TruncationPoint at);

  runtime::Task<Result<std::shared_ptr<runtime::File>>> log_file(runtime::OpenMode mode = runtime::OpenMode::kReadWrite) {
    return data_.log_file(mode);
  }
  std::shared_ptr<runtime::File> open_log_file() { return data_.files.try_get(data_.log_handle); }
  void close_files();
  // Renames every file of it to .deleted, or removes them.
  runtime::Task<Result<void>> mark_deleted();
  runtime::Task<Result<void>> remove_files();

  SegmentReader& reader() { return reader_; }
  // The largest timestamp and the last offset of the batch that has it; {-1, -1} in a segment without.
  runtime::Task<Result<TimestampOffset>> load_largest_timestamp();
  // The largest timestamp of its first batch; kNoTimestamp in an empty segment.
  runtime::Task<Result<TimestampMs>> load_first_timestamp();
  // Both, where they are known without a look at the files.
  std::optional<TimestampMs> first_timestamp() const { return first_timestamp_; }
  std::optional<TimestampMs> largest_timestamp() const {
    return largest_known_ ? std::optional(largest_.timestamp) : std::nullopt;
  }
  size_t index_entries() const { return std::max(data_.offset_index.entries(), data_.time_index.entries()); }
  // All aborted transactions of this segment.
  runtime::Task<Result<std::vector<AbortedTransaction>>> load_aborted() {
    return txn_index_.load(data_.files.disk(), path(kTxnIndexSuffix));
  }

  // Of a sealed segment whose indexes are synced, recovery needs nothing any more.
  bool indexes_synced() const { return indexes_synced_; }
  bool awaits_index_sync() const { return sealed_ && !indexes_synced_; }
  void note_indexes_synced() { indexes_synced_ = true; }
  // Many of their entries are in memory, where the writer should not leave them.
  bool must_spill() const;
  // Writes indexes (and transactions) that are in memory; the files afterwards have their exact sizes.
  runtime::Task<Result<void>> write_indexes();
  // The aborted transactions alone, synced: unlike the other indexes theirs cannot tell when a part of it is gone, and readers
  // would take their records for committed. Before anything else says that the segment is complete.
  runtime::Task<Result<void>> write_aborted();
  runtime::Task<Result<void>> sync_aborted();
  // Both, after the segment was read again.
  runtime::Task<Result<void>> rewrite_aborted();
  runtime::Task<Result<void>> sync_indexes();
  // An entry did not say what the log says: reads go without, until somebody has mended them.
  bool indexes_damaged() const { return reader_.indexes_damaged(); }
  bool needs_repair() const { return sealed_ && reader_.indexes_damaged() && !repair_blocked_; }
  void begin_repair() { repair_blocked_ = true; }
  void end_repair(bool is_unrepairable) { repair_blocked_ = is_unrepairable; }  // `is_unrepairable`: it would end so again
  // Makes the indexes of a whole segment anew, in memory, from its batches.
  runtime::Task<Result<void>> rebuild_indexes(int64_t index_interval_bytes);

 private:
  static constexpr int kIndexFiles = 2;
  static constexpr int64_t kSyncUnknown = -1;  // synced_bytes_ after recovery or a cut: whatever is there is synced again

  void append_time_entry();  // of the largest timestamp so far, unless it has one
  runtime::Task<Result<void>> replace_with_prefix_copy(std::shared_ptr<runtime::File> file, int64_t bytes);

  SegmentData data_;
  SegmentReader reader_;
  int64_t size_bytes_ = 0;
  int64_t synced_bytes_ = 0;
  bool was_nearly_full_ = false;
  bool sealed_ = false;

  TimestampMs created_ms_;
  int64_t roll_jitter_ms_;
  std::optional<TimestampMs> first_timestamp_;  // the first batch's max timestamp, when known; age for segment.ms
  TimestampOffset largest_;
  bool largest_known_ = true;  // false for a segment found on disk, until asked

  TxnIndex txn_index_;
  int64_t bytes_since_entry_ = 0;
  int index_files_ = kIndexFiles;  // of offset and time index, those that were there when the log was opened
  bool indexes_synced_ = false;
  bool repair_blocked_ = false;  // or beyond it
};

}  // namespace weir::storage
