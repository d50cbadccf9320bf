#include "weir/node/join/registration.h"

#include <fmt/format.h>

#include "weir/metadata/controller/features.h"
#include "weir/metadata/membership.h"
#include "weir/rpc/pool.h"

namespace weir::node {

using protocol::BrokerRegistrationRequest;
using protocol::BrokerRegistrationResponse;

namespace {

// The ID of the listener's security protocol, as in Kafka.
int16_t protocol_number(const server::ListenerOptions& listener) {
  const bool uses_sasl = !listener.mechanisms.empty();
  if (listener.is_encrypted) return uses_sasl ? 3 : 1;
  return uses_sasl ? 2 : 0;
}

constexpr Duration kRegistrationRetryPause = 200ms;
constexpr Duration kRegistrationTimeout = 5s;
// How long a node with a new disk waits for the session of its previous process to expire.
constexpr Duration kPreviousSessionTimeout = 20s;

// Tries the controllers in turn until the active one responds.
Task<Result<BrokerRegistrationResponse>> register_with_leader(NodeContext& context, rpc::Pool& pool,
                                                              const DiscoveredCluster& cluster,
                                                              BrokerRegistrationRequest request) {
  runtime::Executor& executor = context.environment.executor;
  for (size_t attempt = 0;; ++attempt) {
    const runtime::Endpoint& controller = cluster.controllers[attempt % cluster.controllers.size()];
    const rpc::Patience patience{Deadline::at(executor.now() + kRegistrationTimeout), context.stop};
    const auto connection = co_await pool.connection(controller, rpc::Lane::kQuick, patience);
    if (connection) {
      const auto response = co_await (*connection)->call(request, patience);
      if (response && response->error_code != ErrorCode::kNotController) co_return response;
    }
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kRegistrationRetryPause, context.stop));
  }
}

}  // namespace

void set_node_id(NodeOptions& options, BrokerId id) {
  options.server.node_id = id;
  options.logs.node_id = id;
  options.quorum.node_id = id;
  options.static_config["node.id"] = fmt::format("{}", id);
}

BrokerRegistrationRequest registration(const NodeContext& context, std::vector<Uuid> log_dirs, int64_t previous_epoch) {
  const NodeOptions& options = context.options;
  BrokerRegistrationRequest request;
  request.broker_id = options.server.node_id;
  request.cluster_id = options.server.cluster_id;
  request.incarnation_id = context.incarnation;
  for (size_t i = 0; i < options.advertised.size(); ++i) {
    const server::ListenerOptions& listener = options.server.listeners[i];
    if (listener.serves_controller || listener.is_of_owner) continue;
    request.listeners.push_back({.name = listener.name,
                                 .host = options.advertised[i].host,
                                 .port = options.advertised[i].port,
                                 .security_protocol = protocol_number(listener)});
  }
  for (const metadata::SupportedFeature& feature : metadata::registered_features()) {
    // A controller expects frequent heartbeats from a broker with this feature.
    if (feature.name == metadata::kQuickSessions && options.heartbeat_interval > metadata::Membership::kHeartbeatInterval)
      continue;
    request.features.push_back({std::string(feature.name), feature.min, feature.max});
  }
  request.rack = options.rack;
  request.log_dirs = std::move(log_dirs);
  request.previous_broker_epoch = previous_epoch;
  return request;
}

Task<Result<void>> register_new_node(NodeContext& context, DiscoveredCluster& cluster, std::vector<Uuid> log_dirs) {
  NodeOptions& options = context.options;
  options.server.cluster_id = cluster.cluster_id;
  rpc::Pool pool(context.to_controllers.environment(), {.connection = {.identity = options.to_controllers.identity}});
  Result<void> taken;
  runtime::Executor& executor = context.environment.executor;
  const MonoTime session_over = executor.now() + kPreviousSessionTimeout;
  for (;;) {
    if (!options.has_node_id) set_node_id(options, next_free_id(cluster));
    const auto response = co_await register_with_leader(context, pool, cluster, registration(context, log_dirs, -1));
    const ErrorCode code = response ? response->error_code : response.error().code();
    if (code == ErrorCode::kDuplicateBrokerRegistration && !options.has_node_id) {
      cluster.brokers.insert(options.server.node_id);
      continue;
    }
    if (code == ErrorCode::kDuplicateBrokerRegistration) {
      if (executor.now() < session_over) {
        taken = co_await runtime::sleep_until(executor, executor.now() + kRegistrationRetryPause, context.stop);
        if (taken) continue;
        break;
      }
      taken = fail(code,
                   fmt::format("node.id {0} belongs to a node that is running or has another address; to replace its disk, stop "
                               "it and use its address, or else choose another node.id or run weir cluster remove {0}",
                               options.server.node_id));
    } else if (code == ErrorCode::kClusterAuthorizationFailed) {
      taken = fail(code, fmt::format("node {} is not authorized to join the cluster {}\nit needs ClusterAction; nodes that "
                                     "listen only on loopback admit those of another account only with --insecure",
                                     options.server.node_id, cluster.cluster_id));
    } else if (code != ErrorCode::kNone) {
      taken = fail(code, fmt::format("node {} cannot join the cluster {}: {}", options.server.node_id, cluster.cluster_id,
                                     Error(code).describe()));
    }
    break;
  }
  co_await pool.shut_down();
  co_return taken;
}

}  // namespace weir::node
