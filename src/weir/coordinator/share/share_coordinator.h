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

class ShareCoordinator final : public metadata::MetadataSubscriber {
 public:
  ShareCoordinator(RuntimeServices services, storage::LogManager& logs, const Options& options);

  void create_topic_through(Peers& peers) { runtime_.create_topic_through(peers); }
  // Begins to cut what is not needed any more from the topic, every now and then.
  void start() { tasks_.spawn(&ShareCoordinator::prune, this); }
  void resign();
  // Resolves when no task of ours is left; after resign().
  Task<void> stop();

  Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override;

  // Of ShareKey::text().
  Task<Result<BrokerId>> coordinator_of(std::string key) { return runtime_.coordinator_of(std::move(key)); }
  Result<std::shared_ptr<ShareStatePartition>> partition_for(const ShareKey& key) const;

 private:
  static Task<void> prune(ShareCoordinator* self);
  Task<void> prune_one(std::shared_ptr<ShareStatePartition> state_partition);

  RuntimeServices services_;
  storage::LogManager& logs_;
  const Duration prune_interval_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
  CoordinatorRuntime runtime_;
};

}  // namespace weir::coordinator::share
