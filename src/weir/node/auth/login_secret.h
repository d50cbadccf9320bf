// What is behind the look of users that do not exist: all nodes of a cluster keep the same, so that none of them gives away who
// does.
#pragma once

#include "weir/node/node_context.h"
#include "weir/runtime/task.h"

namespace weir::node {

// In state_dir.
inline constexpr std::string_view kLoginSecretFile = "login.secret";

// Makes it where there is none. Where it cannot be kept it lasts until the next start; the log says so.
runtime::Task<Bytes> login_secret(NodeContext& context);

}  // namespace weir::node
