// Deals partitions out to the members of a share group, each to one or to several: all get about as much to do, and keep what
// they have where that is even.
#pragma once

#include "weir/coordinator/group/modern/target.h"

namespace weir::coordinator::share {

// "simple", as Kafka calls its own.
class SimpleAssignor final : public modern::Assignor {
 public:
  std::string_view name() const override { return "simple"; }
  // With at least as many members as partitions each member has one partition, of each topic when not all read the same; with
  // fewer each partition has one member.
  std::vector<modern::Partitions> assign(const modern::AssignmentSpec& spec) const override;
};

}  // namespace weir::coordinator::share
