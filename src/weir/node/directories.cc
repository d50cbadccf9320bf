#include "weir/node/directories.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "weir/node/join/join_wait_log.h"
#include "weir/node/join/registration.h"
#include "weir/node/join/seeds.h"
#include "weir/raft/bootstrap.h"
#include "weir/storage/clean_shutdown.h"

namespace weir::node {
namespace {

// How long a restarting node waits for a --join address to report newer controllers than its own metadata log has.
constexpr Duration kRediscoveryTimeout = 2s;
constexpr Duration kSeedRetryPause = 250ms;
constexpr size_t kAutomaticVoters = 3;

// True for files that an unformatted log directory may contain, such as those left by a crash during formatting.
bool is_format_leftover(const std::string& name) {
  return name == storage::kLockFile || name == "lost+found" || name == raft::kBootstrapCheckpoint ||
         name == fmt::format("{}{}", raft::kBootstrapCheckpoint, raft::kPartSuffix) || name.ends_with(".tmp");
}

ClusterAccess cluster_access(NodeContext& context) {
  return {{context.to_brokers.environment(), context.options.to_brokers.identity},
          {context.to_controllers.environment(), context.options.to_controllers.identity}};
}

Task<Result<bool>> has_entry(runtime::Disk* disk, std::string dir, std::string_view name) {
  const Result<runtime::DirEntry> entry = co_await disk->stat(fmt::format("{}/{}", dir, name));
  if (!entry && entry.error().code() != ErrorCode::kNotFound) co_return fail(entry.error());
  co_return entry.has_value();
}

// The addresses in --join may be client listeners, which do not serve before the quorum has a leader. The controller then usually
// listens on the next port, or on the same port as this node's.
std::vector<runtime::Endpoint> controller_candidates(const NodeOptions& options) {
  const auto& listeners = options.server.listeners;
  const auto controller = std::ranges::find(listeners, true, &server::ListenerOptions::serves_controller);
  const uint16_t own_port = controller == listeners.end() ? 0 : controller->bind.port;
  const bool has_own_ports = controller == listeners.end() || own_port != listeners.front().bind.port + 1;
  std::vector<runtime::Endpoint> candidates;
  const auto add = [&](const std::string& host, int port) {
    const runtime::Endpoint at{host, static_cast<uint16_t>(port)};
    if (at.port != 0 && std::ranges::find(candidates, at) == candidates.end()) candidates.push_back(at);
  };
  for (const runtime::Endpoint& node : options.join) {
    if (node.port == own_port) continue;
    add(node.host, has_own_ports && node.port == listeners.front().bind.port && own_port != 0 ? own_port : node.port + 1);
  }
  for (const runtime::Endpoint& node : options.join) add(node.host, node.port);
  return candidates;
}

// Retries until a cluster can be joined, or this node must form it.
Task<Result<void>> join_or_form(NodeContext* context, SeedWait* seeds) {
  WEIR_CO_CHECK(co_await seeds->start());
  runtime::Executor& executor = context->environment.executor;
  JoinWaitLog line(context->environment);
  for (;;) {
    const Result<DiscoveredCluster> found =
        co_await try_find_cluster(cluster_access(*context), context->options.join, {Deadline::never(), context->stop});
    if (found) co_return Result<void>();
    if (context->stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
    const Result<void> formed = co_await seeds->try_form(found.error());
    if (formed) co_return Result<void>();
    line.report(formed.error());
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kSeedRetryPause, context->stop));
  }
}

}  // namespace

Directories::Directories(NodeContext& context)
    : context_(context),
      storage_environment_(context.named("storage", context.to_controllers)),
      to_leaders_(context.to_brokers, context.options.server.shards),
      replication_environment_(context.named("replication", to_leaders_)) {
  WEIR_ASSERT(!context.options.logs.dirs.empty());
}

Task<Result<void>> Directories::check() {
  runtime::Disk& disk = context_.environment.disk;
  for (const std::string& dir : context_.options.logs.dirs) {
    WEIR_CO_TRY(const auto properties, co_await storage::read_meta_properties(disk, dir));
    if (!properties) continue;
    WEIR_CO_TRY(const auto lock, co_await disk.lock(fmt::format("{}/{}", dir, storage::kLockFile)));
  }
  co_return co_await check_new_seed();
}

// A seed is new if its directories are empty, or were formatted by `weir format` or Kafka's tool and have never been used.
Task<Result<void>> Directories::check_new_seed() {
  NodeOptions& options = context_.options;
  if (options.seeds.addresses.empty()) co_return Result<void>();
  runtime::Disk& disk = context_.environment.disk;
  const std::string& dir = options.logs.dirs.front();
  WEIR_CO_TRY(const bool formatted, co_await is_formatted());
  if (formatted) {
    WEIR_CO_TRY(const auto properties, co_await storage::read_meta_properties(disk, dir));
    WEIR_CO_TRY(const raft::MetadataLogState log, co_await raft::metadata_log_state(disk, dir));
    WEIR_CO_TRY(const bool has_checkpoint, co_await has_entry(&disk, dir, raft::kBootstrapCheckpoint));
    const bool is_new =
        log == raft::MetadataLogState::kBootstrapOnly || (log == raft::MetadataLogState::kAbsent && has_checkpoint);
    if (!properties || !is_new) {
      options.seeds.addresses.clear();
      co_return Result<void>();
    }
    options.logs.cluster_id = properties->cluster_id;
    if (!options.has_node_id && properties->node_id >= BrokerId(0)) set_node_id(options, properties->node_id);
    options.has_node_id = true;
  }
  const size_t listed = options.quorum.voter_count;
  const size_t seeds = options.seeds.addresses.size();
  options.seeds.voters_awaited = listed > 0 ? listed : seeds >= kAutomaticVoters ? kAutomaticVoters : 0;
  co_return Result<void>();
}

Task<Result<void>> Directories::wait_for_cluster() {
  const SeedOptions& options = context_.options.seeds;
  if (options.addresses.empty() || options.forms_cluster) co_return Result<void>();
  SeedWait seeds(context_);
  const Result<void> outcome = co_await join_or_form(&context_, &seeds);
  co_await seeds.stop();
  co_return outcome;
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
  format.release = metadata::initial_release(options.static_config);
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
  // An emptied seed takes the ID of the node that had its address, and so replaces it.
  for (const auto& [id, address] : cluster.addresses) {
    if (options.has_node_id || options.seeds.voters_awaited == 0) break;
    options.has_node_id = std::ranges::find(options.advertised, address) != options.advertised.end();
    if (options.has_node_id) set_node_id(options, id);
  }
  // Dedicated controllers do not register as brokers, and the listed ones may not have joined yet: leave their usual IDs free.
  if (cluster.is_weir == true && !options.quorum.wants_vote) {
    for (size_t id = 1; id <= options.join.size(); ++id) cluster.voters.emplace(static_cast<int32_t>(id));
  }
  if (options.is_broker) WEIR_CO_CHECK(co_await register_new_node(context_, cluster, format.directory_ids));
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
  if (options.join.empty() || options.seeds.forms_cluster) co_return Result<void>();
  const std::string& dir = options.logs.dirs.front();
  WEIR_CO_TRY(const raft::MetadataLogState log, co_await raft::metadata_log_state(context_.environment.disk, dir));
  if (log != raft::MetadataLogState::kInQuorum) {
    // Without a leader to follow, this node would form a second cluster with the same cluster ID.
    WEIR_CO_TRY(const DiscoveredCluster found, co_await find_cluster(cluster_access(context_), options.join, context_.stop));
    options.quorum.bootstrap = found.controllers;
    co_return check_same_cluster(found, properties->cluster_id, dir);
  }
  options.quorum.candidates = controller_candidates(options);
  const Deadline soon = Deadline::at(context_.environment.executor.now() + kRediscoveryTimeout);
  const auto cluster = co_await try_find_cluster(cluster_access(context_), options.join, {soon, context_.stop});
  if (!cluster) co_return Result<void>();
  if (cluster->cluster_id == properties->cluster_id) {
    options.quorum.bootstrap = cluster->controllers;
  } else {
    foreign_cluster_ = *cluster;
  }
  co_return Result<void>();
}

Task<Result<void>> Directories::open() {
  NodeOptions& options = context_.options;
  const std::vector<std::string>& dirs = options.logs.dirs;
  WEIR_CO_TRY(const bool formatted, co_await is_formatted());
  WEIR_CO_CHECK(co_await wait_for_cluster());
  if (formatted) {
    WEIR_CO_CHECK(co_await rejoin_cluster());
  } else if (options.join.empty() || options.seeds.forms_cluster) {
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
  incarnation_ = std::make_unique<IncarnationFile>(context_, *logs_);
  co_await incarnation_->open();
  co_return Result<void>();
}

Task<Result<void>> Directories::load(std::optional<int64_t> recoveries_in_parallel) {
  if (recoveries_in_parallel) logs_->set_recoveries_in_parallel(static_cast<int>(*recoveries_in_parallel));
  WEIR_CO_CHECK(co_await logs_->load());
  loaded_ = true;
  co_await incarnation_->record_damage();
  co_return Result<void>();
}

Task<Result<void>> Directories::stop() {
  if (logs_ == nullptr) co_return Result<void>();
  // This includes partitions that metadata changes created during shutdown.
  if (partitions_ != nullptr) partitions_->retire_all(ErrorCode::kNotLeaderOrFollower);
  if (loaded_ && broker_epoch_ == kNoBrokerEpoch) co_await incarnation_->record_damage();
  if (loaded_) co_return co_await logs_->close(broker_epoch_);
  // No log was opened, so the directories keep their clean shutdown markers.
  for (const storage::DirectoryInfo& directory : logs_->directories()) {
    if (!directory.was_clean || directory.failure) continue;
    (void)co_await storage::write_clean_shutdown(context_.environment.disk, directory.path, directory.previous_broker_epoch);
  }
  co_return Result<void>();
}

}  // namespace weir::node
