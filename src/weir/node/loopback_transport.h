// How parts of a node reach its own broker: by calling its handlers. No address is needed, and
// nothing is encoded. They ask as the node itself, or as somebody who came through another door: then he gets what he may have.
//
// Owner    whoever has the client; outlives it, and ends before the broker stops. Shard    the broker's.
#pragma once

#include "weir/auth/access_control.h"
#include "weir/client/cluster.h"
#include "weir/server/request.h"

namespace weir::server {
struct Services;
}

namespace weir::node {

class LoopbackTransport final : public rpc::Transport {
 public:
  // `advertised` is where other clients reach this broker; to the others of the cluster the network leads.
  // `caller`: as whom it asks.
  LoopbackTransport(runtime::Executor& executor, server::Services& services, runtime::Endpoint advertised, std::string client_id,
                    auth::Caller caller = {.who = {}, .host = {}, .is_owner = true});

  // What a client is made with to use it.
  client::ClientOptions client();
  // Of the caller with this broker, as handlers see it. What it refers to is the transport's.
  std::unique_ptr<server::Session> begin_session() const;
  // Asks as the node itself.
  bool is_node_owner() const { return caller_.is_owner; }
  bool reaches(const runtime::Endpoint& to) const override;
  runtime::Task<Result<rpc::ConnectionPtr>> connect(runtime::Endpoint to, rpc::Patience patience) override;

 private:
  friend class LoopbackConnection;

  runtime::Executor& executor_;
  server::Services& services_;
  const server::ListenerOptions& listener_;
  runtime::Endpoint advertised_;
  std::string client_id_;
  auth::Caller caller_;
  runtime::Endpoint peer_;  // the caller's
};

}  // namespace weir::node
