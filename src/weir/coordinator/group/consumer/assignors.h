// The server-side assignors, with the same guarantees as Kafka's:
// - uniform: partition counts differ by at most one between members with the same subscription, and as few partitions as possible
//   are moved.
// - range: each member gets a contiguous range of each topic, ordered by instance ID and then member ID. Partition n of topics
//   with the same partition count goes to the same member, as joins require.
//
// Invariants: each partition of a subscribed topic is assigned to exactly one of its subscribers.
#pragma once

#include "weir/coordinator/group/modern/target.h"

namespace weir::coordinator::consumer {

class UniformAssignor final : public modern::Assignor {
 public:
  std::string_view name() const override { return "uniform"; }
  std::vector<modern::Partitions> assign(const modern::AssignmentSpec& spec) const override;
};

class RangeAssignor final : public modern::Assignor {
 public:
  std::string_view name() const override { return "range"; }
  std::vector<modern::Partitions> assign(const modern::AssignmentSpec& spec) const override;
};

}  // namespace weir::coordinator::consumer
