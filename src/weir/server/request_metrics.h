// Requests by API: how many, and how long each took from its header to its answer. Each API that is served has its rows from the
// start, so that a rate can be taken of the first requests too. Errors are counted by API and error code; except for
// UNKNOWN_SERVER_ERROR, a pair gets its row when it first occurs.
//
// Owner    node. Shard    the broker shard.
#pragma once

#include <array>
#include <map>

#include "weir/base/error.h"
#include "weir/base/metrics.h"
#include "weir/base/time.h"
#include "weir/protocol/api_keys.h"

namespace weir::server {

class RequestMetrics {
 public:
  explicit RequestMetrics(MetricRegistry& registry);

  // `api_key` is one that is served.
  void count(int16_t api_key, Duration took);
  // Counts one error field of a response, under the code that the client sees.
  void count_error(protocol::ApiKey api, ErrorCode code);

 private:
  struct Api {
    Counter* requests = nullptr;
    Histogram* total_us = nullptr;
    std::map<ErrorCode, Counter*> errors;  // at most one for each of Kafka's error codes
  };
  Counter& error_counter(protocol::ApiKey api, ErrorCode code);

  MetricRegistry& registry_;
  std::array<Api, protocol::kApiKeysEnd> by_key_{};
};

}  // namespace weir::server
