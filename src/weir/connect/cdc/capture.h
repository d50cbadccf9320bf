// A running PostgreSQL source: reads the stream, and between its messages the snapshots and the catalog.
//
// Owner: the connector, which awaits close() before it destroys this object. After an error, only close() may be called.
//
// Invariants:
// - The server is told only positions that have been acknowledged.
// - At a cut, the complete columns of all tables equal the database after one commit.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/connect/cdc/change_decoder.h"
#include "weir/connect/cdc/settings.h"
#include "weir/connect/cdc/stale_keys.h"
#include "weir/postgres/replication.h"

namespace weir::connect::cdc {

class Capture {
 public:
  // `settings` and `connection`, which runs the queries, outlive this object. `position` has an entry for each table.
  Capture(runtime::Environment& env, const Settings& settings, postgres::Connection& connection, SourceStart start,
          Position position);

  // Reads the catalog, and begins a snapshot of each table that is new or has changed.
  Task<Result<void>> refresh_tables();
  // Takes over a replication connection.
  Task<Result<void>> start_stream(std::unique_ptr<postgres::Connection> connection);
  // Logs `text`, and shows it as a warning for a while.
  void add_notice(std::string text);

  // As in SourceConnector.
  Task<Result<SourceBatch>> next(size_t bytes_max, rpc::Patience patience);
  void acknowledge(std::string_view position);
  void request_snapshot(size_t table);
  void update_status(Status& status) const;
  Task<void> close();

 private:
  // Why drain() has returned.
  enum class Drained : uint8_t { kNoMessage, kBatchComplete, kCatalogChanged };

  Result<void> check_tables();
  // Returns whether the decoder's records may end with a cut. Reads the catalog if a table may have changed without events.
  Task<Result<bool>> may_cut();
  std::vector<TableCompleteness> completeness() const;
  std::string outdated_warning(size_t table) const;
  Task<Result<void>> read_stream(size_t bytes_max, Deadline deadline);
  Result<Drained> drain(size_t bytes_max, bool ends_at_commit);
  bool is_snapshot_step_wanted();
  // Reads a chunk, or checks whether the first may be read.
  Task<Result<void>> snapshot_step(size_t bytes_max);
  Task<Result<void>> delete_stale_rows(size_t table, size_t bytes_max, runtime::StopToken stop);
  MonoTime now() const { return env_.executor.now(); }

  runtime::Environment& env_;
  const Settings& settings_;
  postgres::Connection& connection_;
  SourceStart start_;
  ChangeDecoder decoder_;
  std::optional<postgres::ReplicationStream> stream_;
  std::optional<StaleKeys> stale_keys_;
  size_t stale_keys_table_ = 0;

  MonoTime next_refresh_;
  MonoTime next_snapshot_step_;
  std::optional<MonoTime> snapshot_blocked_since_;
  std::optional<MonoTime> stream_blocked_since_;  // while missing TOAST values cannot be read
  size_t chunk_rows_ = 0;
  size_t chunk_table_ = 0;
  bool is_position_urgent_ = true;                   // at the start, and after a request for a snapshot
  bool is_cut_overdue_ = false;                      // the batch ends at the next commit
  std::string storage_version_;                      // read before the catalog was
  std::vector<streams::ColumnDigests> all_columns_;  // by table

  std::string returned_position_;
  postgres::Lsn returned_lsn_ = 0;
  postgres::Lsn server_lsn_ = 0;  // at the last refresh
  MonoTime behind_since_;         // the first refresh whose LSN has not been reached
  bool is_caught_up_ = false;
  std::vector<std::string> table_warnings_;
  std::string notice_;
  MonoTime notice_until_;
};

}  // namespace weir::connect::cdc
