// For a group whose members are named by broker IDs: finds the members whose broker has left the cluster's metadata, and removes
// them from the group.
//
// A broker counts as absent only if both the coordinator and a witness, the other live broker with the lowest ID, omit it. All
// members therefore reach the same verdict, and one broker with stale metadata expels no member.
//
// Owner: GroupMember, one for each of its tasks. `cluster` outlives it.
#pragma once

#include <string>
#include <vector>

#include "weir/placement/coordinator_connection.h"

namespace weir::placement {

class BrokerLiveness {
 public:
  explicit BrokerLiveness(client::Cluster& cluster) : log_(cluster.environment().log), coordinator_(cluster), witness_(cluster) {}

  // Returns those of `members` whose broker is absent.
  runtime::Task<Result<std::vector<std::string>>> find_absent(runtime::Endpoint coordinator, std::vector<std::string> members,
                                                              runtime::StopToken stop);
  // Returns whether it has removed a member.
  runtime::Task<Result<bool>> remove_absent(runtime::Endpoint coordinator, std::string group, runtime::StopToken stop);

  void close();

 private:
  Logger log_;
  BrokerCaller coordinator_;
  BrokerCaller witness_;
};

}  // namespace weir::placement
