// Reports the log directory of each local replica to the controller when it differs from the metadata, using AssignReplicasToDirs
// (KIP-858).
//
// Owner: Replication.
//
// Shard: the broker shard.
//
// Invariants:
// - With a single log directory, which the controller knows from the broker registration, only replicas of a replaced disk are
//   reported.
// - Directories are looked up when the request is built, so a replica that was deleted meanwhile is not reported.
#pragma once

#include <set>

#include "weir/metadata/controller_link.h"
#include "weir/replication/partition.h"
#include "weir/runtime/event.h"
#include "weir/storage/log_manager.h"

namespace weir::replication {

class PartitionManager;

class DirectoryAssignments {
 public:
  static constexpr size_t kReplicasPerRequest = 2000;
  static constexpr Duration kRequestTimeout = 10s;
  static constexpr Duration kRetryBackoff = 1s;  // delay before retrying after an error

  DirectoryAssignments(runtime::Environment& environment, PartitionManager& partitions, const storage::LogManager& logs,
                       BrokerId self)
      : environment_(environment),
        partitions_(partitions),
        logs_(logs),
        self_(self),
        has_multiple_dirs_(logs.directories().size() > 1) {}

  // Schedules a report if `state`, the metadata of a local partition, names another directory.
  void check_assignment(const Partition& partition, const metadata::Partition& state);
  // Schedules a report for a partition whose log has moved.
  void on_log_dir_changed(const PartitionId& partition);
  void remove_partition(const PartitionId& partition) { pending_partitions_.erase(partition); }
  void set_epoch(BrokerEpoch epoch) { epoch_ = epoch; }
  bool empty() const { return pending_partitions_.empty(); }
  // Runs until `stop` is requested.
  runtime::Task<void> run(metadata::ControllerLink& controller, runtime::StopToken stop);

 private:
  Uuid directory_of(const Partition& partition) const;
  runtime::Task<bool> report(metadata::ControllerLink& controller, runtime::StopToken stop);

  runtime::Environment& environment_;
  PartitionManager& partitions_;
  const storage::LogManager& logs_;
  BrokerId self_;
  bool has_multiple_dirs_;
  BrokerEpoch epoch_ = kNoBrokerEpoch;
  std::set<PartitionId> pending_partitions_;
  runtime::Event has_pending_;
};

}  // namespace weir::replication
