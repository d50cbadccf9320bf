// The client of the share coordinator. Partition leaders read and write share state; group coordinators initialize and delete it.
//
// Owner: the node.
//
// Shard: runs on the broker shard.
//
// Errors: propagates errors from the share coordinator (share_state_partition.h). Returns kCoordinatorNotAvailable if no attempt
// succeeded before the deadline; the request may still have taken effect.
#pragma once

#include "weir/coordinator/peers.h"
#include "weir/coordinator/share/share_coordinator.h"

namespace weir::coordinator::share {

class Persister {
 public:
  Persister(runtime::Environment& environment, ShareCoordinator& states, Peers& peers)
      : environment_(environment), states_(states), peers_(peers) {}

  // Returns the saved state. Its `start` is kNoOffset if no leader has read the partition yet or the state is not initialized.
  Task<Result<SavedState>> read(ShareKey key, LeaderEpoch leader_epoch, rpc::Patience patience);
  Task<Result<void>> write(ShareKey key, int32_t state_epoch, LeaderEpoch leader_epoch, StateUpdate update,
                           rpc::Patience patience);
  Task<Result<void>> initialize(ShareKey key, int32_t state_epoch, Offset start, rpc::Patience patience);
  Task<Result<void>> remove(ShareKey key, rpc::Patience patience);
  // Like read(), but returns the state without its batches.
  Task<Result<SavedState>> summary(ShareKey key, rpc::Patience patience);

 private:
  template <typename Request, typename Partition>
  auto send(ShareKey key, Partition partition, rpc::Patience patience)
      -> Task<Result<typename Request::Response::PartitionResult>>;

  runtime::Environment& environment_;
  ShareCoordinator& states_;
  Peers& peers_;
};

}  // namespace weir::coordinator::share
