// The finalized feature levels of a cluster, and the requests that depend on them. Implemented in admin_cluster.cc.
#pragma once

#include <map>
#include <string>

#include "weir/client/cluster.h"

namespace weir::client {

using FeatureLevels = std::map<std::string, int16_t>;

// As any broker knows them. Features at level 0 are absent.
Task<Result<FeatureLevels>> finalized_features(Cluster& cluster, Patience patience);
// Errors: kInvalidUpdateVersion if a node does not support a level.
Task<Result<void>> upgrade_features(Cluster& cluster, FeatureLevels levels, bool validate_only, Patience patience);
// Needs metadata.version 33. Succeeds if the controller is not registered.
Task<Result<void>> unregister_controller(Cluster& cluster, BrokerId id, Patience patience);

}  // namespace weir::client
