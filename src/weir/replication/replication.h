// Runs the background work of replication: one Fetcher per leader, ISR changes, directory assignments and checkpoints of log
// start offsets.
//
// Owner: PartitionManager, which passes on the changes of the metadata image.
//
// Shard: the broker shard.
//
// Invariants:
// - No task runs before start(), and each starts only when a partition first needs it.
// - A partition belongs to at most one fetcher.
#pragma once

#include <map>
#include <memory>

#include "weir/metadata/delta.h"
#include "weir/metadata/static_config.h"
#include "weir/replication/directory_assignments.h"
#include "weir/replication/fetcher.h"
#include "weir/replication/isr_changes.h"
#include "weir/replication/start_offset_saver.h"
#include "weir/runtime/task_group.h"

namespace weir::replication {

class Replication {
 public:
  // How often leaders check for lagging followers: half of replica.lag.time.max.ms.
  static constexpr Duration kLagCheckInterval = 15s;

  Replication(runtime::Environment& environment, PartitionManager& partitions, storage::LogManager& logs,
              const metadata::StaticConfig& config, BrokerId self, std::shared_ptr<const auth::Identity> identity);
  ~Replication();

  void start(metadata::ControllerLink& controller, BrokerEpoch epoch);
  runtime::Task<void> stop();
  // Called instead of stop() when the whole node is destroyed at once. Destroys the tasks that wait for the controller.
  void abandon() { tasks_.abandon(); }

  // Updates the fetchers and background tasks for `partition`. Call after the partition has applied `state`, which belongs to
  // `image`.
  void follow(Partition& partition, const metadata::Partition& state, const metadata::MetadataImage& image);
  // Call after the partition's log has moved to another directory.
  void on_log_dir_changed(const PartitionId& partition);
  // Call after the partition has been removed from this broker.
  void remove_partition(const PartitionId& partition);
  // Call after brokers were added, removed or changed.
  void update_brokers(const metadata::MetadataImage& image);

  IsrProposer& proposer() { return isr_changes_; }

 private:
  void start_needed_tasks();
  Fetcher& fetcher_of(BrokerId leader, const metadata::MetadataImage& image);
  static runtime::Task<void> run_fetcher(Fetcher* fetcher, runtime::StopToken stop);
  static runtime::Task<void> run_isr_changes(Replication* self, runtime::StopToken stop);
  static runtime::Task<void> run_assignments(Replication* self, runtime::StopToken stop);
  static runtime::Task<void> run_start_offsets(Replication* self, runtime::StopToken stop);
  static runtime::Task<void> check_follower_lag(Replication* self, runtime::StopToken stop);

  struct Peer {
    std::unique_ptr<Fetcher> fetcher;
    bool is_running = false;
  };

  runtime::Environment& environment_;
  PartitionManager& partitions_;
  const metadata::StaticConfig& config_;
  ReplicaIdentity self_;
  metadata::ControllerLink* controller_ = nullptr;  // set between start() and stop()
  IsrChanges isr_changes_;
  DirectoryAssignments assignments_;
  StartOffsetSaver start_offsets_;
  const std::shared_ptr<const auth::Identity> identity_;  // used to authenticate to other brokers
  std::unique_ptr<rpc::Pool> pool_;
  std::map<BrokerId, Peer> peers_;
  std::map<PartitionId, BrokerId> leaders_;  // the leader of each followed partition
  bool was_leader_with_followers_ = false;   // this broker has led a partition with followers
  bool leader_tasks_running_ = false;
  bool assignments_running_ = false;
  bool start_offsets_running_ = false;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::replication
