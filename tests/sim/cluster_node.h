// One machine of a simulated cluster, and its Weir node while it is up. Node 1 forms the cluster, and the others join it.
#pragma once

#include <memory>

#include "weir/auth/invitation.h"
#include "weir/node/node.h"
#include "weir/runtime/sim/world.h"
#include "weir/runtime/stop.h"

namespace weir::sim {

class ClusterNode {
 public:
  static constexpr uint16_t kHttpPort = 8080;
  static constexpr uint16_t kMqttPort = 1883;

  ClusterNode(runtime::SimWorld& world, int id, metadata::StaticConfig config = {});

  runtime::Endpoint endpoint() const;
  runtime::SimNode& machine() { return machine_; }
  BrokerId id() const { return BrokerId(id_); }
  bool is_up() const { return machine_.is_up(); }

  void boot();
  // Call these before the first boot.
  void serve_http_and_mqtt() { serves_http_and_mqtt_ = true; }
  void speak_tls_by(const auth::Secret& secret) { secret_ = secret; }
  // Like `weir cluster invite`.
  static runtime::Task<auth::Secret> invite(runtime::Environment env);
  // Crashes the machine, and restarts it after `down`.
  void lose(runtime::LoseUnsynced what, Duration down);
  // Stops the node cleanly. It restarts a second later.
  void stop();

 private:
  void come_up();
  void speak_tls(node::NodeOptions& options) const;
  static runtime::Task<void> run(runtime::Environment env, node::NodeOptions options, ClusterNode* self, runtime::StopToken stop);

  runtime::SimWorld& world_;
  int id_;
  metadata::StaticConfig config_;
  runtime::SimNode& machine_;
  std::unique_ptr<runtime::StopSource> stop_;
  auth::Secret secret_;  // empty: nodes use plaintext
  bool serves_http_and_mqtt_ = false;
};

}  // namespace weir::sim
