// The identity of a node and the members of its cluster, as the engine needs them.
#pragma once

#include <set>
#include <string>

#include "weir/base/ids.h"

namespace weir::engine {

struct ClusterMembership {
  BrokerId node;
  std::string address;       // the node's SQL listener; empty if it has none
  std::set<BrokerId> nodes;  // all registered nodes, including this one
};

}  // namespace weir::engine
