// Plans replica assignments that balance replicas and leaders across nodes. Performs no I/O.
//
// Invariants:
// - No partition gets two replicas on one node. It spans fewer racks than before only to replace a lost or removed node.
// - Each balancing move reduces the difference in load between two nodes by two, so repeated plans end, even if each is cut
// short.
// - No node receives more than its free_bytes.
// - The plan is deterministic.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "weir/client/admin_cluster.h"

namespace weir::balance {

struct PlacementNode {
  BrokerId id;
  std::string rack;         // empty: no rack
  bool is_eligible = true;  // otherwise it gets no replicas, and its counts are not balanced
  bool is_lost = false;     // its replicas are replaced
  int64_t free_bytes = INT64_MAX;
  int64_t excess_bytes = 0;                    // to move to other nodes
  std::vector<size_t> excess_partitions = {};  // the candidates for that, as indexes in order of preference
};

// In the order in which a plan handles them.
enum class MoveReason : uint8_t { kNodeDown, kDiskUsage, kReplicationFactor, kRacks, kReplicaCount, kLeaderCount };

// kRepairOnly allows kNodeDown and kDiskUsage.
enum class Mobility : uint8_t { kFixed, kRepairOnly, kFree };

struct PartitionTraits {
  int64_t bytes = 0;
  Mobility mobility = Mobility::kFree;
  bool may_grow = true;
};

// A plan ends with the move that reaches a limit.
struct PlanLimits {
  size_t changes = SIZE_MAX;
  size_t replicas_per_node = SIZE_MAX;  // received
  int64_t bytes_per_node = INT64_MAX;
};

struct PlacementPlan {
  std::vector<client::Placement> reassignments;  // new assignments of the changed partitions, in input order
  std::vector<MoveReason> reasons;               // the first reason of each reassignment
  size_t new_replicas = 0;                       // number of replicas to create
  std::vector<client::Placement> unplaceable;    // partitions for which no node can take a required replica
};

// Handles every MoveReason. Partitions are raised to `replica_count` replicas, limited by the number of eligible nodes. `nodes`
// are sorted by ID; replicas on other nodes are not moved. `traits` is empty or parallel to `partitions`.
PlacementPlan plan_balance(const std::vector<PlacementNode>& nodes, const std::vector<client::Placement>& partitions,
                           size_t replica_count, std::vector<PartitionTraits> traits = {}, PlanLimits limits = {});

// Moves every replica on `leaving` to one of `nodes`, which must not include `leaving`. An internal topic that is on all of
// `nodes` already shrinks with the cluster, as it has grown with it.
PlacementPlan plan_removal(const std::vector<PlacementNode>& nodes, const std::vector<client::Placement>& partitions,
                           BrokerId leaving);

}  // namespace weir::balance
