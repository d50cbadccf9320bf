// Decodes the data points of an OpenTelemetry MetricsData message, as pushed by clients.
//
// Shard: any; the function is pure.
//
// Format: Protocol Buffers, opentelemetry/proto/metrics/v1/metrics.proto. Gauges and sums are read; other metric types are
// skipped.
//
// Bounds: kPointsMax data points; strings are truncated to kPointTextMax bytes. The schema fixes the nesting depth.
#pragma once

#include <string>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"

namespace weir::server {

struct ClientPoint {
  std::string metric;  // "org.apache.kafka.producer.connection.creation.total"
  std::vector<std::pair<std::string, std::string>> attributes;
  double value = 0;
  bool is_delta = false;  // relative to the previous push
  bool is_counter = false;
};

inline constexpr size_t kPointsMax = 10'000;
inline constexpr size_t kPointTextMax = 256;
inline constexpr size_t kPointAttributesMax = 16;

// Errors: kInvalidRecord for malformed input or too many data points.
Result<std::vector<ClientPoint>> read_metrics(ByteView data);

}  // namespace weir::server
