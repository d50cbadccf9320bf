// --command-config: a client.properties as Kafka's own tools take it, for who we are.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "weir/auth/client_login.h"
#include "weir/base/error.h"
#include "weir/tls/settings.h"

namespace weir::command {

struct ClientSecurity {
  std::shared_ptr<const auth::Identity> identity;  // null: nobody asks; auth::asking_from before it is used
  std::optional<tls::Settings> tls;                // none: in the clear
  std::string bootstrap;                           // bootstrap.servers; may be empty
};

// Reads security.protocol, sasl.mechanism, sasl.jaas.config, ssl.* and, for OAUTHBEARER, what oauth/options.h reads; what else is
// there belongs to other programs. Errors: kInvalidArgument, with the file's name and no value of a password.
Result<ClientSecurity> read_client_security(const std::string& path);

}  // namespace weir::command
