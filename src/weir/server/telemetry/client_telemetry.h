// The metrics that clients push of themselves: which each was asked for, when the next ones may come, and what it said last,
// which /metrics shows. KIP-714.
//
// Owner    node. Shard    the broker shard.
// Format   rows of /metrics: kafka_client_ and the metric's name, with the client's id, its instance and the attributes as labels
// Bounds   kClientsMax clients, of which the one that was silent for longest goes first; kSeriesMax numbers of all of them: what
// is
//          more is counted and not kept
// Holds    - a client that was silent for three intervals is forgotten with all it said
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

  // What a client is asked for.
  struct Subscription {
    int32_t subscription_id = 0;
    std::vector<std::string> metrics;  // prefixes; "*" for all; none: nothing
    int32_t interval_ms = metadata::kMetricsIntervalDefaultMs;
    friend bool operator==(const Subscription&, const Subscription&) = default;
  };
  struct Push {
    int32_t subscription_id = 0;
    bool is_last = false;  // the client ends
    int8_t compression = 0;
    ByteView metrics;
  };

  ClientTelemetry(size_t push_bytes_max, codec::Codecs& codecs, MetricRegistry& metrics);

  // Errors: kThrottlingQuotaExceeded, before the interval is over.
  Result<Subscription> get_subscription(const metadata::MetadataImage& image, Uuid instance,
                                        const metadata::MetricsClient& identity, MonoTime now);
  // Errors: kInvalidRequest (after its last push), kThrottlingQuotaExceeded, kUnknownSubscriptionId (it must ask again),
  // kUnsupportedCompressionType, kTelemetryTooLarge, kInvalidRecord.
  Result<void> push(const metadata::MetadataImage& image, Uuid instance, const metadata::MetricsClient& identity,
                    const Push& push, MonoTime now);

  size_t push_bytes_max() const { return push_bytes_max_; }
  size_t clients() const { return clients_.size(); }
  size_t series() const { return series_; }
  // Appends the rows of all clients that are still heard of.
  void add_metrics(std::string& text, MonoTime now);

 private:
  struct Value {
    double value = 0;
    bool is_counter = false;
  };
  // By metric and attributes as they stand between the braces.
  using Values = std::map<std::pair<std::string, std::string>, Value>;
  struct Client {
    std::string labels;  // of every row
    metadata::MetricsClient identity;
    Subscription subscribed;
    uint64_t version = 0;  // of the subscriptions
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
  decltype(metadata::MetadataImage::configs) known_;
  std::vector<metadata::MetricsSubscription> subscriptions_;
  uint64_t version_ = 1;
  std::unordered_map<Uuid, Client> clients_;
  std::list<Uuid> by_last_request_;
  size_t series_ = 0;
};

}  // namespace weir::server
