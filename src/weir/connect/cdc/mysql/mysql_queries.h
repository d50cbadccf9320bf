// The queries of a MySQL source. None of them writes, or locks rows.
//
// Errors: those of the connection; SQL errors whose message has the statements for the administrator.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/connect/cdc/mysql/mysql_table.h"
#include "weir/connect/cdc/snapshot.h"
#include "weir/mysql/binlog.h"

namespace weir::connect::cdc {

using MysqlConnectionPtr = std::unique_ptr<mysql::Connection>;

// Of several hosts, it takes the first that is not read-only.
Task<Result<MysqlConnectionPtr>> connect_to_mysql(Context* context, const MysqlSettings* settings, database::Address address,
                                                  runtime::StopToken stop);
Task<Result<MysqlServer>> read_mysql_server(mysql::Connection* connection);

struct BinlogState {
  mysql::GtidSet position;  // at the end of the log
  mysql::GtidSet history;   // see GtidSet::includes()
  mysql::Coordinate end;
  bool is_read_only = false;
  uint32_t server_id = 0;
};
// Fails unless the server logs whole rows of the listed tables with their metadata.
Task<Result<BinlogState>> read_binlog_state(mysql::Connection* connection, const MysqlSettings* settings,
                                            const std::vector<ListedTable>* listed);
std::unexpected<Error> replication_denied(const MysqlSettings& settings);
// The transactions before the oldest file of the log.
Task<Result<mysql::GtidSet>> read_purged_gtids(mysql::Connection* connection);
// Passes the events that `binlog` has requested to `visit`, up to `end` or until it returns false.
Task<Result<void>> scan_binlog(mysql::Connection* binlog, mysql::Coordinate end, FunctionRef<bool(const mysql::Event&)> visit);
// Whether queries see the transactions in `received`, which end at `at`. A transaction is logged before it becomes visible.
Task<Result<bool>> are_visible(mysql::Connection* connection, const mysql::GtidSet* received, mysql::Coordinate at);

// Gives the names in `settings` the server's spelling, and returns them followed by the tables that the patterns match.
Task<Result<std::vector<postgres::TableName>>> select_mysql_tables(mysql::Connection* connection, CaptureSettings* settings);
// The inner error says why the table cannot be read.
Task<Result<Result<std::vector<mysql::Rows>>>> show_table(mysql::Connection* connection, const MysqlSettings* settings,
                                                          postgres::TableName table);

struct MysqlChunk {
  Chunk chunk;
  mysql::Coordinate end;  // not before any transaction that it has seen
  bool fits_relation = true;
};
// Reads the rows after `cursor`. Returns nullopt if the table is locked or no longer matches its definition.
Task<Result<std::optional<MysqlChunk>>> read_mysql_chunk(mysql::Connection* connection, const MysqlTable* table,
                                                         std::vector<std::string> cursor, ChunkRequest request);

}  // namespace weir::connect::cdc
