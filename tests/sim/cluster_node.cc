#include "cluster_node.h"

#include <fmt/core.h>

#include "weir/runtime/sim/shard_pool.h"
#include "weir/tls/certificate_authority.h"

namespace weir::sim {
namespace {

constexpr uint16_t kNodeBrokerPort = 9092;
constexpr uint16_t kNodeControllerPort = 9093;
constexpr uint16_t kNodeInterBrokerPort = 9094;  // with TLS
constexpr std::string_view kNodeStateDir = "/state";

}  // namespace

ClusterNode::ClusterNode(runtime::SimWorld& world, int id, metadata::StaticConfig config)
    : world_(world), id_(id), config_(std::move(config)), machine_(world.add_node(fmt::format("n{}", id))) {}

runtime::Endpoint ClusterNode::endpoint() const { return {machine_.name(), kNodeBrokerPort}; }

void ClusterNode::boot() {
  stop_ = std::make_unique<runtime::StopSource>();
  node::NodeOptions options = node::node_options({"/data"}, BrokerId(id_), endpoint(), {machine_.name(), kNodeControllerPort});
  for (const auto& [name, value] : config_) options.static_config[name] = value;
  options.has_node_id = true;
  options.quorum.wants_vote = true;
  if (id_ != 1) options.join = {{"n1", secret_.empty() ? kNodeBrokerPort : kNodeControllerPort}};
  if (!secret_.empty()) speak_tls(options);
  if (serves_http_and_mqtt_) {
    options.http = node::HttpOptions{.bind = {machine_.name(), kHttpPort}};
    options.mqtt = node::HttpOptions{.bind = {machine_.name(), kMqttPort}};
  }
  machine_.spawn(&ClusterNode::run, machine_.environment(), std::move(options), this, stop_->token());
}

runtime::Task<auth::Secret> ClusterNode::invite(runtime::Environment env) {
  const auto authority = co_await tls::CertificateAuthority::open(env, std::string(kNodeStateDir), "n1");
  WEIR_ASSERT(authority.has_value());
  constexpr TimestampMs kLongMs = 30LL * 86'400'000;
  const tls::CertificateAuthority& own = **authority;
  co_return auth::invite(own.secret_for(auth::kJoinMechanism), own.digest(), env.clock.wall_ms() + kLongMs).text();
}

void ClusterNode::lose(runtime::LoseUnsynced what, Duration down) {
  if (!machine_.is_up()) return;
  world_.crash(machine_, what);
  world_.at(down, [this] { come_up(); });
}

void ClusterNode::stop() {
  if (machine_.is_up()) stop_->request_stop();
}

void ClusterNode::come_up() {
  if (machine_.is_up()) return;
  world_.restart(machine_);
  boot();
}

// The scenario's clients keep using their own plaintext listener.
void ClusterNode::speak_tls(node::NodeOptions& options) const {
  const runtime::Endpoint among{machine_.name(), kNodeInterBrokerPort};
  auto& listeners = options.server.listeners;
  listeners.back().is_encrypted = true;
  listeners.insert(listeners.begin() + 1, {.name = "NODES", .bind = among, .is_encrypted = true});
  options.advertised.insert(options.advertised.begin() + 1, among);
  for (const char* const name : {"NODES", "CONTROLLER"}) options.tls[name] = {{}, "DEFAULT", {machine_.name()}};
  options.to_controllers.tls.emplace();
  options.to_brokers.tls.emplace();
  options.static_config["inter.broker.listener.name"] = "NODES";
  options.state_dir = kNodeStateDir;
  options.join_secret = secret_;
}

runtime::Task<void> ClusterNode::run(runtime::Environment env, node::NodeOptions options, ClusterNode* self,
                                     runtime::StopToken stop) {
  const auto shards = runtime::SimShardPool::by_seed(env);
  options.server.shards = shards.get();
  node::Node node(env, std::move(options));
  const Result<void> result = co_await node.run(stop);
  if (result) self->world_.reached("cluster: a broker stopped cleanly and started again");
  if (!result) env.log.error("the node ended: {}", result.error().describe());
  self->world_.at(0ns, [self] { self->lose(runtime::LoseUnsynced::kNothing, 1s); });
}

}  // namespace weir::sim
