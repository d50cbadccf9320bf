// Finds settings that are valid but cannot take effect as written. They cause warnings, not errors, so that a configuration file
// keeps starting after an upgrade.
#pragma once

#include <string>
#include <vector>

#include "weir/base/time.h"
#include "weir/node/config.h"

namespace weir::node {

// The interval between broker heartbeats. A session always spans at least two of them.
Duration choose_heartbeat_interval(const Settings& settings, std::vector<std::string>& warnings);

// Adds warnings about options for listeners that do not exist or do not use them, and about values that Weir cannot apply.
void warn_of_ignored_settings(const Settings& settings, const NodeOptions& options, std::vector<std::string>& warnings);

}  // namespace weir::node
