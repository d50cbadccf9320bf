#include "weir/node/controller.h"

#include <algorithm>

#include "weir/base/internal_topics.h"
#include "weir/raft/snapshot.h"

namespace weir::node {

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
  metadata::ServiceOptions service;
  service.quorum = options.quorum;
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
  co_return Result<void>();
}

Task<Result<void>> Controller::stop() {
  if (metadata_ == nullptr) co_return Result<void>();
  co_return co_await metadata_->stop();
}

}  // namespace weir::node
