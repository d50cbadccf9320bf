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
  // `to_brokers` connects to other nodes, and `node` is the identity used on those connections. `loopback` sends requests to the
  // local broker as the user.
  CallerTransport(runtime::Environment to_brokers, std::shared_ptr<const auth::Identity> node, server::Services& services,
                  std::unique_ptr<LoopbackTransport> loopback)
      : to_brokers_(to_brokers),
        node_(std::move(node)),
        services_(services),
        loopback_(std::move(loopback)),
        loops_(to_brokers.executor) {}

  runtime::Task<Result<rpc::ConnectionPtr>> connect(runtime::Endpoint to, rpc::Patience patience) override;
  runtime::Task<void> close() override { (void)co_await loops_.join(); }

 private:
  runtime::Environment to_brokers_;
  std::shared_ptr<const auth::Identity> node_;
  server::Services& services_;
  std::unique_ptr<LoopbackTransport> loopback_;
  runtime::TaskGroup loops_;
};

}  // namespace weir::node
