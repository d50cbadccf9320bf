// The assignors of the server: `uniform` and `range`, with the results that Kafka's promise.
//
//   uniform  as many partitions for each as for the others, give or take one, and as few moved as that allows
//   range    of each topic a run of neighbours, in the order of instance ids, then member ids: partition n of topics with the
//            same count goes to the same member, which joins need
// Holds    each partition of a topic that somebody reads goes to one member that reads it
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
