// Reads the weir.http.oidc.* options.
#pragma once

#include <memory>

#include "weir/node/config.h"

namespace weir::node {

// Returns null if single sign-on is not configured.
std::shared_ptr<const oauth::OidcSettings> read_oidc_options(const Settings& settings, bool requires_authentication,
                                                             Problems& problems);

}  // namespace weir::node
