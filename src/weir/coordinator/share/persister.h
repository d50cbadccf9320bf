// Asks for the state of share partitions, wherever it is kept: partition leaders read and write it, coordinators of share groups
// initialise and delete it.
//
// Owner    node. Shard    the broker shard.
// Errors   of all questions: what the one who keeps it says (state_book.h), and kCoordinatorNotAvailable when nobody could be
//          asked until the deadline; then it may have been done all the same.
#pragma once

#include "weir/coordinator/peers.h"
#include "weir/coordinator/share/share_coordinator.h"

namespace weir::coordinator::share {

class Persister {
 public:
  Persister(runtime::Environment& environment, ShareCoordinator& states, Peers& peers)
      : environment_(environment), states_(states), peers_(peers) {}

  // `start` is kNoOffset where no leader has read yet. Nor where nothing was initialised.
  Task<Result<SavedState>> read(ShareKey key, LeaderEpoch leader_epoch, rpc::Patience patience);
  Task<Result<void>> write(ShareKey key, int32_t state_epoch, LeaderEpoch leader_epoch, StateUpdate update,
                           rpc::Patience patience);
  Task<Result<void>> initialize(ShareKey key, int32_t state_epoch, Offset start, rpc::Patience patience);
  Task<Result<void>> remove(ShareKey key, rpc::Patience patience);
  // Without its batches. `start` is kNoOffset also where nothing was initialised.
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
