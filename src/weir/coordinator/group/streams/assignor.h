// The sticky task assignor of streams groups: tasks stay with their state as far as the load allows. A pure function.
//
// Invariants:
// - Each task is active on exactly one member.
// - A task's standbys run in other processes than the active task. Their number is as configured, limited by the number of
//   processes.
// - The members' loads are approximately equal.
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
};

struct AssignmentSpec {
  std::vector<MemberSpec> members;
  const std::map<std::string, Subtopology>& subtopologies;
  int32_t standbys = 0;  // standby replicas per stateful task
};

// Returns one assignment per member, in the same order.
std::vector<AssignedTasks> assign(const AssignmentSpec& spec);

}  // namespace weir::coordinator::streams
