// The cluster that a new node is to join, found by asking a node of it: Weir's or Apache Kafka's, at its address for clients or
// at its controller's.
//
//   WEIR_CO_TRY(const ClusterFound cluster, co_await find_cluster(environment, options.join, stop));
//   const BrokerId id = options.has_node_id ? options.server.node_id : free_id(cluster);
//
// Owner    the start of a node, before a fresh directory is formatted.
// Shard    any one.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/auth/client_login.h"
#include "weir/base/ids.h"
#include "weir/rpc/connection.h"

namespace weir::node {

struct DiscoveredCluster {
  std::string cluster_id;
  std::vector<runtime::Endpoint> controllers;  // the voters', the leader's first; never empty
  std::set<BrokerId> brokers;                  // that are registered, fenced ones too
  std::set<BrokerId> voters;
  // Controllers do not tell of brokers that are down: one of those may have the id that free_id() gives.
  bool knows_all_brokers = false;
  std::optional<bool> is_weir;              // the leading controller; unknown when it does not say
  std::map<std::string, int16_t> features;  // finalized, by name: "metadata.version" 30
};

// How to speak to the nodes of that cluster; the two differ where its controllers' listeners and its brokers' do.
struct ClusterAccess {
  struct Route {
    runtime::Environment environment;
    std::shared_ptr<const auth::Identity> identity = nullptr;  // for nodes that ask who comes
  };
  ClusterAccess(runtime::Environment both)
      : brokers{both}, controllers{both} {}  // NOLINT(google-explicit-constructor): mostly so
  ClusterAccess(Route brokers, Route controllers) : brokers(std::move(brokers)), controllers(std::move(controllers)) {}
  Route brokers;
  Route controllers;
};

// Asks until one of the addresses knows a cluster whose quorum has a leader; says every few seconds in the log what it waits for.
// Errors: kCancelled.
runtime::Task<Result<DiscoveredCluster>> find_cluster(ClusterAccess access, std::vector<runtime::Endpoint> join,
                                                      runtime::StopToken stop);

// The same, each address once: for a directory that has a cluster already. Errors: why the last one did not tell, a sentence.
runtime::Task<Result<DiscoveredCluster>> try_find_cluster(ClusterAccess access, std::vector<runtime::Endpoint> join,
                                                          rpc::Patience patience);

// The lowest id above those of all brokers that no node has. Two nodes that ask at once get the same one: who is refused at its
// registration puts the id among `brokers` and takes the next.
BrokerId free_id(const DiscoveredCluster& cluster);

// Whether the log directory `dir`, of cluster `cluster_id`, may join. Errors: kInconsistentClusterId, with both names.
Result<void> check_same_cluster(const DiscoveredCluster& cluster, std::string_view cluster_id, std::string_view dir);

}  // namespace weir::node
