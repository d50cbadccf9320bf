// The assignor of share groups. It balances the load, may assign a partition to several members, and keeps existing assignments
// where the balance allows.
#pragma once

#include "weir/coordinator/group/modern/target.h"

namespace weir::coordinator::share {

// Has the same name as Kafka's assignor, "simple".
class SimpleAssignor final : public modern::Assignor {
 public:
  std::string_view name() const override { return "simple"; }
  // With at least as many members as partitions, each member gets one partition (one per topic if subscriptions differ).
  // Otherwise each partition gets one member.
  std::vector<modern::Partitions> assign(const modern::AssignmentSpec& spec) const override;
};

}  // namespace weir::coordinator::share
