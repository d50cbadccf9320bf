#include "weir/node/directories.h"

#include <fmt/ranges.h>

#include "weir/node/join/registration.h"
#include "weir/raft/snapshot.h"
#include "weir/storage/clean_shutdown.h"

namespace weir::node {
namespace {

// How long a restarting node waits for a --join address to report newer controllers than its own metadata log has.
constexpr Duration kRediscoveryTimeout = 2s;

// True for files that an unformatted log directory may contain, such as those left by a crash during formatting.
bool is_format_leftover(const std::string& name) {
  return name == storage::kLockFile || name == "lost+found" || name == raft::kBootstrapCheckpoint ||
         name == fmt::format("{}{}", raft::kBootstrapCheckpoint, raft::kPartSuffix) || name.ends_with(".tmp");
}

ClusterAccess cluster_access(NodeContext& context) {
  return {{context.to_brokers.environment(), context.options.to_brokers.identity},
          {context.to_controllers.environment(), context.options.to_controllers.identity}};
}

}  // namespace

Directories::Directories(NodeContext& context)
    : context_(context),
      storage_environment_(context.named("storage", context.to_controllers)),
      replication_environment_(context.named("replication", context.to_brokers)) {
  WEIR_ASSERT(!context.options.logs.dirs.empty());
}

Task<Result<void>> Directories::check() {
  runtime::Disk& disk = context_.environment.disk;
  for (const std::string& dir : context_.options.logs.dirs) {
    WEIR_CO_TRY(const auto properties, co_await storage::read_meta_properties(disk, dir));
    if (!properties) continue;
    WEIR_CO_TRY(const auto lock, co_await disk.lock(fmt::format("{}/{}", dir, storage::kLockFile)));
  }
  co_return Result<void>();
}

Task<Result<bool>> Directories::is_formatted() {
  bool is_one_formatted = false;
  std::optional<Error> foreign_file;
  for (const std::string& dir : context_.options.logs.dirs) {
    WEIR_CO_TRY(const auto properties, co_await storage::read_meta_properties(context_.environment.disk, dir));
    is_one_formatted = is_one_formatted || properties.has_value();
    if (properties) continue;
    const auto entries = co_await context_.environment.disk.list(dir);
    if (!entries && entries.error().code() != ErrorCode::kNotFound) co_return fail(entries.error());
    if (!entries) continue;
    for (const runtime::DirEntry& entry : *entries) {
      if (is_format_leftover(entry.name)) continue;
      foreign_file.emplace(ErrorCode::kInvalidConfig,
                           fmt::format("{} contains \"{}\" but no meta.properties: it is neither empty nor a log directory\n"
                                       "choose an empty directory with --data-dir or log.dirs, or empty this one",
                                       dir, entry.name));
    }
  }
  if (foreign_file) co_return fail(*foreign_file);
  co_return is_one_formatted;
}

Task<Result<void>> Directories::format_new_cluster() {
  const NodeOptions& options = context_.options;
  metadata::FormatOptions format{.cluster_id = options.logs.cluster_id, .node_id = options.server.node_id};
  WEIR_CO_TRY(formatted_, co_await metadata::format(context_.environment, options.logs.dirs, std::move(format)));
  context_.environment.log.info("formatted {} for the new cluster {}", fmt::join(options.logs.dirs, ", "),
                                formatted_.front().cluster_id);
  co_return Result<void>();
}

Task<Result<void>> Directories::join_cluster() {
  NodeOptions& options = context_.options;
  WEIR_CO_TRY(DiscoveredCluster cluster, co_await find_cluster(cluster_access(context_), options.join, context_.stop));
  metadata::FormatOptions format{.cluster_id = cluster.cluster_id, .begins_cluster = false};
  for (size_t i = 0; i < options.logs.dirs.size(); ++i) format.directory_ids.push_back(context_.environment.random.uuid());
  WEIR_CO_CHECK(co_await register_new_node(context_, cluster, format.directory_ids));
  format.node_id = options.server.node_id;
  WEIR_CO_TRY(formatted_, co_await metadata::format(context_.environment, options.logs.dirs, std::move(format)));
  options.quorum.bootstrap = cluster.controllers;
  context_.environment.log.info("joined the cluster {} as node {}", cluster.cluster_id, options.server.node_id);
  co_return Result<void>();
}

// The metadata log lists the voters. A node given with --join may know newer ones, or may belong to another cluster.
Task<Result<void>> Directories::rejoin_cluster() {
  NodeOptions& options = context_.options;
  WEIR_CO_TRY(const auto properties,
              co_await storage::read_meta_properties(context_.environment.disk, options.logs.dirs.front()));
  if (!properties) co_return Result<void>();
  if (!options.has_node_id && properties->node_id >= BrokerId(0)) set_node_id(options, properties->node_id);
  if (options.join.empty()) co_return Result<void>();
  const Deadline soon = Deadline::at(context_.environment.executor.now() + kRediscoveryTimeout);
  const auto cluster = co_await try_find_cluster(cluster_access(context_), options.join, {soon, context_.stop});
  if (!cluster) co_return Result<void>();
  WEIR_CO_CHECK(check_same_cluster(*cluster, properties->cluster_id, options.logs.dirs.front()));
  options.quorum.bootstrap = cluster->controllers;
  co_return Result<void>();
}

Task<Result<void>> Directories::open() {
  NodeOptions& options = context_.options;
  const std::vector<std::string>& dirs = options.logs.dirs;
  WEIR_CO_TRY(const bool formatted, co_await is_formatted());
  if (formatted) {
    WEIR_CO_CHECK(co_await rejoin_cluster());
  } else if (options.join.empty()) {
    WEIR_CO_CHECK(co_await format_new_cluster());
  } else {
    WEIR_CO_CHECK(co_await join_cluster());
  }
  WEIR_CO_TRY(logs_, co_await storage::LogManager::open(storage_environment_, options.logs));
  options.server.cluster_id = logs_->cluster_id();
  const std::vector<storage::DirectoryInfo> opened = logs_->directories();
  WEIR_ASSERT(opened.size() == dirs.size(), opened.size(), dirs.size());
  if (opened.front().failure) {
    co_return fail(opened.front().failure->within(fmt::format("the metadata log directory {} is offline", dirs.front())));
  }
  partitions_ = std::make_unique<replication::PartitionManager>(replication_environment_, *logs_, options.static_config,
                                                                options.server.node_id, options.to_brokers.identity);
  co_return Result<void>();
}

Task<Result<void>> Directories::load(std::optional<int64_t> recoveries_in_parallel) {
  if (recoveries_in_parallel) logs_->set_recoveries_in_parallel(static_cast<int>(*recoveries_in_parallel));
  WEIR_CO_CHECK(co_await logs_->load());
  loaded_ = true;
  co_return Result<void>();
}

Task<Result<void>> Directories::stop() {
  if (logs_ == nullptr) co_return Result<void>();
  // This includes partitions that metadata changes created during shutdown.
  if (partitions_ != nullptr) partitions_->retire_all(ErrorCode::kNotLeaderOrFollower);
  if (loaded_) co_return co_await logs_->close(broker_epoch_);
  // No log was opened, so the directories keep their clean shutdown markers.
  for (const storage::DirectoryInfo& directory : logs_->directories()) {
    if (!directory.was_clean || directory.failure) continue;
    (void)co_await storage::write_clean_shutdown(context_.environment.disk, directory.path, directory.previous_broker_epoch);
  }
  co_return Result<void>();
}

}  // namespace weir::node
