// The share coordinator (KIP-932): stores the state of the share partitions whose partition of __share_group_state this broker
// leads.
//
// Owner: the node. Subscribes to the metadata service after the PartitionManager.
//
// Shard: runs on the broker shard.
//
// Errors: partition_for() and coordinator_of() propagate errors from CoordinatorRuntime.
#pragma once

#include "weir/coordinator/runtime/coordinator_runtime.h"
#include "weir/coordinator/share/options.h"
#include "weir/coordinator/share/share_state_partition.h"
#include "weir/storage/log_manager.h"

namespace weir::coordinator::share {

class ShareCoordinator final : public metadata::MetadataSubscriber {
 public:
  ShareCoordinator(RuntimeServices services, storage::LogManager& logs, const Options& options);

  void delegate_topic_creation(Peers& peers) { runtime_.delegate_topic_creation(peers); }
  // Starts the periodic deletion of obsolete records from the topic.
  void start() { tasks_.spawn(&ShareCoordinator::prune, this); }
  void resign();
  // Waits for all background tasks. Call resign() first.
  Task<void> stop();

  Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override;

  // Returns the coordinator of `key`, which must come from ShareKey::text().
  Task<Result<BrokerId>> coordinator_of(std::string key) { return runtime_.coordinator_of(std::move(key)); }
  Result<std::shared_ptr<ShareStatePartition>> partition_for(const ShareKey& key) const;

 private:
  static Task<void> prune(ShareCoordinator* self);
  Task<void> prune_partition(std::shared_ptr<ShareStatePartition> state_partition);

  RuntimeServices services_;
  storage::LogManager& logs_;
  const Duration prune_interval_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
  CoordinatorRuntime runtime_;
};

}  // namespace weir::coordinator::share
