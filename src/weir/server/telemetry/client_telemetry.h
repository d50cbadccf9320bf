// Client telemetry (KIP-714): each client's subscription, its push schedule, and its latest metric values, which /metrics
// exposes.
//
// Owner: the node.
//
// Shard: runs on the broker shard.
//
// Format: a series is named kafka_client_ plus the metric name. Its labels are the client ID, the instance ID and the attributes.
//
// Bounds: kClientsMax clients, evicting the least recently active; kSeriesMax series in total, beyond which data points are
// counted and dropped.
//
// Invariants: a client and its series are removed after three push intervals of inactivity, or after kRetentionMin if that is
// longer.
#pragma once

#include <list>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "weir/base/metrics.h"
#include "weir/base/time.h"
#include "weir/codec/compression.h"
#include "weir/metadata/client_metrics.h"
#include "weir/server/telemetry/otlp.h"

namespace weir::server {

class ClientTelemetry {
 public:
  static constexpr size_t kClientsMax = 16'384;
  static constexpr size_t kSeriesMax = 20'000;
  static constexpr Duration kRetentionMin = 60s;

  // The metrics requested from a client.
  struct Subscription {
    int32_t subscription_id = 0;
    std::vector<std::string> metrics;  // name prefixes; "*" for all, empty for none
    int32_t interval_ms = metadata::kMetricsIntervalDefaultMs;
    friend bool operator==(const Subscription&, const Subscription&) = default;
  };
  struct Push {
    int32_t subscription_id = 0;
    bool is_terminating = false;  // the client is terminating
    int8_t compression = 0;
    ByteView metrics;
  };

  ClientTelemetry(size_t push_bytes_max, codec::Codecs& codecs, MetricRegistry& metrics);

  // Errors: kThrottlingQuotaExceeded within the push interval.
  Result<Subscription> get_subscription(const metadata::MetadataImage& image, Uuid instance,
                                        const metadata::MetricsClient& identity, MonoTime now);
  // Errors: kInvalidRequest (after the terminating push), kThrottlingQuotaExceeded, kUnknownSubscriptionId (the client must fetch
  // its subscription again), kUnsupportedCompressionType, kTelemetryTooLarge, kInvalidRecord.
  Result<void> push(const metadata::MetadataImage& image, Uuid instance, const metadata::MetricsClient& identity,
                    const Push& push, MonoTime now);

  size_t push_bytes_max() const { return push_bytes_max_; }
  size_t clients() const { return clients_.size(); }
  size_t series() const { return series_; }
  // Appends the series of all active clients.
  void add_metrics(std::string& text, MonoTime now);

 private:
  struct Value {
    double value = 0;
    bool is_counter = false;
  };
  // Keyed by metric name and formatted attribute labels.
  using Values = std::map<std::pair<std::string, std::string>, Value>;
  struct Client {
    std::string labels;  // common to all its series
    metadata::MetricsClient identity;
    Subscription subscribed;
    uint64_t version = 0;  // the value of `version_` when `subscribed` was computed
    std::optional<MonoTime> last_subscription_request;
    std::optional<MonoTime> last_pushed;
    MonoTime expires;
    ErrorCode last_error = ErrorCode::kNone;
    bool is_terminated = false;
    Values values;
    std::list<Uuid>::iterator recency;
  };

  void refresh(const metadata::MetadataImage& image);
  Subscription subscription_for(const metadata::MetricsClient& identity, Uuid instance) const;
  Client& client_of(const metadata::MetadataImage& image, Uuid instance, const metadata::MetricsClient& identity, MonoTime now);
  Result<void> check(Client& client, const Push& push, MonoTime now);
  Result<void> store(Client& client, const Push& push);
  void remove(Uuid instance);
  void remove_expired(MonoTime now);

  size_t push_bytes_max_;
  codec::Codecs& codecs_;
  Counter& pushes_;
  Counter& dropped_;
  decltype(metadata::MetadataImage::configs) configs_;
  std::vector<metadata::MetricsSubscription> subscriptions_;
  uint64_t version_ = 1;
  std::unordered_map<Uuid, Client> clients_;
  std::list<Uuid> by_last_request_;
  size_t series_ = 0;
};

}  // namespace weir::server
