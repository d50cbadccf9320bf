// Plans replica assignments that balance replicas and leaders across nodes. Performs no I/O.
//
// Invariants:
// - No partition gets two replicas on one node, or spans fewer racks than before.
// - Each balancing move reduces the difference in load between two nodes by two, so no shorter plan gives the same balance.
// - The plan is deterministic.
#pragma once

#include <string>
#include <vector>

#include "weir/client/admin_cluster.h"

namespace weir::cli {

struct PlacementNode {
  BrokerId id;
  std::string rack;  // empty: no rack
};

struct PlacementPlan {
  std::vector<client::Placement> reassignments;  // new assignments of the changed partitions, in input order
  size_t new_replicas = 0;                       // number of replicas to create
  std::vector<client::Placement> unplaceable;    // partitions for which no node can take a required replica
};

// Raises each partition to `replica_count` replicas, limited by the number of nodes, then balances replicas, then leaders.
// `nodes` are the eligible nodes, sorted by ID. Replicas on other nodes are not moved.
PlacementPlan plan_balance(const std::vector<PlacementNode>& nodes, const std::vector<client::Placement>& partitions,
                           size_t replica_count);

// Moves every replica on `leaving` to one of `nodes`, which must not include `leaving`. An internal topic that is on all of
// `nodes` already shrinks with the cluster, as it has grown with it.
PlacementPlan plan_removal(const std::vector<PlacementNode>& nodes, const std::vector<client::Placement>& partitions,
                           BrokerId leaving);

}  // namespace weir::cli
