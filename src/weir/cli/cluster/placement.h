// Where the copies of partitions should lie, so that every node holds and leads as much as the others. Pure.
//
// Holds    - no partition gets two copies on one node, or lies in fewer racks than before
//          - a copy that is moved lessens the difference between two nodes by two: there is no shorter way to the same result
//          - the same question gives the same answer
#pragma once

#include <string>
#include <vector>

#include "weir/client/admin_cluster.h"

namespace weir::cli {

struct PlacementNode {
  BrokerId id;
  std::string rack;  // empty: none
};

struct PlacementPlan {
  std::vector<client::Placement> wanted;  // of the partitions that change, in the order in which they were given
  size_t copied = 0;                      // copies that must be made
  std::vector<client::Placement> stuck;   // partitions that find no node for a copy that they need
};

// Partitions with fewer than `copies` get more, as far as there are nodes; then copies are spread evenly, then leaders. `nodes`
// are those that may get copies, by id; copies on others stay where they are.
PlacementPlan plan_balance(const std::vector<PlacementNode>& nodes, const std::vector<client::Placement>& partitions,
                           size_t replica_count);

// Every copy that `leaving` holds goes to one of `nodes`, which does not name it.
PlacementPlan plan_removal(const std::vector<PlacementNode>& nodes, const std::vector<client::Placement>& partitions,
                           BrokerId leaving);

}  // namespace weir::cli
