// Proxies a request to another broker for a user who authenticated with this node by other means, such as HTTP. This node checks
// the user's ACLs, sends the request with its own identity, and filters the response. The other broker therefore needs no
// knowledge of the user, and may be an Apache Kafka broker.
//
// Shard: runs on the broker shard.
#pragma once

#include "weir/rpc/connection.h"
#include "weir/server/request.h"

namespace weir::server {

struct Services;

// A connection to the other broker, authenticated as this node.
struct RemoteBroker {
  rpc::Connection& broker;
  rpc::Patience patience;
  int16_t version_max = INT16_MAX;
};

// Whether a particular broker must handle `api`, such as a partition leader or a group coordinator. This node handles all other
// APIs itself.
bool is_node_specific(protocol::ApiKey api);

// `call` must use a node-specific API. `session` identifies the authenticated user. Propagates errors from
// rpc::Connection::call().
runtime::Task<Result<void>> proxied_request(Services& services, Session& session, rpc::Call call, RemoteBroker remote);

}  // namespace weir::server
