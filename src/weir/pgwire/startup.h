// The startup phase of a connection: TLS, protocol negotiation and authentication, or a CancelRequest. It ends before
// AuthenticationOk, which Session sends together with anything left in Connection::out().
//
// Owner: Server.
#pragma once

#include <optional>
#include <string>

#include "weir/auth/credential_ref.h"
#include "weir/pgwire/connection.h"
#include "weir/pgwire/server.h"
#include "weir/pgwire/session_start.h"

namespace weir::pgwire {

class Startup {
 public:
  static constexpr size_t kStartupBytesMax = 10'000;   // as in PostgreSQL; also limits SASL messages
  static constexpr size_t kTokenBytesMax = 64 * 1024;  // limits the password message that carries a token

  // `is_owner_socket` is true if the connection came through the Unix socket that only the owner of this process can access.
  Startup(Server& server, Connection& connection, bool is_owner_socket)
      : server_(server), connection_(connection), out_(connection.out()), is_owner_socket_(is_owner_socket) {}

  // Returns nullopt if the connection was rejected, has ended, or carried a CancelRequest. Takes at most
  // Server::kAuthenticationTimeout.
  Task<std::optional<SessionStart>> run();
  void close() { connection_.close(); }
  // False if the user was deleted or the password has changed since the login.
  bool has_valid_credentials(const auth::Credentials& credentials) const {
    return !credential_ || credential_->is_still_valid(credentials);
  }
  // An unauthenticated connection may be closed to make room for others.
  bool is_unauthenticated() const { return is_unauthenticated_ && !connection_.closing().stop_requested(); }

 private:
  static Task<void> enforce_timeout(Startup* startup, runtime::StopToken stop);
  Task<bool> negotiate();
  Task<Result<void>> encrypt();
  Task<Result<void>> handle_startup_message(const Message* startup);
  Task<Result<void>> identify_client(std::string* user);
  // Takes a permit for the session of the identified client, or rejects it.
  Task<Result<void>> admit();
  // With token authentication, sets `user` to the token's subject.
  Task<Result<void>> authenticate(const auth::AccessControl* access_control, std::string* user);
  // While authentication is off: checks the access token if the client needs it. Returns whether the client is the owner.
  Task<Result<bool>> check_without_users(const std::string* user);
  // These return false if the credentials are wrong.
  Task<Result<bool>> authenticate_scram(const auth::Credentials* credentials, const std::string* user);
  Task<Result<bool>> authenticate_token(auth::BearerTokenValidator* provider, std::string* user);
  // Sends a FATAL error and returns it.
  Task<Result<void>> send_fatal(SqlState state, ErrorCode reason, std::string message);

  Server& server_;
  Connection& connection_;
  MessageWriter& out_;
  const bool is_owner_socket_;
  bool is_unauthenticated_ = true;
  std::vector<std::string> groups_;                // of the token
  std::optional<auth::CredentialRef> credential_;  // nullopt if no password was checked
  SessionStart start_;
  runtime::FairSemaphore::Permit session_permit_;
};

}  // namespace weir::pgwire
