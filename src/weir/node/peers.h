// How the coordinators of this node ask the brokers of the cluster, this one among them.
//
// Owner    Broker; begin() before the first question, stop() after the last. Shard    the broker shard.
// Holds    a question to this broker is a call of its handler, which ends by itself; to others it goes by connections of its API
//          alone, so that one that waits holds up no other API
#pragma once

#include "weir/coordinator/peers.h"
#include "weir/metadata/service.h"
#include "weir/node/component.h"
#include "weir/node/node_context.h"
#include "weir/rpc/pool.h"

namespace weir::server {
struct Services;
}

namespace weir::node {

class NodePeers final : public coordinator::Peers {
 public:
  NodePeers(NodeContext& context, metadata::MetadataService& metadata);

  void begin(server::Services& services) { services_ = &services; }
  Task<void> stop() { return pool_.shut_down(); }

 protected:
  Task<Result<void>> send(BrokerId broker, rpc::Call call, rpc::Patience patience) override;

 private:
  Task<Result<void>> call_here(rpc::Call call, runtime::StopToken stop);

  const NodeOptions& options_;
  metadata::MetadataService& metadata_;
  server::Services* services_ = nullptr;
  rpc::Pool pool_;
  uint32_t next_turn_ = 0;
};

}  // namespace weir::node
