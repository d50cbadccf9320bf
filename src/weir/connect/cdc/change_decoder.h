// Turns pgoutput messages and snapshot chunks into records, and keeps the position that follows them. Pure.
//
// A transaction is Begin, its changes and Commit. Each change passes these steps:
// 1. count_change() numbers it, and skips it if it was written before a restart.
// 2. on_row_change() finds its table through the last Relation message, and removes the excluded columns.
// 3. write() appends its record. If it lacks TOAST values, defer() keeps its place until the owner has read them.
// A change that cannot be written goes to lose_change(), and its table is read again. Each table has one of these states:
//
//   new --begin_snapshot()--> snapshotting --last chunk--> cleanup due --end_cleanup()--> streaming
//                                  ^                            ^------------ TRUNCATE ------+
//                                  +------ a lost change, a new definition or a request -----+
//
// Each snapshot and TRUNCATE begins a generation. The cleanup deletes the rows of older ones, and is omitted if there are none.
//
// Owner: the PostgreSQL source, which performs the I/O that the results ask for.
//
// Invariants:
// - position() describes exactly the records that have been written, including those of incomplete_rows().
// - Every record has the whole row, unless a later one deletes it, because compaction removes the earlier records of its key.
// - A skipped table has stopped, and none of its changes is written.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/connect/cdc/captured_table.h"
#include "weir/connect/cdc/position.h"
#include "weir/connect/cdc/row_counts.h"
#include "weir/connect/cdc/snapshot.h"
#include "weir/connect/source_connector.h"

namespace weir::connect::cdc {

inline constexpr std::string_view kMarkerPrefix = "weir";

// An UPDATE whose unchanged TOAST values must be read from the table.
struct IncompleteRow {
  size_t table = 0;
  std::shared_ptr<const RowFormat> format;
  std::vector<std::optional<std::string>> values;
  std::vector<size_t> missing;  // indexes of `values`
  bool exists = false;          // set with the missing values. Otherwise a later change deletes the row
  bool may_be_newer = false;    // they were read from the row of another transaction

  size_t record_index = 0;  // where the event belongs in the batch
  Operation operation = Operation::kUpdate;
  std::string key;
  std::string before;
  int64_t generation = 0;
  EventOrigin origin;
};

class ChangeDecoder {
 public:
  enum class Outcome : uint8_t {
    kContinue,
    kEndBatch,          // after a TRUNCATE
    kEndBatchAtCommit,  // after a chunk
    kReadCatalog,       // a table's columns or partitions may differ from those of set_tables()
  };

  // `position` has an entry for each table, in the order of set_tables().
  explicit ChangeDecoder(Position position) : position_(std::move(position)) {}

  void set_time(int64_t now_ms) { origin_.now_ms = now_ms; }
  void set_restart_lsn(uint64_t lsn) { position_.restart_lsn = lsn; }
  void set_reread_lsn(size_t table, uint64_t lsn) { position_.tables[table].reread_lsn = lsn; }
  // Also marks what the new definitions have outdated. `extended` lists the tables that have only got empty partitions.
  void set_tables(std::vector<CapturedTable> tables, const std::vector<size_t>& extended = {});
  const std::vector<CapturedTable>& tables() const { return tables_; }
  // For a column whose values have changed without events.
  void outdate_column(size_t table, size_t field);

  // Errors: kMalformedFrame.
  Result<Outcome> on_message(uint64_t lsn, ByteView bytes);
  void on_keepalive(uint64_t lsn);
  bool is_in_transaction() const { return is_in_transaction_; }
  // Whether the records so far, also those before a restart, end with a whole transaction and its deletions.
  bool is_at_boundary() const;
  // The IDs of the transactions that have begun. The owner removes them.
  std::vector<uint32_t>& received_xids() { return received_xids_; }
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

  const Position& position() const { return position_; }
  bool is_empty() const { return batch_.records.empty() && incomplete_.empty(); }
  size_t bytes() const { return batch_.bytes.size() + incomplete_bytes_; }
  std::vector<IncompleteRow>& incomplete_rows() { return incomplete_; }
  // Returns the records so far, without a position. The missing values of incomplete_rows() have been filled in.
  SourceBatch take_batch();

 private:
  struct Relation {
    std::vector<RelationColumn> columns;
    std::optional<size_t> table = {};              // nullopt if it is not captured
    std::shared_ptr<const RowFormat> format = {};  // null if it is not captured
    std::vector<size_t> missing_fields = {};       // of the table's definition
    std::vector<size_t> written = {};              // the indexes of `columns` that `format` has
    bool has_full_identity = false;
  };
  struct ServerCursor {
    size_t table = 0;
    Visibility visibility;
  };
  struct AnnouncedPartition {
    size_t root = 0;
    uint32_t oid = 0;
  };

  // Returns whether the columns are those of the table's definition.
  bool bind(uint32_t oid, Relation& relation) const;
  // Counts a change, and returns false if it was written before a restart.
  bool count_change();
  // Whether position() includes the current change.
  bool is_change_counted() const {
    return is_in_transaction_ && position_.partial_commit_lsn == commit_lsn_ && position_.partial_changes == origin_.sequence;
  }
  Result<Outcome> on_row_change();
  void write_row_change(size_t table, const Relation& relation);
  Outcome on_keyless_change(size_t table, const Relation& relation);
  void write_keyless_row(size_t table, Operation operation, std::string& row, const EventOrigin& origin);
  // For a change that cannot be written. The table is incomplete until it has been read again.
  void lose_change(size_t table);
  // Notes what the table's new definition means for its progress.
  void observe_table(size_t table, bool added_empty_partitions);
  void end_reading(size_t table);
  // For a change that has another definition than its table.
  Outcome mark_missing_fields(size_t table, const std::vector<size_t>& fields);
  Outcome on_relation(std::optional<size_t> root);
  void on_truncate(size_t table);
  void write_chunk(Chunk& chunk);
  void write(size_t table, Operation operation, std::string_view key, std::string_view before, std::string_view after);
  void defer(const Relation& relation, Operation operation);
  int64_t generation_of_change(size_t table) const;
  void next_generation(size_t table);

  Position position_;
  std::vector<CapturedTable> tables_;
  std::map<uint32_t, Relation> relations_;                // by OID
  std::optional<size_t> announced_root_;                  // the partitioned table of the previous Relation message
  std::optional<AnnouncedPartition> unknown_partition_;   // until the catalog has been read
  std::optional<AnnouncedPartition> captured_partition_;  // a captured table that followed a root, until the next change
  std::map<size_t, RowCounts> row_counts_;                // by table
  std::optional<ServerCursor> server_cursor_;
  SnapshotMerge merge_;
  PgoutputMessage message_;
  bool is_in_transaction_ = false;
  uint64_t commit_lsn_ = 0;
  std::vector<uint32_t> received_xids_;
  EventOrigin origin_;
  SourceBatch batch_;
  std::vector<IncompleteRow> incomplete_;
  size_t incomplete_bytes_ = 0;
  std::string key_;  // these four are reused for each change
  std::string old_key_;
  std::string before_;
  std::string after_;
};

}  // namespace weir::connect::cdc
