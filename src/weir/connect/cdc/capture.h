// A running source with tables: reads the stream of changes, and between its messages the snapshots and the catalog. A subclass
// performs the I/O for one kind of database.
//
// Owner: the connector, which awaits close() before it destroys this object. After an error, only close() may be called.
//
// Invariants:
// - At a cut, the complete columns of all tables equal the database after one commit.
// - A table that has stopped is incomplete, and does not delay the others.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/connect/cdc/change_recorder.h"
#include "weir/connect/cdc/stale_keys.h"
#include "weir/connect/cdc/table_history.h"
#include "weir/connect/cdc/table_list.h"

namespace weir::connect::cdc {

class Capture {
 public:
  virtual ~Capture() = default;

  // Reads the catalog, stops and continues tables, and begins a snapshot of each table that is new or has changed.
  virtual Task<Result<void>> refresh_tables() = 0;
  // Logs `text`, and shows it as a warning for a while.
  void add_notice(std::string text);

  // As in SourceConnector.
  Task<Result<SourceBatch>> next(size_t bytes_max, rpc::Patience patience);
  virtual void request_snapshot(size_t table);
  virtual void update_status(Status& status);
  virtual Task<void> close() = 0;

 protected:
  static constexpr Duration kBlockedRetryInterval = 50ms;
  static constexpr Duration kBlockedWarningTime = 3s;

  // `settings` and `listed` outlive this object. `recorder` is part of the subclass. `histories` has an entry for each table.
  Capture(runtime::Environment& env, const CaptureSettings& settings, const std::vector<ListedTable>& listed, SourceStart start,
          ChangeRecorder& recorder, std::vector<TableHistory> histories);

  // Passes the next message to the recorder. Returns nullopt if none has been received.
  virtual Result<std::optional<ChangeRecorder::Outcome>> decode_message() = 0;
  virtual Task<void> wait_for_message(Deadline deadline) = 0;
  // Reads a chunk. Returns nullopt if it must wait for a lock or for earlier transactions.
  virtual Task<Result<std::optional<Chunk>>> try_chunk(ChunkRequest request) = 0;
  // The JSON object of the recorder's position, whose records have been taken.
  virtual std::string take_position() = 0;
  virtual int64_t lag_bytes() const = 0;
  // Where an administrator sees the sessions and their locks.
  virtual std::string_view activity_view() const = 0;
  // For a message that may not match the catalog.
  virtual Task<Result<void>> refresh_for_message(runtime::StopToken) { return refresh_tables(); }
  // Called before each batch is read.
  virtual Task<Result<void>> prepare_tables(runtime::StopToken) { co_return Result<void>(); }
  // Returns false if the recorder's deferred rows are still incomplete at the deadline.
  virtual Task<Result<bool>> read_deferred_rows(rpc::Patience) { co_return true; }
  // At a boundary: returns false if a table may have changed without events.
  virtual Task<Result<bool>> may_cut() { co_return true; }

  // Stops the table if its relation does not fit it. Call it for each table before the recorder gets them.
  void check_table(size_t index, CapturedTable& table);
  // Call it after the recorder has got the tables. `selected` are those that the options select now.
  void observe_tables(const std::vector<postgres::TableName>& selected);
  // Lets the next refresh follow the last one soon.
  void hasten_refresh();
  MonoTime now() const { return env_.executor.now(); }

  runtime::Environment& env_;
  const std::vector<ListedTable>& listed_;
  SourceStart start_;
  std::vector<TableHistory> histories_;
  MonoTime next_refresh_;
  MonoTime behind_since_;  // the first refresh whose end of the log has not been reached
  bool is_caught_up_ = false;
  bool is_position_urgent_ = true;  // at the start, and after a request for a snapshot
  std::string returned_position_;
  std::vector<std::string> table_warnings_;

 private:
  // Why drain() has returned.
  enum class Drained : uint8_t { kNoMessage, kBatchComplete, kCatalogChanged };

  void plan_snapshot(size_t index);
  void update_histories();
  std::vector<TableCompleteness> completeness() const;
  std::string outdated_warning(size_t table) const;
  Task<Result<void>> read_stream(size_t bytes_max, Deadline deadline, runtime::StopToken stop);
  Result<Drained> drain(size_t bytes_max, bool ends_at_commit);
  bool is_snapshot_step_wanted();
  Task<Result<void>> snapshot_step(size_t bytes_max);
  Task<Result<void>> delete_stale_rows(size_t table, size_t bytes_max, runtime::StopToken stop);

  const CaptureSettings& options_;
  ChangeRecorder& recorder_;
  std::optional<StaleKeys> stale_keys_;
  size_t stale_keys_table_ = 0;
  std::vector<std::string> new_stops_;  // not yet counted in the status
  MonoTime refreshed_at_;
  MonoTime next_snapshot_step_;
  std::optional<MonoTime> snapshot_blocked_since_;
  size_t chunk_rows_ = 0;
  size_t chunk_table_ = 0;
  bool is_cut_overdue_ = false;                      // the batch ends at the next commit
  std::vector<streams::ColumnDigests> all_columns_;  // by table
  std::string notice_;
  MonoTime notice_until_;
};

}  // namespace weir::connect::cdc
