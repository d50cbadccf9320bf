// The default name of a process of `weir sql run --group`.
#pragma once

#include <string>

#include "weir/runtime/environment.h"
#include "weir/runtime/task.h"

namespace weir::node {

// The host's name and a random suffix. The name is kept in the file `member` of `dir`, so that it survives restarts and a change
// of the host's name. A copy of the directory on the same host gets a new name. Propagates disk errors.
runtime::Task<Result<std::string>> default_member_name(runtime::Environment* environment, std::string dir, std::string host);

}  // namespace weir::node
