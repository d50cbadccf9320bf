#include "weir/node/join/registration.h"

#include <fmt/format.h>

#include "weir/metadata/controller/features.h"
#include "weir/rpc/pool.h"

namespace weir::node {

using protocol::BrokerRegistrationRequest;
using protocol::BrokerRegistrationResponse;
using runtime::Task;

namespace {

// Kafka's numbers.
int16_t protocol_number(const server::ListenerOptions& listener) {
  const bool asks = !listener.mechanisms.empty();
  if (listener.is_encrypted) return asks ? 3 : 1;
  return asks ? 2 : 0;
}

constexpr Duration kAskAgain = 200ms;
constexpr Duration kAnswerMax = 5s;

// Whichever of the controllers leads answers.
Task<Result<BrokerRegistrationResponse>> register_somewhere(Surroundings& around, rpc::Pool& pool, const ClusterFound& cluster,
                                                            BrokerRegistrationRequest request) {
  runtime::Executor& executor = around.environment.executor;
  for (size_t attempt = 0;; ++attempt) {
    const runtime::Endpoint& controller = cluster.controllers[attempt % cluster.controllers.size()];
    const rpc::Patience patience{Deadline::at(executor.now() + kAnswerMax), around.stop};
    const auto connection = co_await pool.connection(controller, rpc::Lane::kQuick, patience);
    if (connection) {
      const auto answer = co_await (*connection)->call(request, patience);
      if (answer && answer->error_code != ErrorCode::kNotController) co_return answer;
    }
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kAskAgain, around.stop));
  }
}

}  // namespace

void use_id(NodeOptions& options, BrokerId id) {
  options.server.node_id = id;
  options.logs.node_id = id;
  options.quorum.node_id = id;
  options.static_config["node.id"] = fmt::format("{}", id);
}

BrokerRegistrationRequest registration(const Surroundings& around, std::vector<Uuid> log_dirs, int64_t previous_epoch) {
  const NodeOptions& options = around.options;
  BrokerRegistrationRequest request;
  request.broker_id = options.server.node_id;
  request.cluster_id = options.server.cluster_id;
  request.incarnation_id = around.incarnation;
  for (size_t i = 0; i < options.advertised.size(); ++i) {
    const server::ListenerOptions& listener = options.server.listeners[i];
    if (listener.serves_controller || listener.is_of_owner) continue;
    request.listeners.push_back({.name = listener.name,
                                 .host = options.advertised[i].host,
                                 .port = options.advertised[i].port,
                                 .security_protocol = protocol_number(listener)});
  }
  for (const metadata::SupportedFeature& feature : metadata::registered_features()) {
    request.features.push_back({std::string(feature.name), feature.min, feature.max});
  }
  request.rack = options.rack;
  request.log_dirs = std::move(log_dirs);
  request.previous_broker_epoch = previous_epoch;
  return request;
}

Task<Result<void>> take_id(Surroundings& around, ClusterFound& cluster, std::vector<Uuid> log_dirs) {
  NodeOptions& options = around.options;
  options.server.cluster_id = cluster.cluster_id;
  rpc::Pool pool(around.to_controllers.environment(), {.connection = {.identity = options.to_controllers.identity}});
  Result<void> taken;
  for (;;) {
    if (!options.has_node_id) use_id(options, free_id(cluster));
    const auto answer = co_await register_somewhere(around, pool, cluster, registration(around, log_dirs, -1));
    const ErrorCode code = answer ? answer->error_code : answer.error().code();
    if (code == ErrorCode::kDuplicateBrokerRegistration && !options.has_node_id) {
      cluster.brokers.insert(options.server.node_id);
      continue;
    }
    if (code != ErrorCode::kNone) {
      taken = fail(code, fmt::format("node {} cannot join the cluster {}: {}", options.server.node_id, cluster.cluster_id,
                                     Error(code).describe()));
    }
    break;
  }
  co_await pool.shut_down();
  co_return taken;
}

}  // namespace weir::node
