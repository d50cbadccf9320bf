// A connection that plain code can wait for: each call runs the loop of this thread until it is done.
//
// Owner    the shell. Ctrl-C ends the question under way, not the program; a second one ends that.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "weir/auth/client_login.h"
#include "weir/runtime/real/process.h"
#include "weir/shell/connection.h"
#include "weir/tls/certificate_reloader.h"
#include "weir/tls/network.h"

namespace weir::shell {

class Client {
 public:
  Client();
  ~Client();

  // From now on it speaks TLS. Errors: what is wrong with the files that are named.
  Result<void> use_tls(const tls::Settings& settings);
  // From now on each connection is made with a new token of `identity`, where it has tokens.
  void use_tokens(std::shared_ptr<const auth::Identity> identity) { identity_ = std::move(identity); }
  // Errors: those of Connection::open, and of TokenSource::next.
  Result<void> connect(ServerAddress address, Duration timeout);
  // As Connection::ask. A connection that was lost is made again; then what only reads is asked again, unless a part of the
  // answer was told. What takes longer than `patience` is cancelled. Errors: kCancelled (Ctrl-C); kConnectionClosed.
  Result<void> execute(std::string sql, bool is_read_only, ResultHandler& handler,
                       std::optional<Duration> timeout = std::nullopt);

  // Whether Ctrl-C was pressed while nothing was asked; forgets it.
  static bool take_interrupt();
  const Connection& connection() const { return *connection_; }

 private:
  struct PendingQuery;
  Result<void> execute_once(const std::string& sql, ResultHandler& handler, std::optional<Duration> timeout);

  runtime::RealProcess process_;
  std::unique_ptr<tls::CertificateReloader> keeper_;
  std::unique_ptr<tls::Network> secure_;
  std::shared_ptr<const auth::Identity> identity_;
  ServerAddress address_;
  std::unique_ptr<Connection> connection_;
};

}  // namespace weir::shell
