// How long the logins of a listener last and whose tokens it takes, as the configuration says.
#pragma once

#include "weir/node/config.h"

namespace weir::node {

// Fills in session_max, plain_users and bearer_rules; its name and mechanisms are there. Problems: what cannot be, and where it
// is set.
Problems choose_logins(const Settings& settings, server::ListenerOptions& listener);

}  // namespace weir::node
