// The client side of PostgreSQL's protocol version 3, using simple queries and text results.
//
// Owner: the caller. Only one query may run at a time; cancel() may be called while it runs.
//
// Format: "Frontend/Backend Protocol" in the PostgreSQL documentation.
//
// Invariants: results are passed to the handler message by message and are not retained.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "weir/auth/scram.h"
#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/runtime/environment.h"
#include "weir/shell/result_handler.h"

namespace weir::tls {
class Network;
}

namespace weir::shell {

using runtime::Task;

struct ServerAddress {
  runtime::Endpoint at;
  std::string user = "weir";
  std::string database = "weir";
  auth::Secret password = {};
  bool is_token_login = false;          // `password` is a token, sent as a cleartext password
  tls::Network* tls_network = nullptr;  // null: no TLS; must outlive the connection
};

class Connection {
 public:
  // Errors: any error from Network::connect(); kSaslAuthenticationFailed if a password is required but not set;
  // kUnsupportedFeature if the server lacks TLS or requires an unsupported authentication method; kMalformedFrame if it uses
  // another protocol; kInvalidRequest, with the server's message, if it rejects the connection.
  static Task<Result<std::unique_ptr<Connection>>> open(runtime::Environment* environment, ServerAddress address,
                                                        Deadline deadline);

  // Sends `sql`, passes the results to `handler`, and returns at ReadyForQuery. SQL errors go to the handler. Errors:
  // kConnectionClosed and kMalformedFrame, after which the connection is unusable.
  Task<Result<void>> execute(std::string sql, ResultHandler* handler);
  // Sends a CancelRequest for the running query on a separate connection. Rows that still arrive are discarded.
  Task<void> cancel();

  // Returns whether any part of the last query's result was received.
  bool has_partial_result() const { return has_partial_result_; }
  // Returns a server parameter such as "server_version", or "" if it was not reported.
  std::string parameter(const std::string& name) const;
  const runtime::Endpoint& server() const { return address_.at; }

 private:
  struct Message {
    char type = 0;
    ByteView fields;  // points into in_; valid until the next read
  };

  Connection(runtime::Environment& environment, ServerAddress address, std::unique_ptr<runtime::Stream> stream)
      : environment_(environment), address_(std::move(address)), stream_(std::move(stream)) {}

  Task<Result<void>> begin_tls();
  Task<Result<void>> start_up();
  // Handles one authentication request.
  Task<Result<void>> authenticate(ByteView request);
  Task<Result<Message>> read_message();
  Task<Result<void>> fill(size_t bytes);
  Task<Result<void>> send(Bytes bytes);
  void store_parameter(ByteView fields);
  // Passes one message to the handler.
  Result<void> dispatch(const Message& message, ResultHandler& handler);

  runtime::Environment& environment_;
  ServerAddress address_;
  std::unique_ptr<runtime::Stream> stream_;
  Bytes in_;
  size_t read_ = 0;  // bytes of in_ already consumed
  std::map<std::string, std::string, std::less<>> parameters_;
  int32_t backend_pid_ = 0;  // backend process ID; cancel() sends it with `secret_`
  int32_t secret_ = 0;
  bool is_started_ = false;
  bool has_partial_result_ = false;
  bool is_cancelled_ = false;
  std::vector<Cell> row_;
  std::optional<auth::ScramClient> scram_;  // set during authentication
};

}  // namespace weir::shell
