// The access control and TLS that the HTTP and PostgreSQL services use.
#pragma once

#include "weir/auth/access_control.h"
#include "weir/node/auth/access_token_file.h"
#include "weir/node/auth/encryption.h"

namespace weir::node {

struct ServiceSecurity {
  const auth::AccessControl& access_control;
  const Encryption& encryption;  // its service_network() is valid after open()
  const AccessTokenFile& token_file;
};

}  // namespace weir::node
