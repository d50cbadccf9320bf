// Applies the changes of one commit to a PostgreSQL table, and isolates those that it rejects.
//
// Changes arrive in key order. If the table can depend on their order, they are applied together: directly if they are one batch,
// and otherwise, or if that fails, from the staging table. docs/internals/connect.md lists the attempts.
//
// Owner: the connector, for one transaction.
//
// Errors: those of the connection, except for rejected rows.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/connect/postgres_sink/write_statements.h"

namespace weir::connect {

class ChangeWriter {
 public:
  // The references outlive the writer. `records_keys` is as in WriteMode.
  ChangeWriter(postgres::Connection& connection, const TargetTable& table, const SinkRows& rows, bool records_keys);

  // As in SinkConnector.
  runtime::Task<Result<std::vector<RejectedRow>>> write(const columnar::Batch* batch);
  runtime::Task<Result<bool>> finish_writes();
  runtime::Task<Result<std::vector<RejectedRow>>> skipped_rows(uint64_t first, uint32_t count);
  // Whether the staging table has rejected rows.
  bool has_staged_rejections() const { return has_rejected_rows_; }
  // Deleted because the commit replaces the table's rows and lacks them.
  uint64_t deleted_rows() const { return deleted_rows_; }
  // Changes that a trigger or a rule kept out of the table without an error.
  uint64_t suppressed_changes() const { return suppressed_changes_; }

 private:
  // Why the table rejected some changes; empty if it has them now.
  using Rejection = std::optional<Error>;
  enum class Destination : uint8_t { kTable, kStaging };

  // Runs the statements in a savepoint.
  runtime::Task<Result<Rejection>> attempt(std::vector<postgres::Statement> statements, WriteMode mode);
  // Also removes the changes from the staging table.
  runtime::Task<Result<Rejection>> attempt_staged(std::set<std::string> kinds, std::string condition, WriteMode mode);
  runtime::Task<Result<std::vector<RejectedRow>>> send(const columnar::Batch* batch, Destination destination);
  runtime::Task<Result<void>> stage_held_batch();
  // Applies or rejects the held and the staged changes.
  runtime::Task<Result<void>> flush(bool is_last);
  runtime::Task<Result<void>> apply_staged(bool deletes_unwritten);
  // Returns whether all staged changes were applied.
  runtime::Task<Result<bool>> apply_together(bool deletes_unwritten);
  // Applies as many of the staged deletions or insertions as possible.
  runtime::Task<Result<void>> apply_separately(char kind, WriteMode mode);

  postgres::Connection& connection_;
  const TargetTable& table_;
  const SinkRows& rows_;
  const WriteMode mode_;
  const bool postpones_;
  const bool can_reinsert_;
  std::optional<columnar::Batch> held_;  // the last batch, which is not sent yet
  uint64_t received_rows_ = 0;
  std::set<std::string> kinds_;  // of the held and the staged changes
  bool has_staging_table_ = false;
  bool has_staged_changes_ = false;
  bool has_rejected_rows_ = false;
  bool has_progressed_ = false;  // in this round
  uint64_t deleted_rows_ = 0;
  uint64_t suppressed_changes_ = 0;
};

// A sentence, preceded by ". ", if the table needs the staging table and the user may not create it.
std::string staging_warning(const TargetTable& table, const SinkRows& rows);

}  // namespace weir::connect
