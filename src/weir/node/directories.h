// The component that owns the log directories and their partitions. It locks the directories, formats new ones, and records a
// clean shutdown.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "weir/metadata/format.h"
#include "weir/node/component.h"
#include "weir/node/join/incarnation_file.h"
#include "weir/node/join/join.h"
#include "weir/node/node_context.h"
#include "weir/replication/partition_manager.h"
#include "weir/runtime/sharded_stream.h"
#include "weir/storage/log_manager.h"

namespace weir::node {

class Directories final : public Component {
 public:
  explicit Directories(NodeContext& context);

  Task<Result<void>> check() override;
  Task<Result<void>> open() override;
  Task<Result<void>> stop() override;

  // Opens the logs, recovering up to `recoveries_in_parallel` at a time. After this call, a clean shutdown must close the logs
  // and record the broker epoch.
  Task<Result<void>> load(std::optional<int64_t> recoveries_in_parallel);
  void set_broker_epoch(BrokerEpoch epoch) { broker_epoch_ = epoch; }
  // The cluster that --join led to, if it is not the cluster of the directories.
  const std::optional<DiscoveredCluster>& foreign_cluster() const { return foreign_cluster_; }
  storage::LogManager& logs() const { return *logs_; }
  replication::PartitionManager& partitions() const { return *partitions_; }
  IncarnationFile& incarnation() const { return *incarnation_; }

 private:
  Task<Result<bool>> is_formatted();
  Task<Result<void>> check_new_seed();
  Task<Result<void>> wait_for_cluster();
  Task<Result<void>> format_new_cluster();
  Task<Result<void>> join_cluster();
  Task<Result<void>> rejoin_cluster();

  NodeContext& context_;
  runtime::Environment storage_environment_;
  runtime::ShardedNetwork to_leaders_;
  runtime::Environment replication_environment_;
  std::vector<storage::MetaProperties> formatted_;  // one for each directory
  std::optional<DiscoveredCluster> foreign_cluster_;
  std::unique_ptr<storage::LogManager> logs_;
  std::unique_ptr<replication::PartitionManager> partitions_;
  std::unique_ptr<IncarnationFile> incarnation_;
  BrokerEpoch broker_epoch_ = kNoBrokerEpoch;
  bool loaded_ = false;
};

}  // namespace weir::node
