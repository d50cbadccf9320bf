// Reads the placement of a group from outside, through DescribeGroups. For tools: it needs no running SQL engine.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/client/cluster.h"
#include "weir/placement/placement.h"

namespace weir::placement {

struct GroupDescription {
  // A coordinator returns reports and assignments only between rebalances. If this is set, only `placement.members` is filled.
  bool is_rebalancing = false;
  Placement placement = {};
  std::vector<Unit> units = {};  // as the group leader knew them
  // By member, as of the last rebalance. Workloads and flags are a few seconds old at most; sizes are within a factor of two.
  std::map<std::string, Report> reports = {};
};

// Waits up to a second for a rebalance to end. A group that does not exist has no members.
//
// Errors: kGroupAuthorizationFailed; kInconsistentGroupProtocol if it is another kind of group; kUnsupportedVersion and
// kMalformedFrame if its data cannot be decoded; those of client::Cluster.
runtime::Task<Result<GroupDescription>> describe_group(client::Cluster& cluster, std::string group, rpc::Patience patience);

}  // namespace weir::placement
