// The registered brokers, as far as the leader's choice of voters depends on them. A node that is not listed, such as a dedicated
// controller, has no rack and is not restricted.
//
// Owner: CoreState.
#pragma once

#include <string_view>
#include <vector>

#include "weir/raft/voter_set.h"

namespace weir::raft {

class Members {
 public:
  // Beyond this limit, the broker that was unregistered first is forgotten.
  static constexpr size_t kFormerMembersMax = 64;

  void update(const std::vector<Member>& members);

  // Returns "" if the node has no rack.
  std::string_view rack_of(BrokerId id) const;
  // Whether the broker with this directory was unregistered.
  bool has_left(const ReplicaKey& replica) const;
  // Whether the ID is registered with other directories only.
  bool contradicts(const ReplicaKey& replica) const;

 private:
  std::vector<Member> current_;
  std::vector<Member> former_;
};

}  // namespace weir::raft
