// Finds the files and environment variables that a statement would let the node use. Pure.
#pragma once

#include <string_view>

#include "weir/base/error.h"
#include "weir/connect/access.h"

namespace weir::engine {

// For a CREATE statement of a client that is not the node's owner. Errors: kPermissionDenied if it needs a list of `access` that
// is the owner's choice (connect/owner_access.h). The connectors apply the other lists.
Result<void> reject_owners_resources(std::string_view statement, const connect::AccessOptions& access);

}  // namespace weir::engine
