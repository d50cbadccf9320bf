// Turns row changes and snapshot chunks into records, and keeps the progress of each table. A subclass decodes the log of one
// kind of database. Pure.
//
// A change that cannot be written goes to lose_change(), and its table is read again. Each table has one of these states:
//
//   new --begin_snapshot()--> snapshotting --last chunk--> cleanup due --end_cleanup()--> streaming
//                                  ^                            ^------------ TRUNCATE ------+
//                                  +------ a lost change, a new definition or a request -----+
//
// Each snapshot and TRUNCATE begins a generation. The cleanup deletes the rows of older ones, and is omitted if there are none.
//
// Invariants:
// - The position describes exactly the records that have been written, including deferred ones.
// - Every record has the whole row, unless a later one deletes it, because compaction removes the earlier records of its key.
// - A skipped table has stopped, and none of its changes is written.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/connect/cdc/captured_table.h"
#include "weir/connect/cdc/row_counts.h"
#include "weir/connect/cdc/snapshot.h"
#include "weir/connect/source_connector.h"

namespace weir::connect::cdc {

class ChangeRecorder {
 public:
  enum class Outcome : uint8_t {
    kContinue,
    kEndBatch,          // after a TRUNCATE
    kEndBatchAtCommit,  // after a chunk
    kReadCatalog,       // a table's columns or partitions may differ from those of set_tables()
  };

  virtual ~ChangeRecorder() = default;
  ChangeRecorder(const ChangeRecorder&) = delete;
  ChangeRecorder& operator=(const ChangeRecorder&) = delete;

  void set_time(int64_t now_ms) { origin_.now_ms = now_ms; }
  const std::vector<CapturedTable>& tables() const { return tables_; }
  const CapturePosition& progress() const { return progress_; }
  // For a column whose values have changed without events.
  void outdate_column(size_t table, size_t field);
  bool is_in_transaction() const { return is_in_transaction_; }
  // Whether the records so far, also those before a restart, end with a whole transaction and its deletions.
  bool is_at_boundary() const { return !is_in_transaction_ && !awaits_rest_of_transaction() && !cleanup_table(); }
  int64_t last_commit_ms() const { return origin_.commit_ms; }

  // Reads the table from the start. Rows that it no longer has are deleted at the end. A table that has stopped is read
  // when it continues.
  void begin_snapshot(size_t table);
  // The first table that is being read, and the first whose stale rows must be deleted before the next message.
  std::optional<size_t> snapshot_table() const;
  std::optional<size_t> cleanup_table() const;
  SnapshotMerge& merge() { return merge_; }
  void delete_stale_row(size_t table, std::string_view key);
  void end_cleanup(size_t table);

  // For tables without a key. Their counts must be restored from the topic before the next message.
  bool lacks_row_counts(size_t table) const;
  void set_row_counts(size_t table, RowCounts counts) { row_counts_.insert_or_assign(table, std::move(counts)); }
  bool has_records_of(size_t table) const;
  bool has_too_many_rows(size_t table) const;
  // All chunks of such a table come from one cursor on the server. The changes that it sees are not written. Returns false if it
  // is of no use, because it misses a change that has been received.
  bool use_server_cursor(size_t table, const Visibility& visibility);
  bool has_server_cursor() const { return server_cursor_.has_value(); }

  // The rows of this batch whose values have yet to be read from their table.
  virtual size_t deferred_rows() const { return 0; }
  virtual size_t bytes() const { return batch_.bytes.size(); }
  bool is_empty() const { return batch_.records.empty() && deferred_rows() == 0; }
  // Returns the records so far, without a position.
  virtual SourceBatch take_batch();

 protected:
  struct ServerCursor {
    size_t table = 0;
    Visibility visibility;
  };

  // `progress` is part of the subclass, and has an entry for each table.
  explicit ChangeRecorder(CapturePosition& progress) : progress_(progress) {}

  // After a restart, the server has yet to repeat the transaction that was written in part.
  virtual bool awaits_rest_of_transaction() const = 0;
  // `observe` notes what a table's new definition means for its progress.
  void replace_tables(std::vector<CapturedTable> tables, FunctionRef<void(size_t)> observe);
  // Sets the time of the following records.
  void set_commit_time(int64_t since_1970_us);
  // Writes the deletion of `old_row`, unless `row` has the same key. Either may be null. If `row` must be written, returns its
  // operation, and has set key_ and before_.
  std::optional<Operation> begin_row_change(size_t table, const RowFormat& format, const Tuple* old_row, const Tuple* row,
                                            bool is_old_row_whole);
  void write(size_t table, Operation operation, std::string_view key, std::string_view before, std::string_view after);
  void write_keyless_row(size_t table, Operation operation, std::string& row, const EventOrigin& origin);
  void write_chunk(Chunk& chunk);
  void on_truncate(size_t table);
  // For a change that cannot be written. The table is incomplete until it has been read again.
  void lose_change(size_t table);
  // For a change that has another definition than its table.
  Outcome mark_missing_fields(size_t table, const std::vector<size_t>& fields);
  int64_t generation_of_change(size_t table) const;

  CapturePosition& progress_;
  std::vector<CapturedTable> tables_;
  std::map<size_t, RowCounts> row_counts_;  // by table
  std::optional<ServerCursor> server_cursor_;
  SnapshotMerge merge_;
  bool is_in_transaction_ = false;
  EventOrigin origin_;
  SourceBatch batch_;
  std::string key_;  // these four are reused for each change
  std::string old_key_;
  std::string before_;
  std::string after_;

 private:
  void end_reading(size_t table);
  void next_generation(size_t table);
};

}  // namespace weir::connect::cdc
