// A connection that a benchmark uses alone, outside the pool of the cluster.
#pragma once

#include <utility>

#include "weir/command/client_command.h"
#include "weir/command/own_process.h"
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

// Runs a benchmark that opens `connections` of them, unless the limit on file descriptors is too low.
template <typename Args>
int run_with_connections(uint64_t connections, const Args& args,
                         runtime::Task<Result<void>> (*benchmark)(command::ClientContext&, Args)) {
  if (const Result<void> room = command::make_room_for_connections(connections); !room) {
    command::report(room.error());
    return command::kUsage;
  }
  return command::run_client(args, args.cluster, benchmark, command::OnInterrupt::kStop);
}

}  // namespace weir::bench
