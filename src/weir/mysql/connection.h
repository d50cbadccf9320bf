// The client side of the protocol of MySQL and MariaDB: queries with text results, and the stream of the binary log.
//
// Owner: the caller. Only one call may be pending, and it must end before the connection is destroyed.
//
// Format: "Client/Server Protocol" in MySQL's source documentation.
//
// Errors: those of database::Link; kMalformedFrame. A server's error leaves the connection usable. It is kUnavailable if a retry
// may succeed, and server_error() has its number.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/database/link.h"
#include "weir/mysql/gtid.h"

namespace weir::mysql {

inline constexpr database::UrlDialect kUrlDialect{"MySQL", {"mysql", "mariadb"}, "3306"};

// The numbers of the errors that callers handle.
enum class ServerError : uint16_t {
  kNone = 0,
  kDatabaseAccessDenied = 1044,
  kUnknownDatabase = 1049,
  kUnknownColumn = 1054,
  kTableAccessDenied = 1142,
  kUnknownTable = 1146,
  kLockWaitTimeout = 1205,
  kPrivilegeRequired = 1227,
  kTableDefinitionChanged = 1412,
};

using Cell = std::optional<std::string_view>;
// Receives each row with the index of its statement.
using RowHandler = FunctionRef<void(size_t statement, std::span<const Cell> row)>;

struct Rows {
  // Returns "" for NULL, and if there is no such row or column.
  std::string text(size_t row, size_t column) const {
    return row < rows.size() && column < rows[row].size() ? rows[row][column] : "";
  }
  std::vector<std::vector<std::string>> rows;
};

class Connection {
 public:
  // Connects to address.at and logs in, within its connect_timeout. Values then arrive in the character sets of their columns,
  // and in UTC. A request through `stop` closes the connection, now or at any later time.
  static Task<Result<std::unique_ptr<Connection>>> open(runtime::Environment* environment, database::Address address,
                                                        runtime::StopToken stop);

  Flavor flavor() const { return flavor_; }
  // Such as 80402 for 8.4.2.
  int version() const { return version_; }
  const runtime::Endpoint& server() const { return address_.at; }
  database::Link& link() { return *link_; }
  ServerError server_error() const { return server_error_; }

  // These run the statements in one round trip, and stop at the first error.
  Task<Result<void>> execute(std::vector<std::string> statements, RowHandler handler);
  Task<Result<std::vector<Rows>>> query(std::vector<std::string> statements);

  // Requests all transactions that are not in `known`, and a heartbeat each second, and waits for the response. No query may
  // follow. The server ends any other stream with this `server_id`.
  Task<Result<void>> start_binlog(GtidSet known, uint32_t server_id);
  // Returns the next event if all of it has been received. It is valid until the next call, or the link's next receive().
  Result<std::optional<ByteView>> take_event();
  // Announces the end of the session, which the server otherwise logs as aborted.
  Task<void> terminate();

 private:
  Connection(database::Address address, std::unique_ptr<database::Link> link)
      : address_(std::move(address)), link_(std::move(link)) {}

  Task<Result<void>> log_in();
  Task<Result<void>> authenticate(std::string nonce);
  Result<Bytes> password_response(std::string_view plugin, std::string_view nonce) const;
  Task<Result<void>> send_packet(Bytes payload);
  Task<Result<void>> send_command(uint8_t command, ByteView argument);
  // These return an error packet as an error.
  Result<std::optional<ByteView>> take_packet();
  Task<Result<ByteView>> read_packet();
  Task<Result<uint64_t>> read_rows(size_t statement, size_t columns, RowHandler handler);

  database::Address address_;
  std::unique_ptr<database::Link> link_;
  Flavor flavor_ = Flavor::kMysql;
  int version_ = 0;
  uint8_t sequence_ = 0;
  bool is_logged_in_ = false;
  ServerError server_error_ = ServerError::kNone;
  Bytes joined_;  // a payload that spans packets
  bool is_joining_ = false;
};

std::string quote_identifier(std::string_view name);

}  // namespace weir::mysql
