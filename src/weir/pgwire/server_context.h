// What the server needs from its node: authentication, TLS, and a place to run sessions.
#pragma once

#include <memory>

#include "weir/auth/access_control.h"
#include "weir/pgwire/connection.h"
#include "weir/pgwire/session_start.h"

namespace weir::pgwire {

// Where a session runs after its login: in this process, or in another one to which its bytes are relayed.
class SessionRunner {
 public:
  virtual ~SessionRunner() = default;
  // Returns when the session has ended. Closing `connection` ends it.
  virtual Task<void> serve_session(Connection* connection, SessionStart start) = 0;
  // A CancelRequest. Does nothing unless both numbers match a session.
  virtual Task<void> cancel(int32_t pid, int32_t secret) = 0;
};

class ServerContext {
 public:
  virtual ~ServerContext() = default;
  // Checks logins. Null: no authentication is required.
  virtual const auth::AccessControl* access_control() const = 0;
  // False: there is no certificate.
  virtual bool can_encrypt() const = 0;
  // The rest of `plain` with TLS.
  virtual std::unique_ptr<runtime::Stream> encrypt(std::unique_ptr<runtime::Stream> plain) = 0;
  virtual SessionRunner& session_runner() = 0;
};

}  // namespace weir::pgwire
