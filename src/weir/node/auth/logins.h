// Reads a listener's SASL options: session lifetime, PLAIN users and OAUTHBEARER validation.
#pragma once

#include "weir/node/config.h"

namespace weir::node {

// Sets session_max, plain_users and bearer_rules. The listener's name and mechanisms must be set. Returns the configuration
// errors, each with its location.
Problems read_login_options(const Settings& settings, server::ListenerOptions& listener);

}  // namespace weir::node
