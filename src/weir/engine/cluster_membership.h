// A node of a cluster, as its engine must know it.
#pragma once

#include <set>
#include <string>

#include "weir/base/ids.h"

namespace weir::engine {

struct ClusterMembership {
  BrokerId node;
  std::string address;       // where it answers SQL; empty: nowhere
  std::set<BrokerId> nodes;  // all that are registered with the cluster, this one among them
};

}  // namespace weir::engine
