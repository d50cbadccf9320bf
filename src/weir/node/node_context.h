// State shared by the components of a node.
//
// Owner: Node. The context outlives the components.
//
// Shard: runs on the broker shard.
#pragma once

#include <optional>
#include <string_view>

#include "weir/base/metrics.h"
#include "weir/codec/compression.h"
#include "weir/node/options.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/event.h"
#include "weir/runtime/wait_queue.h"
#include "weir/tls/dialer.h"

namespace weir::node {

struct NodeContext {
  NodeContext(runtime::Environment env, NodeOptions node_options)
      : environment(env),
        to_controllers(env),
        to_brokers(env),
        options(std::move(node_options)),
        incarnation(env.random.uuid()) {}

  // Returns the environment with a logger named after `module`.
  runtime::Environment named(std::string_view module) const {
    runtime::Environment copy = environment;
    copy.log = copy.log.named(module);
    return copy;
  }
  // Like named(module), but with another network.
  runtime::Environment named(std::string_view module, runtime::Network& network) const {
    return {environment.executor, environment.clock,   environment.random,           network,
            environment.disk,     environment.offload, environment.log.named(module)};
  }
  // Reports a fatal error. The node stops, or aborts its startup, and Node::run returns the error.
  void fail(Error error) {
    failure = std::move(error);
    failure_waiters.notify_all();
    abort_source.request_stop();
  }

  runtime::Environment environment;
  // Dialers for connections to other nodes. They use plaintext until Encryption::open() has initialized TLS.
  tls::Dialer to_controllers;
  tls::Dialer to_brokers;
  NodeOptions options;  // port 0 is replaced by the assigned port
  Uuid incarnation;     // identifies this run of the broker
  MetricRegistry metrics;
  codec::Codecs codecs;
  runtime::Event ready;
  runtime::StopToken stop;           // requested when the node is asked to stop
  runtime::StopSource abort_source;  // aborts startup on a fatal error, or if startup is blocking a requested shutdown
  int64_t declared_snapshot = 0;     // the number in its marker, until it is recorded; see recovery/declared_snapshot.h
  std::optional<Error> failure;
  runtime::WaitQueue failure_waiters;  // notified when `failure` is set
};

}  // namespace weir::node
