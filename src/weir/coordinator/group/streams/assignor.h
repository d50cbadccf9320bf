// The sticky task assignor of streams groups. It keeps each task on the member that already has the task's state, unless that
// would unbalance the load. No I/O.
//
// Invariants:
// - Each task is active on exactly one member.
// - A task's standby replicas never run in the same process as the active task. The number of standbys is the configured
//   value, limited by the number of processes.
// - A standby shares as few racks as possible with the task's other replicas. Apart from that, the members' loads are
//   approximately equal.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/coordinator/group/streams/tasks.h"
#include "weir/coordinator/group/streams/topology.h"

namespace weir::coordinator::streams {

struct MemberSpec {
  std::string_view id;
  std::string_view process;
  const AssignedTasks* current = nullptr;  // the current target; never null
  const TaskOffsets* offsets = nullptr;
  std::map<std::string_view, std::string_view> racks = {};  // the values of the rack-aware client tags
};

struct AssignmentSpec {
  std::vector<MemberSpec> members;
  const std::map<std::string, Subtopology>& subtopologies;
  int32_t standbys = 0;  // standby replicas per stateful task
};

// Returns one assignment per member, in the same order.
std::vector<AssignedTasks> assign(const AssignmentSpec& spec);

}  // namespace weir::coordinator::streams
