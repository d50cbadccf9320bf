// POST /topics/NAME: produces records over HTTP, for applications without a Kafka client (docs/http.md, "Records").
//
// Owner: UserContext, which calls close() after the HTTP server has stopped.
//
// Shard: runs on the HTTP server's shard. `cluster` must belong to the same shard and outlive this object.
//
// Invariants:
// - A record is acknowledged when all in-sync replicas have it.
// - Records are sent while the body arrives. A request has at most kInFlightMax unacknowledged records, so a client that is
//   faster than the brokers is slowed down.
// - The first invalid record ends the request. The records before it are stored.
#pragma once

#include <memory>

#include "weir/client/producer.h"
#include "weir/http/router.h"
#include "weir/runtime/task_group.h"

namespace weir::runtime {
class ShardPool;
}

namespace weir::intake {

class Intake {
 public:
  static constexpr size_t kInFlightMax = 10'000;
  static constexpr uint64_t kBodyBytesMax = 64ull << 30;

  // The `shards`, if any, parse large bodies. They outlive this object.
  explicit Intake(client::Cluster& cluster, runtime::ShardPool* shards = nullptr);

  void add_routes(http::Router& router);
  runtime::Task<void> close();

  runtime::Task<http::Response> produce(http::Request request);

 private:
  using ProducerPtr = std::shared_ptr<client::Producer>;
  // Replaces a producer that has failed permanently.
  void replace_producer(const ProducerPtr& failed);

  client::Cluster& cluster_;
  runtime::ShardPool* shards_;
  ProducerPtr producer_;  // created on first use
  runtime::TaskGroup closing_;
};

}  // namespace weir::intake
