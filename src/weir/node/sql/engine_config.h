// The options of SQL, alerts and mail: what a person configured becomes what the engine is started with.
#pragma once

#include "weir/engine/engine.h"
#include "weir/node/settings.h"

namespace weir::node {

// `state_dir` holds when weir.state.dir is not set. `is_loopback_only`: nobody else reaches this node, so it may reach its own
// machine.
engine::EngineOptions choose_engine(const Settings& settings, const ConfigInput& input, const std::string& state_dir,
                                    bool is_loopback_only, Problems& problems);

}  // namespace weir::node
