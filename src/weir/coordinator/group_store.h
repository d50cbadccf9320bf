// The partitions of __consumer_offsets that this broker leads: finds the partition of a group and waits for writes to commit.
//
// Owner: GroupCoordinator.
//
// Shard: runs on the broker shard.
//
// Invariants: lookups return only partitions that are loaded and not closed. A partition can be unloaded at any suspension point,
// so pointers to partitions and groups must not be kept across an await.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "weir/coordinator/group_partition.h"
#include "weir/coordinator/group_services.h"
#include "weir/coordinator/runtime/coordinator_runtime.h"

namespace weir::coordinator {

// Errors: kInvalidGroupId for the groups in which SQL objects publish their offsets, which have no members.
Result<void> check_group_not_reserved(std::string_view group);

class GroupStore {
 public:
  GroupStore(RuntimeServices runtime_services, GroupServices services, GroupListener& listener);

  // Returns the runtime, which creates the topic and loads and unloads its partitions.
  CoordinatorRuntime& coordinator_runtime() { return runtime_; }

  // Returns the loaded partition that stores `group`. Errors: kNotCoordinator, kCoordinatorLoadInProgress.
  Result<GroupPartition*> partition_for(std::string_view group) const;
  // Returns the group, even if it is dead, or null if it does not exist. Propagates errors from partition_for().
  Result<GroupEntry*> find(std::string_view group) const;
  // Returns null if this broker does not lead the partition or is still loading it.
  GroupPartition* loaded_partition(PartitionIndex index) const {
    return static_cast<GroupPartition*>(runtime_.loaded_partition(index).get());
  }
  // Calls `visit(GroupPartition&)` for each partition, including those that are loading.
  template <typename Visit>
  void for_each_partition(Visit visit) const {
    for (const std::shared_ptr<CoordinatorPartition>& partition : runtime_.all_partitions())
      visit(static_cast<GroupPartition&>(*partition));
  }
  // Calls `visit(const GroupEntry&)` for each group. Returns false if some partitions are still loading.
  template <typename Visit>
  bool for_each_group(Visit visit) const {
    return runtime_.for_each([&](PartitionIndex, const CoordinatorPartition& partition) {
      for (const auto& [id, entry] : static_cast<const GroupPartition&>(partition).groups()) visit(*entry);
    });
  }

  // Calls `visit(PartitionIndex, const GroupPartition&)` for each partition that is loaded.
  template <typename Visit>
  void for_each_loaded_partition(Visit visit) const {
    (void)runtime_.for_each([&](PartitionIndex index, const CoordinatorPartition& partition) {
      visit(index, static_cast<const GroupPartition&>(partition));
    });
  }

  // Waits until a write is committed and applied. Errors: kCoordinatorNotAvailable (timed out), kNotCoordinator.
  Task<Result<void>> wait(std::shared_ptr<WriteOutcome> outcome) const;
  // Waits until the current state of a modern group is committed. Propagates errors from partition_for() and wait().
  Task<Result<void>> wait_committed(std::string group) const;
  // Overload for a group that was already looked up. `entry` is not used after the task first suspends.
  Task<Result<void>> wait_committed(const GroupEntry& entry) const;

 private:
  GroupServices services_;
  CoordinatorRuntime runtime_;
};

}  // namespace weir::coordinator
