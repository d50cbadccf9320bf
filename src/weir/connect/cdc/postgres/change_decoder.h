// Turns pgoutput messages into records, and keeps the position that follows them. Pure.
//
// A transaction is Begin, its changes and Commit. Each change passes these steps:
// 1. count_change() numbers it, and skips it if it was written before a restart.
// 2. on_row_change() finds its table through the last Relation message, and removes the excluded columns.
// 3. write() appends its record. If it lacks TOAST values, defer() keeps its place until the owner has read them.
//
// Owner: PostgresCapture, which performs the I/O that the results ask for.
//
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/connect/cdc/change_recorder.h"
#include "weir/connect/cdc/postgres/pgoutput.h"
#include "weir/connect/cdc/postgres/position.h"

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

class ChangeDecoder final : public ChangeRecorder {
 public:
  // `position` has an entry for each table, in the order of set_tables().
  explicit ChangeDecoder(Position position) : ChangeRecorder(position_), position_(std::move(position)) {}

  void set_restart_lsn(uint64_t lsn) { position_.restart_lsn = lsn; }
  void set_reread_lsn(size_t table, uint64_t lsn) { position_.tables[table].reread_lsn = lsn; }
  // Also marks what the new definitions have outdated. `extended` lists the tables that have only got empty partitions.
  void set_tables(std::vector<CapturedTable> tables, const std::vector<size_t>& extended = {});

  // Errors: kMalformedFrame.
  Result<Outcome> on_message(uint64_t lsn, ByteView bytes);
  void on_keepalive(uint64_t lsn);
  // The IDs of the transactions that have begun. The owner removes them.
  std::vector<uint32_t>& received_xids() { return received_xids_; }

  const Position& position() const { return position_; }
  size_t deferred_rows() const override { return incomplete_.size(); }
  size_t bytes() const override { return batch_.bytes.size() + incomplete_bytes_; }
  std::vector<IncompleteRow>& incomplete_rows() { return incomplete_; }
  // The missing values of incomplete_rows() have been filled in.
  SourceBatch take_batch() override;

 private:
  struct Relation {
    std::vector<RelationColumn> columns;
    std::optional<size_t> table = {};              // nullopt if it is not captured
    std::shared_ptr<const RowFormat> format = {};  // null if it is not captured
    std::vector<size_t> missing_fields = {};       // of the table's definition
    std::vector<size_t> written = {};              // the indexes of `columns` that `format` has
    bool has_full_identity = false;
  };
  struct AnnouncedPartition {
    size_t root = 0;
    uint32_t oid = 0;
  };

  bool awaits_rest_of_transaction() const override {
    return position_.partial_changes > 0 && position_.partial_commit_lsn >= position_.lsn;
  }
  // Returns whether the columns are those of the table's definition.
  bool bind(uint32_t oid, Relation& relation) const;
  // Counts a change, and returns false if it was written before a restart.
  bool count_change();
  Result<Outcome> on_row_change();
  void write_row_change(size_t table, const Relation& relation);
  Outcome on_keyless_change(size_t table, const Relation& relation);
  // Notes what the table's new definition means for its progress.
  void observe_table(size_t table, bool added_empty_partitions);
  Outcome on_relation(std::optional<size_t> root);
  void defer(const Relation& relation, Operation operation);

  Position position_;
  std::map<uint32_t, Relation> relations_;                // by OID
  std::optional<size_t> announced_root_;                  // the partitioned table of the previous Relation message
  std::optional<AnnouncedPartition> unknown_partition_;   // until the catalog has been read
  std::optional<AnnouncedPartition> captured_partition_;  // a captured table that followed a root, until the next change
  PgoutputMessage message_;
  uint64_t commit_lsn_ = 0;
  std::vector<uint32_t> received_xids_;
  std::vector<IncompleteRow> incomplete_;
  size_t incomplete_bytes_ = 0;
};

}  // namespace weir::connect::cdc
