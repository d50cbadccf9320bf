// A connection that a benchmark uses alone, outside the pool of the cluster.
#pragma once

#include <utility>

#include "weir/command/client_command.h"
#include "weir/rpc/network_connection.h"

namespace weir::bench {

// It authenticates like the command's other connections.
inline runtime::Task<Result<rpc::ConnectionPtr>> open_own_connection(const command::ClientContext& context,
                                                                     runtime::TaskGroup& loops, runtime::Endpoint to,
                                                                     client::Patience patience) {
  return rpc::NetworkConnection::open(context.env, loops, std::move(to),
                                      {.client_id = "weir-bench", .identity = context.cluster.options().identity},
                                      std::move(patience));
}

}  // namespace weir::bench
