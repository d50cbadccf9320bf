// What the doors for HTTP and SQL are given: who may come, and how they speak TLS.
#pragma once

#include "weir/auth/gate.h"
#include "weir/node/auth/encryption.h"

namespace weir::node {

struct Entrance {
  const auth::Gate& gate;
  const Encryption& encryption;  // for_doors(), once open
};

}  // namespace weir::node
