// Client metrics subscriptions, parsed from the CLIENT_METRICS configuration resources. KIP-714.
//
// Shard: any; parsed subscriptions are immutable.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/metadata/image.h"

namespace re2 {
class RE2;
}

namespace weir::metadata {

// A client's attributes, in the order of kMetricsSelectors. An empty string means unknown.
using MetricsClient = std::array<std::string, 6>;
inline constexpr std::string_view kMetricsSelectors[] = {"client_instance_id",    "client_id",
                                                         "client_software_name",  "client_software_version",
                                                         "client_source_address", "client_source_port"};

// A list of selectors such as "client_id=web.*,client_software_name=librdkafka". Each RE2 expression must match the whole
// attribute.
class MetricsMatch {
 public:
  // Parses a comma-separated list of selectors. Errors: kInvalidConfig.
  static Result<MetricsMatch> parse(std::string_view text);
  // An empty list matches every client.
  bool matches(const MetricsClient& client) const;

 private:
  struct Rule {
    size_t selector;
    std::shared_ptr<const re2::RE2> pattern;
  };
  std::vector<Rule> rules_;
};

struct MetricsSubscription {
  std::string name;
  std::vector<std::string> metrics;  // metric name prefixes; "*" matches all metrics
  int32_t interval_ms = 0;
  MetricsMatch match;
};

inline constexpr int32_t kMetricsIntervalDefaultMs = 300'000;

// Returns all subscriptions whose match expression can be parsed.
std::vector<MetricsSubscription> metrics_subscriptions(const MetadataImage& image);

}  // namespace weir::metadata
