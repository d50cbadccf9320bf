// The interface of the assignors, which compute a group's target assignment.
//
// An assignor is a pure function of the AssignmentSpec. It returns one assignment per member, in the same order, and only
// partitions that exist. Whether a partition may be assigned to several members depends on the group type; share groups allow it.
#pragma once

#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "weir/base/time.h"
#include "weir/coordinator/group/modern/partitions.h"

namespace weir::coordinator::modern {

struct MemberSpec {
  std::string_view id;
  std::optional<std::string_view> instance_id;
  std::vector<Uuid> topics;             // subscribed topics that exist; sorted
  const Partitions* current = nullptr;  // the current target; never null
};

struct AssignmentSpec {
  std::vector<MemberSpec> members;     // sorted by ID
  std::map<Uuid, int32_t> partitions;  // partition count of each subscribed topic
  bool is_homogeneous = false;         // all members subscribe to the same topics
};

class Assignor {
 public:
  virtual ~Assignor() = default;
  virtual std::string_view name() const = 0;
  virtual std::vector<Partitions> assign(const AssignmentSpec& spec) const = 0;
};

// Whether a new target assignment may be computed. Computations are at least `interval_ms` apart, so that 1,000 members joining
// at once cause only a few. `last` is the time of the previous computation; if it is unknown (0), no delay applies.
inline bool may_assign(TimestampMs last, int64_t interval_ms, TimestampMs now) {
  return last == 0 || interval_ms == 0 || now >= last + interval_ms;
}

}  // namespace weir::coordinator::modern
