// The secret from which mock SCRAM credentials of nonexistent users are derived. All nodes of a cluster share it, so that
// comparing their challenges does not reveal which users exist.
#pragma once

#include "weir/node/node_context.h"
#include "weir/runtime/task.h"

namespace weir::node {

// The name of the secret's file in state_dir.
inline constexpr std::string_view kLoginSecretFile = "login.secret";

// Reads the secret, or creates it. If a new secret cannot be stored, a warning is logged and the secret is kept in memory until
// the next restart.
runtime::Task<Bytes> login_secret(NodeContext& context);

}  // namespace weir::node
