// A blocking wrapper around Connection. Each call runs this thread's event loop until it completes.
//
// Owner: the shell. Ctrl-C cancels the running query; a second Ctrl-C exits the program.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "weir/auth/client_login.h"
#include "weir/postgres/connection.h"
#include "weir/runtime/real/process.h"
#include "weir/shell/result_handler.h"
#include "weir/tls/certificate_reloader.h"
#include "weir/tls/network.h"

namespace weir::shell {

using postgres::Connection;
using postgres::ServerAddress;

class Client {
 public:
  Client();
  ~Client();

  // Enables TLS for later connections. Fails if the files in `settings` cannot be loaded.
  Result<void> use_tls(const tls::Settings& settings);
  // Makes each later connection authenticate with a fresh token, if `identity` has a token source.
  void use_tokens(std::shared_ptr<const auth::Identity> identity) { identity_ = std::move(identity); }
  // Propagates errors from Connection::open() and TokenSource::next().
  Result<void> connect(ServerAddress address, Duration timeout);
  // Like Connection::execute, but cancels the query after `timeout`. If the connection is lost, it reconnects and retries a
  // read-only query, unless part of the result was already delivered. Errors: kCancelled (Ctrl-C); kConnectionClosed.
  Result<void> execute(std::string sql, bool is_read_only, ResultHandler& handler,
                       std::optional<Duration> timeout = std::nullopt);

  // Returns whether Ctrl-C was pressed while no query was running, and clears the signal.
  static bool take_interrupt();
  const Connection& connection() const { return *connection_; }

 private:
  struct PendingQuery;
  Result<void> execute_once(const std::string& sql, ResultHandler& handler, std::optional<Duration> timeout);

  runtime::RealProcess process_;
  std::unique_ptr<tls::CertificateReloader> reloader_;
  std::unique_ptr<tls::Network> tls_network_;
  std::shared_ptr<const auth::Identity> identity_;
  ServerAddress address_;
  std::unique_ptr<Connection> connection_;
};

}  // namespace weir::shell
