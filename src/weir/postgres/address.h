// Where and how to connect to a PostgreSQL server, and the parser of connection URLs. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/database/address.h"

namespace weir::tls {
class Network;
}

namespace weir::postgres {

using database::SslMode;
// The values of libpq's channel_binding and target_session_attrs.
enum class ChannelBinding : uint8_t { kDisable, kPrefer, kRequire };
enum class SessionTarget : uint8_t { kAny, kReadWrite, kReadOnly, kPrimary, kStandby, kPreferStandby };

struct ServerAddress : database::Address {
  SessionTarget session_target = SessionTarget::kAny;  // for connect_to_any_host()
  bool is_token_login = false;                         // `password` is a token, sent as a cleartext password
  // Permits MD5 and cleartext passwords in addition to SCRAM. A cleartext password is sent only over TLS or to a loopback
  // address.
  bool allows_legacy_passwords = false;
  bool offloads_scram = true;     // its key derivation takes milliseconds
  bool applies_saslprep = false;  // PostgreSQL stores passwords so, but Kafka and Weir do not
  ChannelBinding channel_binding = ChannelBinding::kDisable;

  // If set, TLS is required and configured by this network instead of ssl_mode. It must outlive the connection.
  tls::Network* tls_network = nullptr;

  std::string application_name = "weir";
  std::vector<std::pair<std::string, std::string>> settings = {};  // further parameters of the startup message
};

// Parses postgres://USER@HOST[:PORT][,...][/DATABASE][?NAME=VALUE&...]. The defaults are libpq's, except that the session target
// of several hosts is the primary. Errors: kInvalidArgument, also for a password in the URL. Messages never contain the URL.
Result<ServerAddress> parse_url(std::string_view url);

// Adds the settings that make the text of values independent of the server's configuration: ISO dates, UTC, intervals in the
// default style, shortest exact floats and hexadecimal bytea.
void use_canonical_text(ServerAddress& address);

}  // namespace weir::postgres
