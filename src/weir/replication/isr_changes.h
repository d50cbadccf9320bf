// Puts what leaders here want of their in-sync sets to the controller: AlterPartition, one request at a time for all partitions.
//
// Owner    Replication.
// Shard    the broker shard.
// Format   AlterPartition 3 (KIP-497, KIP-903)
// Holds    - at most one request is under way: a later one cannot overtake it
//          - the answer changes no in-sync set: the image does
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
  static constexpr Duration kRequestTimeout = 10s;  // with the controller
  static constexpr Duration kInitialBackoff = 50ms;
  static constexpr Duration kMaxBackoff = 1s;

  IsrChanges(runtime::Environment& environment, PartitionManager& partitions, BrokerId self)
      : environment_(environment), partitions_(partitions), self_(self) {}

  void consider(const PartitionId& partition) override;
  void set_epoch(BrokerEpoch epoch) { epoch_ = epoch; }
  // Until `stop`.
  runtime::Task<void> run(metadata::ControllerLink& controller, runtime::StopToken stop);

 private:
  struct PendingProposal {
    PartitionId partition;
    IsrProposal proposal;
  };
  std::vector<PendingProposal> collect();
  // Whether nobody has to be asked again because of an error.
  runtime::Task<bool> send(metadata::ControllerLink& controller, const std::vector<PendingProposal>& requested,
                           runtime::StopToken stop);

  runtime::Environment& environment_;
  PartitionManager& partitions_;
  BrokerId self_;
  BrokerEpoch epoch_ = kNoBrokerEpoch;
  std::set<PartitionId> due_;
  runtime::Event has_due_;
};

}  // namespace weir::replication
