// Reads a node's roles, and the nodes that it joins or forms a cluster with, from the configuration.
#pragma once

#include "weir/node/config.h"
#include "weir/node/listeners.h"

namespace weir::node {

// Fills in `join`, `seeds`, `is_broker` and the quorum's voting options of chosen.options, whose node ID must be set. The list of
// nodes is the first that is given of --join, controller.quorum.voters and controller.quorum.bootstrap.servers.
void choose_cluster(const Settings& settings, const ChosenListeners& ours, Configuration& chosen, Problems& problems);

}  // namespace weir::node
