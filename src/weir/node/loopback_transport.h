// Connects internal clients to the node's own broker by calling its handlers directly, without a socket or encoding. Requests run
// as the node itself, or as a user who authenticated over another protocol, with that user's permissions.
//
// Owner: the component that owns the client. The transport outlives the client and is destroyed before the broker stops.
//
// Shard: runs on the broker shard.
#pragma once

#include "weir/auth/access_control.h"
#include "weir/client/cluster.h"
#include "weir/node/node_context.h"
#include "weir/server/request.h"

namespace weir::server {
struct Services;
}

namespace weir::node {

class LoopbackTransport final : public rpc::Transport {
 public:
  // Addresses other than this broker's are reached over the network. Requests run as `caller`.
  LoopbackTransport(const NodeContext& context, server::Services& services, std::string client_id,
                    auth::Caller caller = {.principal = {}, .host = {}, .is_owner = true});

  // Options for a client that uses this transport.
  client::ClientOptions client();
  // Like client(), but the client logs in to other brokers as this node. Requires is_node_owner().
  client::ClientOptions node_client();
  // Creates a broker session for the caller. The session must not outlive the transport.
  std::unique_ptr<server::Session> begin_session() const;
  // Returns true if requests run as the node itself.
  bool is_node_owner() const { return caller_.is_owner; }
  bool reaches(const runtime::Endpoint& to) const override;
  runtime::Task<Result<rpc::ConnectionPtr>> connect(runtime::Endpoint to, rpc::Patience patience) override;

 private:
  friend class LoopbackConnection;

  const NodeContext& context_;
  server::Services& services_;
  const server::ListenerOptions& listener_;
  runtime::Endpoint advertised_;
  std::string client_id_;
  auth::Caller caller_;
  runtime::Endpoint peer_;  // the caller's address
};

}  // namespace weir::node
