// What the members of a streams group run: a task is a part of the topology (a subtopology) for one partition number of its
// source topics.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "weir/base/ids.h"

namespace weir::coordinator::streams {

struct TaskId {
  std::string subtopology;
  PartitionIndex partition;
  friend auto operator<=>(const TaskId&, const TaskId&) = default;
};

enum class Role : uint8_t {
  kActive,   // reads, computes and writes: one member at a time
  kStandby,  // keeps a copy of the state, so that it can take over quickly
  kWarmup,   // fetches the state before it becomes active; no assignor of Kafka 4.3 gives any
};

// One thing that a member does or is to do.
struct AssignedTask {
  Role role = Role::kActive;
  TaskId task;
  friend auto operator<=>(const AssignedTask&, const AssignedTask&) = default;
};

// Sorted, each once.
using AssignedTasks = std::vector<AssignedTask>;

// From rows {subtopology_id, partitions} of a message or record.
template <typename Rows>
void add_tasks(AssignedTasks& assigned_tasks, Role role, const Rows& rows) {
  for (const auto& row : rows) {
    for (const PartitionIndex partition : row.partitions) assigned_tasks.push_back({role, {row.subtopology_id, partition}});
  }
}

inline AssignedTasks sorted(AssignedTasks assigned_tasks) {
  std::ranges::sort(assigned_tasks);
  const auto duplicates = std::ranges::unique(assigned_tasks);
  assigned_tasks.erase(duplicates.begin(), duplicates.end());
  return assigned_tasks;
}

// Into such rows, one for each subtopology.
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
