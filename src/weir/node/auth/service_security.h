// What the doors for HTTP and SQL are given: who may come, and how they speak TLS.
#pragma once

#include "weir/auth/access_control.h"
#include "weir/node/auth/encryption.h"

namespace weir::node {

struct ServiceSecurity {
  const auth::AccessControl& access_control;
  const Encryption& encryption;  // for_doors(), once open
};

}  // namespace weir::node
