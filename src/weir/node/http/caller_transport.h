// Connects an HTTP user to the brokers. The local broker's handlers are called directly and apply the user's ACLs. Requests for
// other brokers are authorized here and then sent as this node (server/proxied_request.h).
//
// Owner: the user's UserContext.
//
// Shard: runs on the broker shard.
#pragma once

#include "weir/console/user_context.h"
#include "weir/node/loopback_transport.h"
#include "weir/runtime/task_group.h"

namespace weir::node {

class CallerTransport final : public console::UserTransport {
 public:
  CallerTransport(NodeContext& context, server::Services& services, std::string client_id, auth::Caller caller)
      : to_brokers_(context.to_brokers.environment()),
        node_(context.options.to_brokers.identity),
        services_(services),
        loopback_(context, services, std::move(client_id), std::move(caller)),
        loops_(to_brokers_.executor) {}

  // Options for a client that uses this transport.
  client::ClientOptions client() {
    client::ClientOptions options = loopback_.client();
    options.transport = this;
    return options;
  }
  runtime::Task<Result<rpc::ConnectionPtr>> connect(runtime::Endpoint to, rpc::Patience patience) override;
  runtime::Task<void> close() override { (void)co_await loops_.join(); }

 private:
  runtime::Environment to_brokers_;             // connects to other nodes
  std::shared_ptr<const auth::Identity> node_;  // the identity used on those connections
  server::Services& services_;
  LoopbackTransport loopback_;  // sends requests to the local broker as the user
  runtime::TaskGroup loops_;
};

}  // namespace weir::node
