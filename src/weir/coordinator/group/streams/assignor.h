// Which member of a streams group runs which tasks. Tasks stay where their state is, as far as the load allows.
//
// Pure. Property: each task is active at one member; standby tasks lie in other processes than the active one, as many as asked
// for or as there are processes; members' loads differ by little.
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
  const AssignedTasks* now = nullptr;  // what it is to have until now; never null
};

struct AssignmentSpec {
  std::vector<MemberSpec> members;
  const std::map<std::string, Subtopology>& subtopologies;
  int32_t standbys = 0;  // copies of each task's state
};

// For each member, in their order.
std::vector<AssignedTasks> assign(const AssignmentSpec& spec);

}  // namespace weir::coordinator::streams
