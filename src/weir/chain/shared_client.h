// What all logs of one client::Cluster share: connections, leader lookups, fetches and compression contexts.
//
// Owner: its users, by shared_ptr. The first one creates it, and the last one to call release() closes it.
//
// Shard: that of the cluster.
#pragma once

#include <memory>

#include "weir/chain/fetch_scheduler.h"
#include "weir/chain/leader_finder.h"
#include "weir/chain/pieces.h"

namespace weir::chain {

class SharedClient {
 public:
  static std::shared_ptr<SharedClient> acquire(client::Cluster& cluster);
  // Call it once for each acquire(), after the last request.
  Task<void> release();

  explicit SharedClient(client::Cluster& cluster) : connections(cluster), leaders(connections), fetches(connections) {}
  ~SharedClient() { connections.tasks().abandon(); }

  Connections connections;
  LeaderFinder leaders;
  FetchScheduler fetches;
  PieceCodec codec;

 private:
  size_t users_ = 0;
};

}  // namespace weir::chain
