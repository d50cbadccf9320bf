// Membership in the classic group that assigns workloads. Safety never depends on the group: two members may believe that they
// own a workload.
//
// Owner: one shard. `cluster` outlives the member.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/base/callback.h"
#include "weir/client/cluster.h"
#include "weir/placement/placement.h"

namespace weir::placement {

struct GroupOptions {
  std::string group;
  std::string member;  // the group instance ID
  int standbys = 1;    // for each unit
  // Members are named by their broker ID, and are removed from the group as soon as that broker leaves the cluster's metadata.
  bool members_are_brokers = false;
};

class GroupMember {
 public:
  // `on_change` is called when placement() or is_connected() may have changed.
  GroupMember(client::Cluster& cluster, GroupOptions options, Callback<> on_change);
  ~GroupMember();

  // Takes part in the group until `stop`, then leaves it. Retries all errors.
  runtime::Task<void> run(runtime::StopToken stop);

  // Both are cheap, and start a rebalance only if the change can affect the placement.
  void set_units(std::vector<Unit> units);
  void set_report(Report report);
  void request_rebalance();

  // The last placement that was received. Empty before the first.
  const Placement& placement() const;
  // Counts the placements that were received.
  uint64_t generation() const;
  // False before the first placement, and while the group may have expelled this member.
  bool is_connected() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace weir::placement
