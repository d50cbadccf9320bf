#include "weir/server/telemetry/client_telemetry.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/crc32c.h"
#include "weir/base/metric_text.h"

namespace weir::server {

using metadata::MetricsClient;

namespace {

constexpr std::string_view kKafkaPrefix = "org.apache.kafka.";
constexpr std::string_view kOwnLabels[] = {"client_id", "client_instance_id"};

// Prometheus metric and label names allow only letters, digits and underscores.
std::string plain_name(std::string_view name) {
  std::string plain(name);
  for (char& c : plain) {
    const bool is_plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    if (!is_plain) c = '_';
  }
  return plain;
}

// Prometheus rejects the whole page if it contains invalid UTF-8, and client strings are not validated.
std::string label_text(std::string_view value) {
  std::string plain(value);
  for (char& c : plain) {
    if (const auto byte = static_cast<uint8_t>(c); byte < 0x20 || byte >= 0x7f) c = '?';
  }
  return escaped_label(plain);
}

std::string row_name(std::string_view metric) {
  return "kafka_client_" + plain_name(metric.starts_with(kKafkaPrefix) ? metric.substr(kKafkaPrefix.size()) : metric);
}

std::string row_labels(const ClientPoint& point) {
  std::map<std::string, std::string> labels;  // deduplicated and sorted
  for (const auto& [name, value] : point.attributes) {
    const std::string plain = "_" + plain_name(name);
    if (std::ranges::find(kOwnLabels, std::string_view(plain).substr(1)) == std::end(kOwnLabels)) labels.emplace(plain, value);
  }
  std::string text;
  for (const auto& [name, value] : labels) {
    const bool begins_with_digit = name.size() > 1 && name[1] >= '0' && name[1] <= '9';
    text += fmt::format(",{}=\"{}\"", std::string_view(name).substr(begins_with_digit || name.size() == 1 ? 0 : 1),
                        label_text(value));
  }
  return text;
}

}  // namespace

ClientTelemetry::ClientTelemetry(size_t push_bytes_max, codec::Codecs& codecs, MetricRegistry& metrics)
    : push_bytes_max_(push_bytes_max),
      codecs_(codecs),
      pushes_(metrics.counter("weir_client_metrics_pushes_total", "Metric pushes accepted from clients.")),
      dropped_(metrics.counter("weir_client_metrics_dropped_total",
                               "Client metric data points dropped because the series limit was reached.")) {}

void ClientTelemetry::refresh(const metadata::MetadataImage& image) {
  if (configs_.same_tree(image.configs)) return;
  const metadata::ConfigResource first{metadata::ConfigResourceType::kClientMetrics, ""};
  const auto is_over = [](const auto& map, const auto& at) {
    return at == map.end() || at->key.type != metadata::ConfigResourceType::kClientMetrics;
  };
  auto before = configs_.lower_bound(first);
  auto after = image.configs.lower_bound(first);
  while (!is_over(configs_, before) && !is_over(image.configs, after) && before->key == after->key &&
         before->value == after->value) {
    ++before;
    ++after;
  }
  const bool changed = !is_over(configs_, before) || !is_over(image.configs, after);
  configs_ = image.configs;
  if (!changed) return;
  subscriptions_ = metadata::metrics_subscriptions(image);
  ++version_;
}

ClientTelemetry::Subscription ClientTelemetry::subscription_for(const MetricsClient& identity, Uuid instance) const {
  Subscription subscribed;
  std::set<std::string> metrics;
  for (const metadata::MetricsSubscription& subscription : subscriptions_) {
    if (!subscription.match.matches(identity)) continue;
    metrics.insert(subscription.metrics.begin(), subscription.metrics.end());
    subscribed.interval_ms = std::min(subscribed.interval_ms, subscription.interval_ms);
  }
  if (metrics.contains("*")) metrics = {"*"};
  subscribed.metrics.assign(metrics.begin(), metrics.end());
  const std::string text = fmt::format("{}{}", fmt::join(subscribed.metrics, ","), subscribed.interval_ms);
  subscribed.subscription_id = static_cast<int32_t>(crc32c(as_bytes(text)) ^ static_cast<uint32_t>(std::hash<Uuid>()(instance)));
  return subscribed;
}

ClientTelemetry::Client& ClientTelemetry::client_of(const metadata::MetadataImage& image, Uuid instance,
                                                    const MetricsClient& identity, MonoTime now) {
  refresh(image);
  remove_expired(now);
  auto found = clients_.find(instance);
  if (found == clients_.end()) {
    if (clients_.size() >= kClientsMax) remove(by_last_request_.front());
    found = clients_.emplace(instance, Client()).first;
    found->second.identity = identity;
    found->second.labels =
        fmt::format("client_id=\"{}\",client_instance_id=\"{}\"", label_text(identity[1].substr(0, kPointTextMax)), instance);
    found->second.recency = by_last_request_.insert(by_last_request_.end(), instance);
  }
  Client& client = found->second;
  if (client.version != version_) {
    // The subscriptions changed, so the client may fetch its subscription and push immediately.
    client.version = version_;
    client.subscribed = subscription_for(client.identity, instance);
    client.last_subscription_request.reset();
    client.last_pushed.reset();
    client.last_error = ErrorCode::kNone;
    client.is_terminated = false;
  }
  client.expires = now + std::max<Duration>(kRetentionMin, 3 * std::chrono::milliseconds(client.subscribed.interval_ms));
  by_last_request_.splice(by_last_request_.end(), by_last_request_, client.recency);
  return client;
}

Result<ClientTelemetry::Subscription> ClientTelemetry::get_subscription(const metadata::MetadataImage& image, Uuid instance,
                                                                        const MetricsClient& identity, MonoTime now) {
  Client& client = client_of(image, instance, identity, now);
  const std::optional<MonoTime> last = std::max(client.last_subscription_request, client.last_pushed);
  const bool is_in_time = !last || now - *last >= std::chrono::milliseconds(client.subscribed.interval_ms);
  // After these errors the client needs a new subscription to continue.
  const bool must_resubscribe =
      client.last_error == ErrorCode::kUnknownSubscriptionId || client.last_error == ErrorCode::kUnsupportedCompressionType;
  if (!is_in_time && !must_resubscribe) return fail(ErrorCode::kThrottlingQuotaExceeded);
  client.last_subscription_request = now;
  client.last_error = ErrorCode::kNone;
  return client.subscribed;
}

Result<void> ClientTelemetry::check(Client& client, const Push& push, MonoTime now) {
  if (client.is_terminated) return fail(ErrorCode::kInvalidRequest);
  // The first push after a subscription request may come within the interval, because clients add jitter.
  const bool is_first = client.last_subscription_request > client.last_pushed;
  const bool is_in_time =
      is_first || !client.last_pushed || now - *client.last_pushed >= std::chrono::milliseconds(client.subscribed.interval_ms);
  if (is_in_time) client.last_pushed = now;
  if (!is_in_time && !push.is_terminating) return fail(ErrorCode::kThrottlingQuotaExceeded);
  if (push.subscription_id != client.subscribed.subscription_id) return fail(ErrorCode::kUnknownSubscriptionId);
  if (push.compression < 0 || push.compression >= codec::kCompressionCount) return fail(ErrorCode::kUnsupportedCompressionType);
  if (push.metrics.size() > push_bytes_max_) return fail(ErrorCode::kTelemetryTooLarge);
  return {};
}

Result<void> ClientTelemetry::push(const metadata::MetadataImage& image, Uuid instance, const MetricsClient& identity,
                                   const Push& push, MonoTime now) {
  Client& client = client_of(image, instance, identity, now);
  Result<void> taken = check(client, push, now);
  client.is_terminated = push.is_terminating;
  if (taken && !push.metrics.empty()) taken = store(client, push);
  client.last_error = taken ? ErrorCode::kNone : taken.error().code();
  return taken;
}

Result<void> ClientTelemetry::store(Client& client, const Push& push) {
  Bytes plain;
  ByteView data = push.metrics;
  if (push.compression != 0) {
    const auto compression = static_cast<codec::Compression>(push.compression);
    if (const Result<void> done = codecs_.decompress_into(compression, data, push_bytes_max_, plain); !done) {
      return fail(done.error().code() == ErrorCode::kOutputTooLarge ? ErrorCode::kTelemetryTooLarge : ErrorCode::kInvalidRecord);
    }
    data = plain;
  }
  WEIR_TRY(const std::vector<ClientPoint> points, read_metrics(data));
  pushes_.add();
  series_ -= client.values.size();
  Values values;
  for (const ClientPoint& point : points) {
    std::pair<std::string, std::string> key{row_name(point.metric), row_labels(point)};
    const auto before = client.values.find(key);
    const double base = point.is_delta && before != client.values.end() ? before->second.value : 0;
    if (series_ + values.size() >= kSeriesMax) {
      dropped_.add();
      continue;
    }
    values[std::move(key)] = {base + point.value, point.is_counter};
  }
  client.values = std::move(values);
  series_ += client.values.size();
  return {};
}

void ClientTelemetry::remove(Uuid instance) {
  const auto found = clients_.find(instance);
  WEIR_ASSERT(found != clients_.end());
  series_ -= found->second.values.size();
  by_last_request_.erase(found->second.recency);
  clients_.erase(found);
}

// Clients are ordered by their last request, which approximates the order of expiry. A client behind one with a longer interval
// is removed late.
void ClientTelemetry::remove_expired(MonoTime now) {
  while (!by_last_request_.empty() && clients_.at(by_last_request_.front()).expires <= now) remove(by_last_request_.front());
}

void ClientTelemetry::add_metrics(std::string& text, MonoTime now) {
  remove_expired(now);
  // The series of a metric family must be contiguous.
  struct Row {
    const Client* client;
    const std::string* labels;
    Value value;
  };
  std::map<std::string_view, std::vector<Row>> families;
  for (const auto& [instance, client] : clients_) {
    if (client.expires <= now) continue;
    for (const auto& [key, value] : client.values) families[key.first].push_back({&client, &key.second, value});
  }
  for (const auto& [name, family] : families) {
    MetricRows rows(text, name, family.front().value.is_counter ? "counter" : "gauge", "Reported by clients.");
    for (const Row& row : family) rows.add(row.client->labels + *row.labels, row.value.value);
  }
}

}  // namespace weir::server
