// Discovers the cluster that a new node joins, through the client or controller address of any Weir or Apache Kafka node.
//
//   WEIR_CO_TRY(const DiscoveredCluster cluster, co_await find_cluster(environment, options.join, stop));
//   const BrokerId id = options.has_node_id ? options.server.node_id : next_free_id(cluster);
//
// Owner: node startup, before a new directory is formatted.
//
// Shard: confined to a single shard.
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
  std::vector<runtime::Endpoint> controllers;  // the voters' endpoints, the leader's first; never empty
  std::set<BrokerId> brokers;                  // registered brokers, including fenced ones
  std::set<BrokerId> voters;
  std::multimap<BrokerId, runtime::Endpoint> addresses;  // of the brokers and voters, as far as they were reported
  // Controllers do not report brokers that are down. If this is false, such a broker may have the ID that next_free_id() returns.
  bool is_broker_list_complete = false;
  std::optional<bool> is_weir;              // whether the active controller is Weir; empty if unknown
  std::map<std::string, int16_t> features;  // finalized feature levels, such as "metadata.version" = 30
};

// How to connect to the cluster. The routes differ if its broker and controller listeners use different security settings.
struct ClusterAccess {
  struct Route {
    runtime::Environment environment;
    std::shared_ptr<const auth::Identity> identity = nullptr;  // for listeners that require SASL
  };
  // NOLINTNEXTLINE(google-explicit-constructor): both routes are usually the same
  ClusterAccess(runtime::Environment both) : brokers{both}, controllers{both} {}
  ClusterAccess(Route brokers, Route controllers) : brokers(std::move(brokers)), controllers(std::move(controllers)) {}
  Route brokers;
  Route controllers;
};

// Retries until one of the addresses reports a cluster whose quorum has a leader. Logs the reason for waiting every few seconds.
// Errors: kCancelled, kUnsupportedFeature (its metadata.version is too new).
runtime::Task<Result<DiscoveredCluster>> find_cluster(ClusterAccess access, std::vector<runtime::Endpoint> join,
                                                      runtime::StopToken stop);

// Tries each address once. Used when the log directory already belongs to a cluster. Errors: the error from the last address.
runtime::Task<Result<DiscoveredCluster>> try_find_cluster(ClusterAccess access, std::vector<runtime::Endpoint> join,
                                                          rpc::Patience patience);

// Returns the lowest unused ID that is greater than all broker IDs. Two nodes that join concurrently get the same ID. The one
// whose registration is rejected adds the ID to `brokers` and tries the next.
BrokerId next_free_id(const DiscoveredCluster& cluster);

// Checks that the log directory `dir`, formatted for `cluster_id`, may join. Errors: kInconsistentClusterId, naming both IDs.
Result<void> check_same_cluster(const DiscoveredCluster& cluster, std::string_view cluster_id, std::string_view dir);

}  // namespace weir::node
