// The client side of PostgreSQL's protocol version 3: simple and parameterized queries with text values, and the COPY BOTH mode
// of replication.
//
// Owner: the caller. Only one query may run at a time; cancel() and close() may be called while it runs. Let a pending call end
// before destroying the connection.
//
// Format: "Frontend/Backend Protocol" in the PostgreSQL documentation.
//
// Errors: a server's error is kInvalidRequest with its SQLSTATE (server_error.h) and leaves the connection usable, unless it is
// FATAL. After kConnectionClosed, kMalformedFrame, kDeadlineExceeded (set_timeout()) or kCancelled (the stop token), it is
// closed.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/database/link.h"
#include "weir/postgres/address.h"
#include "weir/postgres/result_handler.h"
#include "weir/postgres/scram_login.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"

namespace weir::postgres {

// A value in text format; nullopt for NULL.
using Value = std::optional<std::string>;
using Row = std::vector<Value>;

// One SQL statement with the values of $1, $2 ... The server infers their types; add casts such as $1::text[] where it cannot.
struct Statement {
  std::string sql;
  std::vector<Value> parameters = {};
};

struct QueryResult {
  std::vector<Column> columns;
  std::vector<Row> rows;
  std::string tag;  // such as "UPDATE 3"

  // Returns the number at the end of the tag, or 0.
  uint64_t affected_rows() const;
  // Returns a value, or "" if it is NULL or the result has no such row or column.
  std::string_view text(size_t row, size_t column) const;
};

class Connection {
 public:
  struct Message {
    char type = 0;
    ByteView fields;  // valid until the next read
  };

  // Connects and authenticates before `deadline`. A request through `stop` closes the connection, now or at any later time.
  // Errors: any error from Network::connect() or the TLS handshake; kSaslAuthenticationFailed if a password is required but not
  // set; kUnsupportedFeature if the server lacks TLS or requires an unsupported authentication method; kMalformedFrame if it uses
  // another protocol; the server's error if it rejects the connection.
  static Task<Result<std::unique_ptr<Connection>>> open(runtime::Environment* environment, ServerAddress address,
                                                        Deadline deadline, runtime::StopToken stop = {});

  // Detects a dead peer: a call fails if one read or write makes no progress for this long. By default there is no limit.
  void set_timeout(std::optional<Duration> timeout) { link_->set_timeout(timeout); }

  // Runs one or more statements with the simple protocol, and returns the result of the last one that returns rows, or else of
  // the last one.
  Task<Result<QueryResult>> query(std::string sql);
  // Runs the statements in one round trip and returns a result for each. Unless they contain BEGIN, they form one transaction.
  // After an error, the remaining statements are skipped; if BEGIN was among them, the caller must send ROLLBACK. Nothing is read
  // until all are sent, so only the last one may return a large result.
  Task<Result<std::vector<QueryResult>>> pipeline(std::vector<Statement> statements);
  // Sends `sql`, passes the results to `handler` without retaining them, and returns at ReadyForQuery. The server's errors go to
  // the handler.
  Task<Result<void>> execute(std::string sql, ResultHandler* handler);
  // Sends a CancelRequest for the running query on a separate connection. Rows that still arrive are discarded.
  Task<void> cancel();
  // Pending and later calls fail with kConnectionClosed.
  void close() { link_->stream().close(); }
  // Announces the end of the session, then closes. No call may be pending. Without it, a server with TLS logs the closing.
  Task<void> terminate();

  // Sends a command such as START_REPLICATION and waits for CopyBothResponse. After that, one receive() and one send() may be
  // pending at the same time.
  Task<Result<void>> begin_copy_both(std::string command);
  // Returns the next message if all of it has been received.
  Result<std::optional<Message>> take_message();
  // For receiving more bytes after take_message() has returned nullopt.
  database::Link& link() { return *link_; }
  // Sends complete messages (wire.h).
  Task<Result<void>> send(Bytes bytes) { return link_->send(std::move(bytes)); }

  // Returns whether any part of the last query's result was received.
  bool has_partial_result() const { return has_partial_result_; }
  // Returns a server parameter such as "server_version", or "" if it was not reported.
  std::string parameter(const std::string& name) const;
  const runtime::Endpoint& server() const { return address_.at; }
  bool is_encrypted() const { return link_->stream().is_encrypted(); }

 private:
  Connection(runtime::Environment& environment, ServerAddress address, std::unique_ptr<database::Link> link);

  Task<Result<void>> begin_tls(Deadline deadline);
  Task<Result<void>> start_up();
  // Handles one authentication request.
  Task<Result<void>> authenticate(ByteView request);
  // These return the response.
  Result<Bytes> begin_scram(std::string_view mechanisms);
  Task<Result<Bytes>> continue_scram(std::string_view challenge);
  Task<Result<Message>> read_message();
  // Sends `request` and passes the responses to `handler` until ReadyForQuery.
  Task<Result<void>> exchange(Bytes request, ResultHandler* handler);
  Task<Result<std::vector<QueryResult>>> collect(Bytes request);
  void store_parameter(ByteView fields);
  Result<void> dispatch(const Message& message, ResultHandler& handler);

  runtime::Environment& environment_;
  ServerAddress address_;
  std::unique_ptr<database::Link> link_;
  std::map<std::string, std::string, std::less<>> parameters_;
  int32_t backend_pid_ = 0;  // backend process ID; cancel() sends it with `secret_`
  int32_t secret_ = 0;
  bool is_started_ = false;
  bool is_channel_bound_ = false;
  bool has_partial_result_ = false;
  bool is_cancelled_ = false;
  std::vector<Cell> row_;
  std::optional<ScramLogin> scram_;  // set until the server has proved that it knows the password
};

}  // namespace weir::postgres
