// The I/O of a running PostgreSQL source.
//
// Invariants: the server is told only positions that have been acknowledged.
#pragma once

#include <memory>
#include <set>

#include "weir/connect/cdc/capture.h"
#include "weir/connect/cdc/postgres/change_decoder.h"
#include "weir/connect/cdc/postgres/setup.h"
#include "weir/postgres/replication.h"

namespace weir::connect::cdc {

class PostgresCapture final : public Capture {
 public:
  // `connection` outlives this object.
  PostgresCapture(runtime::Environment& env, const Settings& settings, const std::vector<ListedTable>& listed,
                  postgres::Connection& connection, SourceStart start, Position position, std::vector<TableHistory> histories)
      : Capture(env, settings, listed, std::move(start), decoder_, std::move(histories)),
        settings_(settings),
        connection_(connection),
        decoder_(std::move(position)) {}

  Task<Result<void>> refresh_tables() override;
  // Takes over a replication connection.
  Task<Result<void>> start_stream(std::unique_ptr<postgres::Connection> connection);
  void acknowledge(std::string_view position);
  void request_snapshot(size_t table) override;
  void update_status(Status& status) override;
  Task<void> close() override;

 private:
  Result<std::optional<ChangeRecorder::Outcome>> decode_message() override;
  Task<void> wait_for_message(Deadline deadline) override { return stream_->wait(deadline); }
  Task<Result<std::optional<Chunk>>> try_chunk(ChunkRequest request) override;
  std::string take_position() override;
  int64_t lag_bytes() const override {
    return static_cast<int64_t>(server_lsn_ - std::min(server_lsn_, decoder_.position().lsn));
  }
  std::string_view activity_view() const override { return "pg_stat_activity"; }
  Task<Result<void>> refresh_for_message(runtime::StopToken stop) override;
  // Restores the counts of tables without a key, and closes a cursor that is no longer needed.
  Task<Result<void>> prepare_tables(runtime::StopToken stop) override;
  Task<Result<bool>> read_deferred_rows(rpc::Patience patience) override;
  Task<Result<bool>> may_cut() override;
  // Reads the tables after bringing the source's own publication up to date.
  Task<Result<std::vector<CapturedTable>>> read_published_tables();

  const Settings& settings_;
  postgres::Connection& connection_;
  ChangeDecoder decoder_;
  std::optional<postgres::ReplicationStream> stream_;
  std::set<size_t> oversized_tables_;  // without a key; until a snapshot is requested
  bool may_have_cursor_ = false;
  size_t publication_failures_ = 0;  // in a row
  MonoTime next_storage_check_;
  std::optional<MonoTime> stream_blocked_since_;  // while missing TOAST values cannot be read
  std::string storage_version_;                   // read before the catalog was
  postgres::Lsn returned_lsn_ = 0;
  postgres::Lsn server_lsn_ = 0;  // at the last refresh
};

}  // namespace weir::connect::cdc
