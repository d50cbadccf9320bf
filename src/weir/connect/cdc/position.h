// The position of a PostgreSQL source: everything that it needs to continue after a restart. It is stored as JSON. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/uuid.h"

namespace weir::connect::cdc {

// Identifies the history of one database. An LSN has no meaning in another one.
struct DatabaseIdentity {
  std::string system;
  std::string timeline;
  std::string database;  // its OID
  friend bool operator==(const DatabaseIdentity&, const DatabaseIdentity&) = default;
};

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

  bool is_being_read() const { return is_snapshotting || !new_partitions.empty(); }
};

struct Position {
  DatabaseIdentity identity;
  std::string slot;
  uint64_t lsn = 0;  // all transactions that commit before it are complete
  // The slot's restart_lsn when it was last seen. It goes back only if the server's files are replaced by an older copy.
  uint64_t restart_lsn = 0;
  // A transaction that was written in part: the LSN of its commit record, and the number of changes. The server repeats a
  // transaction in the same order.
  uint64_t partial_commit_lsn = 0;
  uint64_t partial_changes = 0;
  int64_t valid_from_us = 0;  // of the last transaction; 0 if it is not known
  std::vector<TableProgress> tables;
  // As in SlotPlan. The other two are stored only with a recovery.
  Uuid recovery = {};
  std::string cluster = {};  // that wrote the position
  std::string original_slot = {};
  bool trims_padding = false;  // of char(n) values. It never changes, because the keys in the topics depend on it
};

std::string position_text(const Position& position);
// An empty text is the position of a new source. Errors: kMalformedFile.
Result<Position> parse_position(std::string_view text);

}  // namespace weir::connect::cdc
