// The tasks of a streams group. A task is one subtopology for one partition number of its source topics.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/coordinator/group/modern/partitions.h"

namespace weir::coordinator::streams {

struct TaskId {
  std::string subtopology;
  PartitionIndex partition;
  friend auto operator<=>(const TaskId&, const TaskId&) = default;
};

// The sum of the changelog offsets of each task whose state a member has on disk.
using TaskOffsets = std::map<TaskId, int64_t>;

enum class Role : uint8_t {
  kActive,   // processes records; runs on one member at a time
  kStandby,  // maintains a replica of the state for fast failover
  kWarmup,   // restores the state before becoming active; never assigned by Kafka 4.4
};

// A task and the role in which a member runs it.
struct AssignedTask {
  Role role = Role::kActive;
  TaskId task;
  friend auto operator<=>(const AssignedTask&, const AssignedTask&) = default;
};

// A sorted list of tasks without duplicates.
using AssignedTasks = std::vector<AssignedTask>;

// Adds the {subtopology_id, partitions} rows of a message or record.
template <typename Rows>
void add_tasks(AssignedTasks& assigned_tasks, Role role, const Rows& rows) {
  for (const auto& row : rows) {
    for (const PartitionIndex partition : row.partitions) assigned_tasks.push_back({role, {row.subtopology_id, partition}});
  }
}

inline AssignedTasks sorted(AssignedTasks assigned_tasks) {
  modern::sort_unique(assigned_tasks);
  return assigned_tasks;
}

// Converts the tasks with `role` to {subtopology_id, partitions} rows, one per subtopology.
template <typename Row>
std::vector<Row> by_subtopology(const AssignedTasks& assigned_tasks, Role role) {
  std::vector<Row> rows;
  for (const AssignedTask& assigned : assigned_tasks) {
    if (assigned.role != role) continue;
    if (rows.empty() || rows.back().subtopology_id != assigned.task.subtopology)
      rows.emplace_back().subtopology_id = assigned.task.subtopology;
    rows.back().partitions.push_back(assigned.task.partition);
  }
  return rows;
}

}  // namespace weir::coordinator::streams
