#include "weir/node/controller.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/internal_topics.h"
#include "weir/raft/snapshot.h"
#include "weir/storage/meta_properties.h"

namespace weir::node {
namespace {

// In the state directory. It holds the ID of a cluster that was stopped as a second one, and prevents it from starting again.
constexpr std::string_view kSecondClusterFile = "second-cluster";
constexpr uint64_t kSecondClusterFileBytesMax = 4096;
constexpr TimestampMs kNewClusterAgeMaxMs = 86'400'000;
constexpr size_t kForeignRequestsMin = 3;  // a member of a quorum repeats its request at least once a second
constexpr Duration kForeignWarningInterval = 60s;

std::string second_cluster_path(const NodeOptions& options) {
  return fmt::format("{}/{}", options.state_dir, kSecondClusterFile);
}

Error second_cluster_error(const NodeOptions& options, std::string_view evidence) {
  return {
      ErrorCode::kInconsistentClusterId,
      fmt::format("this node started with an empty directory and formed a second cluster, {}: {}; move the data directory away "
                  "and start the node with --join HOST, the address of a node of the original cluster\n"
                  "to keep the new cluster instead, stop those nodes or change this node's ports, and delete {}",
                  options.server.cluster_id, evidence, second_cluster_path(options))};
}

}  // namespace

Task<Result<void>> Controller::check_not_second_cluster() {
  const NodeOptions& options = context_.options;
  runtime::Disk& disk = context_.environment.disk;
  const auto properties = co_await disk.stat(fmt::format("{}/{}", options.logs.dirs.front(), storage::kMetaPropertiesFile));
  if (properties) formatted_at_ = properties->modified_ms;
  const Result<Bytes> stopped = co_await runtime::read_file(disk, second_cluster_path(options), kSecondClusterFileBytesMax);
  if (!stopped || as_text(*stopped) != options.server.cluster_id) co_return Result<void>();
  co_return fail(second_cluster_error(options, "nodes of another cluster expected one of their controllers at its address"));
}

void Controller::on_foreign_request(const std::string& cluster_id, BrokerId sender) {
  if (metadata_ == nullptr || is_second_cluster_ || !Uuid::parse(cluster_id)) return;
  foreign_requests_ = cluster_id == foreign_cluster_id_ ? foreign_requests_ + 1 : 1;
  foreign_cluster_id_ = cluster_id;
  if (foreign_requests_ < kForeignRequestsMin) return;
  const NodeOptions& options = context_.options;
  const runtime::Environment& environment = context_.environment;
  const std::string evidence =
      fmt::format("node {} of another cluster, {}, expects one of its controllers at this address", sender, cluster_id);
  const raft::QuorumDescription quorum = metadata_->quorum().describe();
  bool is_alone = options.join.empty() && quorum.voters.size() == 1 && quorum.observers.empty();
  for (const auto& [id, broker] : metadata_->image()->brokers) is_alone = is_alone && id == options.server.node_id;
  if (is_alone && environment.clock.wall_ms() - formatted_at_ < kNewClusterAgeMaxMs) {
    is_second_cluster_ = true;
    const Error error = second_cluster_error(options, evidence);
    environment.log.error("stopping, because there are two clusters: {}", evidence);
    return context_.fail(error);
  }
  if (environment.executor.now() < next_foreign_warning_) return;
  next_foreign_warning_ = environment.executor.now() + kForeignWarningInterval;
  environment.log.warning("{}; its requests are rejected", evidence);
}

// A foreign cluster at the address of one of this node's voters is a second cluster, and must not keep this one from starting.
Result<void> Controller::check_join_target() const {
  const std::optional<DiscoveredCluster>& foreign = directories_.foreign_cluster();
  if (!foreign) return {};
  const NodeOptions& options = context_.options;
  for (const raft::Voter& voter : metadata_->quorum().describe().voter_set) {
    for (const raft::ListenerAddress& listener : voter.endpoints) {
      const runtime::Endpoint at{listener.host, listener.port};
      if (voter.id != options.server.node_id && std::ranges::find(foreign->controllers, at) != foreign->controllers.end())
        return {};
    }
  }
  return check_same_cluster(*foreign, options.server.cluster_id, options.logs.dirs.front());
}

// A node that stopped before it contacted the cluster that it was joining must not bootstrap a cluster of its own.
Task<Result<void>> Controller::check_can_bootstrap() const {
  const NodeOptions& options = context_.options;
  if (!options.quorum.bootstrap.empty()) co_return Result<void>();
  const std::string& dir = options.logs.dirs.front();
  WEIR_CO_TRY(const std::vector<runtime::DirEntry> entries, co_await context_.environment.disk.list(dir));
  const auto is_origin = [](const runtime::DirEntry& entry) {
    return entry.name == raft::kBootstrapCheckpoint || entry.name == kMetadataLogName;
  };
  if (std::ranges::any_of(entries, is_origin)) co_return Result<void>();
  co_return fail(ErrorCode::kInvalidConfig,
                 fmt::format("{} was formatted to join cluster {} but has not contacted it yet\n"
                             "start the node with --join HOST:PORT, the address of any node of that cluster",
                             dir, options.server.cluster_id));
}

Task<Result<void>> Controller::open() {
  const NodeOptions& options = context_.options;
  WEIR_CO_CHECK(co_await check_can_bootstrap());
  WEIR_CO_CHECK(co_await check_not_second_cluster());
  metadata::ServiceOptions service;
  service.quorum = options.quorum;
  if (directories_.incarnation().may_be_removed() || !options.is_broker) service.quorum.wants_vote = false;
  service.quorum.foreign_observer = this;
  service.quorum.dir = options.logs.dirs.front();
  service.quorum.identity = options.to_controllers.identity;
  service.quorum.node_id = options.server.node_id;
  service.quorum.directory_id = directories_.logs().directories().front().id;
  for (size_t i = 0; i < options.advertised.size(); ++i) {
    const server::ListenerOptions& listener = options.server.listeners[i];
    if (!listener.serves_controller) continue;
    service.quorum.listeners.push_back({listener.name, options.advertised[i].host, options.advertised[i].port});
  }
  service.quorum.cluster_id = options.server.cluster_id;
  service.cluster_id = options.server.cluster_id;
  service.static_config = options.static_config;
  service.snapshots = {.bytes = options.snapshot_bytes, .interval_ms = options.snapshot_interval_ms};
  WEIR_CO_TRY(metadata_, co_await metadata::MetadataService::open(directories_.logs().services(), std::move(service)));
  co_return check_join_target();
}

Task<void> Controller::join_quorum() {
  voter_file_ = std::make_unique<VoterFile>(context_, metadata_->quorum());
  co_await voter_file_->open();
  co_await metadata_->subscribe(*voter_file_);
}

Task<Result<void>> Controller::stop() {
  if (metadata_ == nullptr) co_return Result<void>();
  if (voter_file_ != nullptr) metadata_->unsubscribe(*voter_file_);
  if (is_second_cluster_) {
    const NodeOptions& options = context_.options;
    runtime::Disk& disk = context_.environment.disk;
    Result<void> written = co_await disk.create_directories(options.state_dir);
    if (written)
      written = co_await runtime::write_file_atomically(disk, second_cluster_path(options), to_bytes(options.server.cluster_id));
    if (!written)
      context_.environment.log.warning("cannot write {}: {}", second_cluster_path(options), written.error().describe());
  }
  co_return co_await metadata_->stop();
}

}  // namespace weir::node
