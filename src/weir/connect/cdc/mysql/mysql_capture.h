// The I/O of a running MySQL source.
#pragma once

#include "weir/connect/cdc/capture.h"
#include "weir/connect/cdc/mysql/binlog_decoder.h"
#include "weir/connect/cdc/mysql/mysql_queries.h"

namespace weir::connect::cdc {

// What the connector has set up. It outlives the capture.
struct MysqlSession {
  MysqlSettings settings;
  MysqlServer server = {};
  std::vector<ListedTable> listed = {};
  MysqlConnectionPtr connection = {};
  MysqlConnectionPtr binlog = {};  // to the same server
};

class MysqlCapture final : public Capture {
 public:
  // The server is sending the log from position.start() on.
  MysqlCapture(runtime::Environment& env, MysqlSession& session, SourceStart start, BinlogPosition position,
               std::vector<TableHistory> histories);

  Task<Result<void>> refresh_tables() override;
  void abandon_partial_transaction() { decoder_.abandon_partial_transaction(); }
  Task<void> close() override { return receiver_.close(); }

 private:
  Result<std::optional<ChangeRecorder::Outcome>> decode_message() override;
  Task<void> wait_for_message(Deadline deadline) override { return receiver_.wait(deadline); }
  Task<Result<std::optional<Chunk>>> try_chunk(ChunkRequest request) override;
  std::string take_position() override { return position_text(decoder_.position()); }
  int64_t lag_bytes() const override;
  std::string_view activity_view() const override { return "SHOW PROCESSLIST"; }

  MysqlSession& session_;
  BinlogDecoder decoder_;
  database::LinkReceiver receiver_;
  std::vector<Result<std::vector<mysql::Rows>>> shown_;  // by table
  size_t refreshes_ = 0;
  mysql::Coordinate known_end_;  // after the catalog was last read
};

}  // namespace weir::connect::cdc
