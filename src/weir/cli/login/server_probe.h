// What `weir login` asks a server, step by step: nothing secret goes to one before its authority is known to be right.
#pragma once

#include <string>
#include <vector>

#include "weir/auth/client_login.h"
#include "weir/base/error.h"
#include "weir/runtime/environment.h"
#include "weir/tls/settings.h"

namespace weir::cli {

// Who signed the certificate that a server shows.
struct ServerCa {
  std::string name;         // as certificate.h writes it; empty when the chain reaches none
  std::string fingerprint;  // SHA-256: "3F:A0:..."
  std::string pem;
  bool is_system_trusted = false;  // by this machine
};
// Errors: those of tls::chain_of_server.
runtime::Task<Result<ServerCa>> fetch_server_ca(runtime::Environment env, runtime::Endpoint server);

// How it takes logins, the likeliest first; none: it asks nobody. Errors: why `tls` does not lead there;
// kUnsupportedSaslMechanism: it takes none that we know.
runtime::Task<Result<std::vector<std::string>>> fetch_mechanisms(runtime::Environment env, runtime::Endpoint server,
                                                                 tls::Settings tls);

// Logs in by the first of `mechanisms` by which the server takes `user`: not every user has a password for each of them. Errors:
// kSaslAuthenticationFailed, and those of the connection.
runtime::Task<Result<auth::Identity>> authenticate_at(runtime::Environment env, runtime::Endpoint server, tls::Settings tls,
                                                      std::vector<std::string> mechanisms, std::string user,
                                                      auth::Secret password);

}  // namespace weir::cli
