// Where and how to connect to a PostgreSQL server, and the parser of connection URLs. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/auth/secret.h"
#include "weir/base/error.h"
#include "weir/runtime/network.h"

namespace weir::tls {
class Network;
}

namespace weir::postgres {

// The values of libpq's sslmode. As there, kRequire verifies the certificate chain if a CA file is given.
enum class SslMode : uint8_t { kDisable, kPrefer, kRequire, kVerifyCa, kVerifyFull };

struct ServerAddress {
  runtime::Endpoint at;
  std::string user = "weir";
  std::string database = "weir";
  auth::Secret password = {};
  bool is_token_login = false;  // `password` is a token, sent as a cleartext password
  // Permits MD5 and cleartext passwords in addition to SCRAM. A cleartext password is sent only over TLS or to a loopback
  // address.
  bool allows_legacy_passwords = false;
  bool offloads_scram = true;  // its key derivation takes milliseconds

  SslMode ssl_mode = SslMode::kDisable;
  // Local files. The caller checks that its user may read them.
  std::string ca_file = {};  // empty: the system's CAs
  std::string certificate_file = {};
  std::string key_file = {};
  // If set, TLS is required and configured by this network instead of the fields above. It must outlive the connection.
  tls::Network* tls_network = nullptr;

  std::string application_name = "weir";
  Duration connect_timeout = 10s;  // from the URL; the caller of Connection::open() derives its deadline from it
  std::vector<std::pair<std::string, std::string>> settings = {};  // further parameters of the startup message
};

// Parses postgres://USER@HOST[:PORT][/DATABASE][?NAME=VALUE&...]. The parameters are sslmode (default: prefer), sslrootcert,
// sslcert, sslkey, application_name, connect_timeout, options, user and dbname. Errors: kInvalidArgument, also for a password in
// the URL. Messages never contain the URL.
Result<ServerAddress> parse_url(std::string_view url);

// Adds the settings that make the text of values independent of the server's configuration: ISO dates, UTC, intervals in the
// default style, shortest exact floats and hexadecimal bytea.
void use_canonical_text(ServerAddress& address);

}  // namespace weir::postgres
