// Everything about other brokers' copies: who is fetched from whom, and what goes to the controller about it.
//
// Owner    PartitionManager, which says what the metadata image says.
// Shard    the broker shard.
// Holds    - nothing runs before start(), nor while no partition here has several replicas
//          - a partition is followed by at most one fetcher
#pragma once

#include <map>
#include <memory>

#include "weir/metadata/delta.h"
#include "weir/metadata/static_config.h"
#include "weir/replication/directory_assignments.h"
#include "weir/replication/fetcher.h"
#include "weir/replication/isr_changes.h"
#include "weir/runtime/task_group.h"

namespace weir::replication {

class Replication {
 public:
  // How often leaders look for followers that lag: half of replica.lag.time.max.ms.
  static constexpr Duration kLagCheck = 15s;

  Replication(runtime::Environment& environment, PartitionManager& partitions, const storage::LogManager& logs,
              const metadata::StaticConfig& config, BrokerId self, std::shared_ptr<const auth::Identity> identity);
  ~Replication();

  void start(metadata::ControllerLink& controller, BrokerEpoch epoch);
  runtime::Task<void> stop();
  // Instead of stop(), when everything goes at once: nothing waits for the controller any more.
  void abandon() { tasks_.abandon(); }

  // `partition` has taken the role that `state` gives it, which is in `image`.
  void follow(Partition& partition, const metadata::Partition& state, const metadata::MetadataImage& image);
  // Its log lies in another directory now.
  void moved(const PartitionId& partition);
  // It is not here any more.
  void forget(const PartitionId& partition);
  // Brokers came, went or moved.
  void update_brokers(const metadata::MetadataImage& image);

  IsrProposer& proposer() { return isr_changes_; }

 private:
  void start_needed_tasks();
  Fetcher& fetcher_of(BrokerId leader, const metadata::MetadataImage& image);
  std::optional<runtime::Endpoint> endpoint_of(BrokerId broker, const metadata::MetadataImage& image) const;
  static runtime::Task<void> run_fetcher(Fetcher* fetcher, runtime::StopToken stop);
  static runtime::Task<void> run_isr_changes(Replication* self, runtime::StopToken stop);
  static runtime::Task<void> run_assignments(Replication* self, runtime::StopToken stop);
  static runtime::Task<void> check_follower_lag(Replication* self, runtime::StopToken stop);

  struct Peer {
    std::unique_ptr<Fetcher> fetcher;
    bool is_running = false;
  };

  runtime::Environment& environment_;
  PartitionManager& partitions_;
  const metadata::StaticConfig& config_;
  ReplicaIdentity self_;
  metadata::ControllerLink* controller_ = nullptr;  // from start() to stop()
  IsrChanges isr_changes_;
  DirectoryAssignments assignments_;
  const std::shared_ptr<const auth::Identity> identity_;  // for brokers that ask who comes
  std::unique_ptr<rpc::Pool> pool_;
  std::map<BrokerId, Peer> peers_;
  std::map<PartitionId, BrokerId> leaders_;  // of the partitions that are followed
  bool has_led_replicated_ = false;          // some partition here was led while others have copies of it
  bool leader_tasks_running_ = false;
  bool assignments_running_ = false;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::replication
