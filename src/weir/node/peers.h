// Sends the coordinators' requests to any broker of the cluster, including this one.
//
// Owner: Broker. Call start() before the first request and stop() after the last.
//
// Shard: runs on the broker shard.
//
// Invariants: a request to this broker is a direct call of its handler, without a deadline. Requests to other brokers use
// separate connections for each API, so that a slow request does not block other APIs.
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

  void start(server::Services& services) { services_ = &services; }
  Task<void> stop() { return pool_.shut_down(); }

 protected:
  Task<Result<void>> send(BrokerId broker, rpc::Call call, rpc::Patience patience) override;

 private:
  Task<Result<void>> call_local(rpc::Call call, runtime::StopToken stop);

  runtime::Environment environment_;
  const NodeOptions& options_;
  metadata::MetadataService& metadata_;
  server::Services* services_ = nullptr;
  rpc::Pool pool_;
  uint32_t round_robin_ = 0;
};

}  // namespace weir::node
