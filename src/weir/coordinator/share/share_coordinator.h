// Keeps the state of share partitions whose partition of __share_group_state this broker leads: the share coordinator of KIP-932.
//
// Owner    node; subscribes to the metadata service after the PartitionManager.
// Shard    the broker shard.
// Errors   of book_of() and coordinator_of(): those of Keeper.
#pragma once

#include "weir/coordinator/runtime/coordinator_runtime.h"
#include "weir/coordinator/share/options.h"
#include "weir/coordinator/share/share_state_partition.h"
#include "weir/storage/log_manager.h"

namespace weir::coordinator::share {

class ShareStates final : public metadata::MetadataSubscriber {
 public:
  ShareStates(KeeperPlace place, storage::LogManager& logs, const Options& options);

  void be_guest_of(Peers& peers) { keeper_.be_guest_of(peers); }
  // Begins to cut what is not needed any more from the topic, every now and then.
  void start() { tasks_.spawn(&ShareStates::prune, this); }
  void resign();
  // Resolves when no task of ours is left; after resign().
  Task<void> stop();

  Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override;

  // Of ShareKey::text().
  Task<Result<BrokerId>> coordinator_of(std::string key) { return keeper_.coordinator_of(std::move(key)); }
  Result<std::shared_ptr<StateBook>> book_of(const ShareKey& key) const;

 private:
  static Task<void> prune(ShareStates* self);
  Task<void> prune_one(std::shared_ptr<StateBook> book);

  KeeperPlace place_;
  storage::LogManager& logs_;
  const Duration prune_interval_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
  Keeper keeper_;
};

}  // namespace weir::coordinator::share
