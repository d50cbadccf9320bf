// Reads credentials and TLS settings from a client.properties file (--command-config), as Kafka's tools do.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "weir/auth/client_login.h"
#include "weir/base/error.h"
#include "weir/tls/settings.h"

namespace weir::command {

struct ClientSecurity {
  std::shared_ptr<const auth::Identity> identity;  // null: no authentication; pass to auth::bind_identity before use
  std::optional<tls::Settings> tls;                // nullopt: plaintext
  std::string bootstrap;                           // bootstrap.servers; may be empty
};

// Reads security.protocol, sasl.mechanism, sasl.jaas.config, ssl.* and, for OAUTHBEARER, the options of oauth/options.h. Other
// properties are ignored. Errors: kInvalidArgument; the message names the file and never contains a password.
Result<ClientSecurity> read_client_security(const std::string& path);

}  // namespace weir::command
