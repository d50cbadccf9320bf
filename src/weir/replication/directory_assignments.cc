#include "weir/replication/directory_assignments.h"

#include <algorithm>

#include "weir/protocol/assign_replicas_to_dirs.h"
#include "weir/replication/partition_manager.h"

namespace weir::replication {

using protocol::AssignReplicasToDirsRequest;
using protocol::AssignReplicasToDirsResponse;

Uuid DirectoryAssignments::directory_of(const Partition& partition) const {
  return logs_.directories().at(logs_.directory_of(partition.name().topic, partition.name().partition)).id;
}

void DirectoryAssignments::check_assignment(const Partition& partition, const metadata::Partition& state) {
  const auto own = std::ranges::find(state.replicas, self_);
  const auto place = static_cast<size_t>(own - state.replicas.begin());
  if (place >= state.directories.size()) return;
  const Uuid recorded = state.directories[place];
  if (!has_multiple_dirs_ && (recorded == metadata::kDirectoryMigrating || recorded == metadata::kDirectoryUnassigned)) return;
  if (recorded == directory_of(partition)) return remove_partition(partition.id());
  on_log_dir_changed(partition.id());
}

void DirectoryAssignments::on_log_dir_changed(const PartitionId& partition) {
  pending_partitions_.insert(partition);
  has_pending_.set();
}

Task<void> DirectoryAssignments::run(metadata::ControllerLink& controller, runtime::StopToken stop) {
  for (;;) {
    const Result<void> woken = co_await has_pending_.wait(environment_.executor, Deadline::never(), stop);
    if (!woken) co_return;
    const bool done = co_await report(controller, stop);
    if (pending_partitions_.empty()) has_pending_.reset();
    if (done) continue;
    const Result<void> slept =
        co_await runtime::sleep_until(environment_.executor, environment_.executor.now() + kRetryBackoff, stop);
    if (!slept) co_return;
  }
}

// An assignment is not retried once it has a response, whatever its result. The next metadata change is compared again.
Task<bool> DirectoryAssignments::report(metadata::ControllerLink& controller, runtime::StopToken stop) {
  std::map<Uuid, std::map<Uuid, std::vector<PartitionIndex>>> found;
  std::vector<PartitionId> requested;
  for (const PartitionId& id : pending_partitions_) {
    if (requested.size() == kReplicasPerRequest) break;
    requested.push_back(id);
    const PartitionRef partition = partitions_.find(id.topic_id, id.index);
    if (partition) found[directory_of(*partition)][id.topic_id].push_back(id.index);
  }
  AssignReplicasToDirsRequest request;
  request.broker_id = self_;
  request.broker_epoch = epoch_;
  for (auto& [directory, topics] : found) {
    auto& row = request.directories.emplace_back();
    row.id = directory;
    for (auto& [topic, partitions] : topics) {
      auto& named = row.topics.emplace_back();
      named.topic_id = topic;
      for (const PartitionIndex index : partitions) named.partitions.push_back({.partition_index = index});
    }
  }
  if (!found.empty()) {
    const Deadline deadline = Deadline::at(environment_.executor.now() + kRequestTimeout);
    const Result<AssignReplicasToDirsResponse> response = co_await controller.send(std::move(request), {deadline, stop});
    if (!response || response->error_code != ErrorCode::kNone) co_return false;
  }
  for (const PartitionId& id : requested) pending_partitions_.erase(id);
  co_return true;
}

}  // namespace weir::replication
