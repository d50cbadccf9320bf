// Warns about an alert whose notifications depend on the node that runs it.
#pragma once

#include <string>

namespace weir::sql {
struct Prepared;
}

namespace weir::engine {

// The warning for a CREATE ALERT statement when objects are shared. Empty for other statements. Does not quote the URL, which may
// be secret.
std::string loopback_webhook_warning(const sql::Prepared& prepared);

}  // namespace weir::engine
