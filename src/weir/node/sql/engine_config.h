// Builds the engine's options from the SQL, alert and SMTP configuration.
#pragma once

#include "weir/engine/engine_options.h"
#include "weir/node/options.h"
#include "weir/node/settings.h"

namespace weir::node {

// `state_dir` is used unless weir.state.dir is set. `is_loopback_only` means that other machines cannot reach this node; alerts
// and connectors may then connect to loopback addresses, and connectors may use any file and variable.
engine::EngineOptions read_engine_options(const Settings& settings, const ConfigInput& input, const std::string& state_dir,
                                          bool is_loopback_only, Problems& problems);

// Returns an empty string if the configuration does not determine the host and the port of the web console.
std::string console_url_of(const HttpOptions& http);

}  // namespace weir::node
