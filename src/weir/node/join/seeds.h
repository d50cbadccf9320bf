// Forms one cluster from nodes that all start with the same list of seeds.
//
// A new seed tries to join an existing cluster like any other node. Until it succeeds, it responds to probes on its Kafka ports.
// The first seed of the list probes the others, and forms the cluster if all of them respond. The others then join it.
//
// Owner: node startup, before the listeners are opened. Call stop() before destroying the object.
//
// Shard: runs on the broker shard.
//
// Format: a probe is an ApiVersions request whose client ID carries a nonce, so a running broker handles it harmlessly. A new
// seed responds with its SeedStatus as lines of text. Both carry an HMAC with the join secret.
//
// Invariants: a node that has ever belonged to a cluster does not respond to probes, and neither does one that is down. An
// emptied first seed therefore cannot form a second cluster while any other seed has its data.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "weir/node/node_context.h"
#include "weir/runtime/task_group.h"

namespace weir::node {

struct SeedStatus {
  std::string address;     // as listed
  std::string seeds;       // the list that this seed was started with
  std::string node_id;     // empty unless configured or formatted
  std::string cluster_id;  // empty unless formatted
};

// Checks that new seeds can form one cluster. Returns the cluster ID that some were formatted with, or "". Errors:
// kInvalidConfig (the lists differ, or two seeds have one node ID), kInconsistentClusterId.
Result<std::string> check_seeds_agree(std::span<const SeedStatus> seeds);

class SeedWait {
 public:
  explicit SeedWait(NodeContext& context) : context_(context), tasks_(context.environment.executor) {}

  // Starts responding to probes, if this node is a new seed. Errors: those of Network::listen().
  runtime::Task<Result<void>> start();
  // Called after each failed attempt to join. Succeeds if this node must form the cluster, which it records in the node's
  // options. Errors: the reason to keep waiting, which is `join_error` on a node that is not a seed.
  runtime::Task<Result<void>> try_form(Error join_error);
  runtime::Task<void> stop();

 private:
  SeedStatus own_status() const;
  runtime::Task<Result<SeedStatus>> probe(runtime::Endpoint seed);
  static runtime::Task<void> accept_loop(SeedWait* self, runtime::Listener* listener);
  static runtime::Task<void> respond(SeedWait* self, std::unique_ptr<runtime::Stream> stream);

  NodeContext& context_;
  std::vector<std::unique_ptr<runtime::Listener>> listeners_;
  runtime::TaskGroup tasks_;  // declared last because its tasks use the listeners
};

}  // namespace weir::node
