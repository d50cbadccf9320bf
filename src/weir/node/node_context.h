// What the parts of a node share.
//
// Owner    Node; outlives its parts. Shard    the broker's.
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
  NodeContext(runtime::Environment env, NodeOptions given)
      : environment(env), to_controllers(env), to_brokers(env), options(std::move(given)), incarnation(env.random.uuid()) {}

  // The environment with the module's name in its log lines.
  runtime::Environment named(std::string_view module) const {
    runtime::Environment copy = environment;
    copy.log = copy.log.named(module);
    return copy;
  }
  // The same, with the way to other nodes as its network.
  runtime::Environment named(std::string_view module, tls::Dialer& way) const {
    runtime::Environment copy = way.environment();
    copy.log = copy.log.named(module);
    return copy;
  }
  // The node cannot go on, or start: it stops, and run() says why.
  void fail(Error why) {
    failure = std::move(why);
    failing.notify_all();
    give_up.request_stop();
  }

  runtime::Environment environment;
  // The ways to the other nodes, in the clear until Encryption is open.
  tls::Dialer to_controllers;
  tls::Dialer to_brokers;
  NodeOptions options;  // ports that were 0 become the real ones
  Uuid incarnation;     // of this start of the broker
  MetricRegistry metrics;
  codec::Codecs codecs;
  runtime::Event ready;
  runtime::StopToken stop;      // somebody asked the node to stop
  runtime::StopSource give_up;  // ends a start that cannot succeed, or not in the time that is left for it
  std::optional<Error> failure;
  runtime::WaitQueue failing;  // woken when there is a failure
};

}  // namespace weir::node
