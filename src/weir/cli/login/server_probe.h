// The requests that `weir login` sends to a server. No credentials are sent until the server's CA has been verified.
#pragma once

#include <string>
#include <vector>

#include "weir/auth/client_login.h"
#include "weir/base/error.h"
#include "weir/runtime/environment.h"
#include "weir/tls/settings.h"

namespace weir::cli {

// The root CA of a server's certificate chain.
struct ServerCa {
  std::string name;         // subject, formatted as in certificate.h; empty if the chain has no root
  std::string fingerprint;  // SHA-256: "3F:A0:..."
  std::string pem;
  bool is_system_trusted = false;  // whether the CA is in the system trust store
};
// Propagates errors from tls::fetch_server_chain().
runtime::Task<Result<ServerCa>> fetch_server_ca(runtime::Environment env, runtime::Endpoint server);

// Returns the server's password mechanisms in order of preference, or none if it does not require authentication. Errors: TLS
// connection errors; kUnsupportedSaslMechanism if it offers no password mechanism.
runtime::Task<Result<std::vector<std::string>>> fetch_mechanisms(runtime::Environment env, runtime::Endpoint server,
                                                                 tls::Settings tls);

// Tries each of `mechanisms` in turn, because a user may have credentials for only some of them. Errors:
// kSaslAuthenticationFailed, and connection errors.
runtime::Task<Result<auth::Identity>> authenticate_at(runtime::Environment env, runtime::Endpoint server, tls::Settings tls,
                                                      std::vector<std::string> mechanisms, std::string user,
                                                      auth::Secret password);

}  // namespace weir::cli
