// Requests that another node must answer, of somebody who came to this one by another door (HTTP): this node knows him and his
// rights. It checks them, asks the other one as itself, and leaves out of the answer what he may not see. So it does not matter
// how nodes know each other, nor whether the other one is Apache Kafka's.
//
// Shard    the broker's.
#pragma once

#include "weir/rpc/connection.h"
#include "weir/server/request.h"

namespace weir::server {

struct Services;

// The other node, reached as this one itself.
struct RemoteBroker {
  rpc::Connection& broker;
  rpc::Patience patience;
  int16_t version_max = INT16_MAX;
};

// Whether it depends on the node who can answer it: the leader of a partition, the coordinator of a group. All the rest this
// node answers itself.
bool is_node_specific(protocol::ApiKey api);

// `call` is of an API that depends on the node; `session` is that of who asks. Errors: those of rpc::Connection::call.
runtime::Task<Result<void>> proxied_request(Services& services, Session& session, rpc::Call call, RemoteBroker remote);

}  // namespace weir::server
