// The options of `weir bench produce`, `consume` and `e2e`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "weir/bench/bench_command.h"

namespace weir::bench {

struct LoadArgs {
  ClusterArgs cluster;
  std::optional<int32_t> pid;  // the broker's process ID; by default, a local broker is found by its port

  // The topic. If `topic` is empty, a temporary one is created.
  std::string topic;
  int32_t partitions = 1;
  int16_t replicas = 1;
  std::vector<std::string> configs;
  bool keep = false;

  // Producer settings.
  double rate = 0;  // records per second over all connections; 0: unthrottled
  uint64_t record_bytes = 1024;
  uint64_t batch_bytes = 16 << 10;
  double linger_ms = 5;
  uint32_t keys = 0;  // 0: no keys
  std::string compression = "none";
  std::string acks = "all";
  uint32_t in_flight = 5;  // requests per connection
  uint32_t connections = 1;

  // Length of the run.
  std::optional<int64_t> duration_ms;
  uint64_t count = 0;
  int64_t warm_up_ms = 2000;
  bool verify = false;

  // Consumer settings.
  std::string from = "beginning";
  uint32_t fan_out = 1;
  uint64_t fetch_bytes = 1 << 20;  // byte limit per partition in each response
  int64_t wait_ms = 500;
  uint64_t bytes_min = 1;
};

}  // namespace weir::bench
