// The statements that apply the changes of a batch to a table. Each column is one parameter, a text array that unnest() expands.
// Pure.
//
// In these functions, check_target_columns() must have accepted the table.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "weir/connect/postgres_sink/target_table.h"

namespace weir::connect {

// Rows of a batch.
struct BatchRange {
  uint32_t begin = 0;
  uint32_t end = 0;
};

// Deletions come first. If `records_keys`, the keys of the upserted rows are added to the table of create_written_keys_sql().
std::vector<postgres::Statement> write_statements(const TargetTable& table, const SinkRows& rows, const columnar::Batch& batch,
                                                  BatchRange range, bool records_keys);
// EXPLAIN of each kind of statement that the sink needs. The server then checks privileges, casts and the unique index.
std::vector<postgres::Statement> explain_statements(const TargetTable& table, const SinkRows& rows);
bool inserts_null_key(const SinkRows& rows, const columnar::Batch& batch);

// These precede and follow the rows of a commit that replaces the content of a table with a key. A row whose key remains is
// updated, so that it keeps its other columns and the foreign keys that refer to it.
std::string create_written_keys_sql(const TargetTable& table, const SinkRows& rows);
std::string delete_unwritten_keys_sql(const TargetTable& table, const SinkRows& rows);

}  // namespace weir::connect
