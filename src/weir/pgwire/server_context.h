// The services that the server needs from its node: authentication, TLS and a runner for sessions.
#pragma once

#include <memory>

#include "weir/auth/access_control.h"
#include "weir/auth/access_token.h"
#include "weir/pgwire/connection.h"
#include "weir/pgwire/session_start.h"

namespace weir::pgwire {

// Runs authenticated sessions, either in this process or by relaying their bytes to another one.
class SessionRunner {
 public:
  virtual ~SessionRunner() = default;
  // Returns when the session has ended. Closing `connection` ends it.
  virtual Task<void> serve_session(Connection* connection, SessionStart start) = 0;
  // Handles a CancelRequest. Does nothing unless both `pid` and `secret` match a session.
  virtual Task<void> cancel(int32_t pid, int32_t secret) = 0;
};

class ServerContext {
 public:
  virtual ~ServerContext() = default;
  // Null when authentication is off.
  virtual const auth::AccessControl* access_control() const = 0;
  // While authentication is off, the password of the clients that its rules do not exempt. Null if none is required.
  virtual const auth::AccessToken* access_token() const { return nullptr; }
  // Whether the node has a certificate.
  virtual bool can_encrypt() const = 0;
  // Wraps `plain` in TLS.
  virtual std::unique_ptr<runtime::Stream> encrypt(std::unique_ptr<runtime::Stream> plain) = 0;
  virtual SessionRunner& session_runner() = 0;
};

}  // namespace weir::pgwire
