// The part of a position that does not depend on the database: the progress of each table. It is stored as JSON. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/uuid.h"
#include "weir/codec/json_writer.h"
#include "weir/connect/stored_json.h"

namespace weir::connect::cdc {

struct NumberedColumn {
  int64_t number = 0;  // attnum
  std::string name;
  friend bool operator==(const NumberedColumn&, const NumberedColumn&) = default;
};
// Null if there is none.
const NumberedColumn* find_column(const std::vector<NumberedColumn>& columns, int64_t number);

// Enough of a table's definition to tell which columns a later one has changed (completeness.h). It is in every checkpoint, so
// it has no entry for each column.
struct DefinitionSummary {
  int64_t rows = 0;  // a hash of the table's OID and its publication
  int64_t file = 0;
  int64_t last_column = 0;
  int64_t columns = 0;              // a hash of their numbers, names and types
  std::vector<int64_t> xmins = {};  // of the columns, without duplicates
  std::vector<int64_t> text_columns = {};
  std::vector<int64_t> omitted_columns = {};  // by a column list
  int64_t partition_count = 0;
  int64_t partitions = 0;  // the sum of their hashes
  int64_t key_constraint = 0;
};

struct TableProgress {
  std::string name;             // quoted
  int64_t fingerprint = 0;      // of the definition that the latest snapshot is valid for; 0 if another one is due
  std::string key_format = {};  // of the records in the topic
  int64_t generation = 0;       // changes with each snapshot and TRUNCATE
  bool is_snapshotting = false;
  std::vector<std::string> cursor = {};  // the last key that the snapshot has read, in text format; empty at the start
  bool has_older_rows = false;           // the topic may have rows of other generations
  bool is_cleanup_due = false;           // these rows must be deleted before the stream continues
  // The end of a snapshot clears these four.
  bool is_first_snapshot = false;                    // it began with an empty topic
  bool lacks_rows = false;                           // the table is new, or changes were lost
  bool has_outdated_rows = false;                    // a change of the definition may have added or removed rows
  std::vector<int64_t> outdated_columns = {};        // by number
  std::optional<DefinitionSummary> definition = {};  // as it was last seen; version 0.3.0 stored none
  uint64_t reread_lsn = 0;                           // the end of the WAL when TOAST values were last read
  std::vector<int64_t> new_partitions = {};          // by OID. They are read one by one after any snapshot, with the same cursor
  std::vector<NumberedColumn> excluded = {};         // see column_lists.h
  int64_t excluded_from = 0;                         // the OID of their table
  // These four are for MySQL.
  int64_t partial_rows = 0;       // written of the transaction that the position has in part
  bool has_unfit_values = false;  // a widened column has a value that its relation cannot hold
  bool may_be_replaced = false;   // so its new columns may have excluded values
  // The former names of columns by their current ones, if either is excluded.
  std::map<std::string, std::string> renamed_exclusions = {};

  bool is_being_read() const { return is_snapshotting || !new_partitions.empty(); }
};

struct CapturePosition {
  std::vector<TableProgress> tables = {};
  int64_t valid_from_us = 0;  // of the last transaction; 0 if it is not known
  Uuid recovery = {};         // see RecoveryPlan
};

// These handle the fields "valid_from_us" and "tables". A reread_lsn up to `lsn` is omitted.
void write_tables(codec::JsonWriter& json, const CapturePosition& position, uint64_t lsn = 0);
void read_tables(StoredJson& json, CapturePosition& position);

}  // namespace weir::connect::cdc
