// The statements that apply changes to a table. They read a batch, of which each column is a text array that unnest() expands,
// or the staging table. Pure.
//
// In these functions, check_target_columns() must have accepted the table.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <set>
#include "weir/connect/postgres_sink/target_table.h"

namespace weir::connect {

// Rows of a batch.
struct BatchRange {
  uint32_t begin = 0;
  uint32_t end = 0;
};

// A temporary table with the changes of a commit that are not applied yet. Its columns are n (the position in the commit), kind,
// copies, is_rejected, reason, the text of the sink's column N as cN, and that column as the table stores it as kN, for keys.
inline constexpr std::string_view kStagingTable = "pg_temp.weir_staged_rows";

// The kind of a change is one of these, followed for each key column by 'n' if it is NULL, or else 'v'.
inline constexpr char kDeletionKind = '-';
inline constexpr char kInsertionKind = 'i';
std::string change_kind(const SinkRows& rows, const columnar::Batch& batch, uint32_t row);

struct WriteMode {
  bool records_keys = false;  // adds the upserted keys to the table of create_written_keys_sql()
  // Adds a last SELECT. With a key, it counts the changes that the table does not show; without one, all rows to write or delete.
  bool counts_changes = false;
  // Uses one statement, so that foreign keys and deferrable constraints see only its result. It returns a reason why it must be
  // rolled back, or NULL, and the number of rows for `deletes_unwritten`. The other members require it.
  bool is_combined = false;
  bool is_descending = false;
  bool reinserts = false;          // deletes the rows to update, and inserts them again with their other columns
  bool deletes_unwritten = false;  // the rows whose keys are neither recorded nor staged
  bool forbids_cascade = false;
};

// Whether the table compares keys as Weir does.
bool has_exact_key(const TargetTable& table, const SinkRows& rows);
// Whether the outcome of a change can depend on the other changes of its commit, or can need WriteMode::reinserts.
bool depends_on_order(const TargetTable& table, const SinkRows& rows);
// Whether WriteMode::reinserts has the effect of an update.
bool can_reinsert_rows(const TargetTable& table, const SinkRows& rows);

// In both, deletions come first.
std::vector<postgres::Statement> write_statements(const TargetTable& table, const SinkRows& rows, const columnar::Batch& batch,
                                                  BatchRange range, WriteMode mode);
// Applies the staged changes of these kinds that meet the SQL `condition`.
std::vector<postgres::Statement> write_staged_statements(const TargetTable& table, const SinkRows& rows,
                                                         const std::set<std::string>& kinds, const std::string& condition,
                                                         WriteMode mode);

std::string create_staging_table_sql(const TargetTable& table, const SinkRows& rows);
// `first` is the position of the batch in its commit.
postgres::Statement stage_statement(const TargetTable& table, const SinkRows& rows, const columnar::Batch& batch,
                                    BatchRange range, uint64_t first);
// Discards each staged deletion whose key equals that of a staged upsert in the table, so that the row is updated.
std::string discard_superseded_sql(const SinkRows& rows);

// EXPLAIN of each kind of statement that the sink needs. The server then checks privileges, casts and the unique index.
std::vector<postgres::Statement> explain_statements(const TargetTable& table, const SinkRows& rows);
bool inserts_null_key(const SinkRows& rows, const columnar::Batch& batch);

// These precede and follow the rows of a commit that replaces the content of a table with a key. A row whose key remains is
// updated, so that it keeps its other columns and the foreign keys that refer to it.
std::string create_written_keys_sql(const TargetTable& table, const SinkRows& rows);
// Records the key of a rejected upsert, whose earlier version must stay.
postgres::Statement record_key_statement(const TargetTable& table, const SinkRows& rows, const columnar::Batch& batch,
                                         uint32_t row);
// With `spares_staged`, it also keeps the keys that are left in the staging table.
std::string delete_unwritten_keys_sql(const TargetTable& table, const SinkRows& rows, bool spares_staged);

}  // namespace weir::connect
