// Finds a free port at or above a preferred one.
#pragma once

#include "weir/node/options.h"
#include "weir/runtime/environment.h"

namespace weir::node {

// Returns `options.bind`. If `options.next_free_port` is set, skips up to kHttpPortsTried ports that are in use.
runtime::Task<runtime::Endpoint> free_endpoint(runtime::Environment* environment, HttpOptions options);

}  // namespace weir::node
