// Finds the views that keep an object from advancing. Its job knows only the state of the views that it reads directly.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/job/deployment_status.h"

namespace weir::engine {

struct StoppedInput {
  std::string view;
  std::string_view state;  // "paused" or "stopped"
};

// The views at any level below the object that are paused or have failed, except those that only share the pause of another.
std::vector<StoppedInput> stopped_inputs_of(const DeploymentStatus& deployment, std::string_view name);

}  // namespace weir::engine
