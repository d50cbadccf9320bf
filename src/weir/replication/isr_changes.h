// Sends the ISR proposals of the partitions that this broker leads to the controller, batched in AlterPartition requests.
//
// Owner: Replication.
//
// Shard: the broker shard.
//
// Format: AlterPartition version 3 (KIP-497, KIP-903).
//
// Invariants:
// - At most one request is in flight, so requests cannot be reordered.
// - An ISR changes only through the metadata image, never through a response.
#pragma once

#include <set>

#include "weir/metadata/controller_link.h"
#include "weir/replication/partition.h"
#include "weir/runtime/event.h"

namespace weir::replication {

class PartitionManager;

class IsrChanges final : public IsrProposer {
 public:
  static constexpr size_t kPartitionsPerRequest = 1000;
  static constexpr Duration kRequestTimeout = 10s;
  static constexpr Duration kInitialBackoff = 50ms;
  static constexpr Duration kMaxBackoff = 1s;

  IsrChanges(runtime::Environment& environment, PartitionManager& partitions, BrokerId self)
      : environment_(environment), partitions_(partitions), self_(self) {}

  void schedule_proposal(const PartitionId& partition) override;
  void set_epoch(BrokerEpoch epoch) { epoch_ = epoch; }
  // Runs until `stop` is requested.
  runtime::Task<void> run(metadata::ControllerLink& controller, runtime::StopToken stop);

 private:
  struct PendingProposal {
    PartitionId partition;
    IsrProposal proposal;
  };
  std::vector<PendingProposal> collect_proposals();
  // Returns false if a partition failed and may need a retry.
  runtime::Task<bool> send(metadata::ControllerLink& controller, const std::vector<PendingProposal>& requested,
                           runtime::StopToken stop);

  runtime::Environment& environment_;
  PartitionManager& partitions_;
  BrokerId self_;
  BrokerEpoch epoch_ = kNoBrokerEpoch;
  std::set<PartitionId> pending_partitions_;
  runtime::Event has_pending_;
};

}  // namespace weir::replication
