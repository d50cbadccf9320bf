// POST /topics/NAME: records for those that have no Kafka client. docs/http.md, "Records".
//
// Owner    node; close() before it goes, after the server that calls it has stopped.
// Shard    that of the HTTP server and of `cluster`, which outlives it.
// Holds    - a record is acknowledged when all in-sync replicas have it
//          - records are sent while the body arrives; at most kUnderWayMax of a request are not acknowledged yet, and a sender
//          that is
//            faster than the brokers waits
//          - the first record that cannot be read ends the request; what came before it is stored
#pragma once

#include <memory>

#include "weir/client/producer.h"
#include "weir/http/router.h"
#include "weir/runtime/task_group.h"

namespace weir::intake {

class Intake {
 public:
  static constexpr size_t kInFlightMax = 10'000;
  static constexpr uint64_t kBodyBytesMax = 64ull << 30;

  explicit Intake(client::Cluster& cluster);

  void add_routes(http::Router& router);
  runtime::Task<void> close();

  runtime::Task<http::Response> store(http::Request request);

 private:
  using ProducerPtr = std::shared_ptr<client::Producer>;
  runtime::Task<Result<void>> find_topic(std::string name);
  // Takes another one in the place of one that has ended.
  void replace(const ProducerPtr& ended);

  client::Cluster& cluster_;
  ProducerPtr producer_;
  runtime::TaskGroup closing_;
};

}  // namespace weir::intake
