// Client telemetry without a broker: decoding, the push schedule, and the exported series.
#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/server/telemetry/client_telemetry.h"

namespace weir::server {
namespace {

using metadata::ConfigResource;
using metadata::ConfigResourceType;
using metadata::MetricsClient;

constexpr MonoTime kTelemetryStart = MonoTime{} + 60min;

// A minimal Protocol Buffers encoder.
std::string message(int number, const std::string& content) {
  std::string out(1, static_cast<char>(number << 3 | 2));
  size_t size = content.size();
  for (; size >= 0x80; size >>= 7) out += static_cast<char>(size | 0x80);
  return out + static_cast<char>(size) + content;
}
std::string number(int number, uint64_t value) {
  return std::string(1, static_cast<char>(number << 3)) + static_cast<char>(value);
}
std::string fixed(int number, double value) {
  std::string out(1, static_cast<char>(number << 3 | 1));
  return out.append(reinterpret_cast<const char*>(&value), sizeof value);
}
std::string point(double value, const std::string& attribute = "") {
  const std::string of = attribute.empty() ? "" : message(7, message(1, "node_id") + message(2, message(1, attribute)));
  return message(1, fixed(4, value) + of);
}
std::string gauge(const std::string& name, const std::string& points) {
  return message(2, message(1, name) + message(5, points));
}
std::string sum(const std::string& name, const std::string& points, int temporality) {
  return message(2, message(1, name) + message(7, points + number(2, static_cast<uint64_t>(temporality)) + number(3, 1)));
}
std::string push_of(const std::string& metrics) { return message(1, message(1, "") + message(2, metrics)); }

// Property: the names, attributes and values of gauges and sums are read, and other metric types are skipped. Fails if the points
// of one metric get the name of another.
TEST(OtlpMetrics, reads_gauges_and_sums) {
  const std::string data = push_of(gauge("a.b", point(1.5, "7") + point(2)) +
                                   message(2, message(1, "h") + message(9, std::string("\x0a\x00", 2))) + sum("c", point(3), 1));
  const auto points = read_metrics(as_bytes(data));
  ASSERT_TRUE(points.has_value()) << points.error().message();
  ASSERT_EQ(points->size(), 3u);
  EXPECT_EQ((*points)[0].metric, "a.b");
  EXPECT_EQ((*points)[0].attributes, (std::vector<std::pair<std::string, std::string>>{{"node_id", "7"}}));
  EXPECT_EQ((*points)[1].value, 2);
  EXPECT_EQ((*points)[2].metric, "c");
  EXPECT_TRUE((*points)[2].is_delta && (*points)[2].is_counter);
}

// Property: decoding arbitrary bytes terminates within its bounds, with a result or an error. Fails on a read past the end, or an
// allocation sized by a length in the input.
TEST(OtlpMetrics, handles_arbitrary_input) {
  const std::string good = push_of(gauge("a.b", point(1.5, "7") + point(2)) + sum("c", point(3), 2));
  Prng prng(7);
  for (int i = 0; i < 100'000; ++i) {
    std::string data = good;
    for (uint64_t changes = 1 + prng.below(4); changes > 0; --changes)
      data[prng.below(data.size())] = static_cast<char>(prng.next());
    data.resize(prng.below(data.size() + 1));
    const auto points = read_metrics(as_bytes(data));
    if (!points) ASSERT_EQ(points.error().code(), ErrorCode::kInvalidRecord);
  }
  std::string many;
  for (size_t i = 0; i <= kPointsMax; ++i) many += message(1, "");
  EXPECT_FALSE(read_metrics(as_bytes(push_of(gauge("a", many)))).has_value());
}

class ClientTelemetryTest : public ::testing::Test {
 protected:
  void subscribe(const std::string& name, std::vector<std::pair<std::string, std::string>> settings) {
    metadata::ConfigMap map;
    for (auto& [key, value] : settings) map.set(key, value);
    image.configs.set(ConfigResource{ConfigResourceType::kClientMetrics, name}, map);
  }
  static MetricsClient client(const std::string& id) {
    return {"instance", id, "apache-kafka-java", "4.3.1", "10.0.0.1", "4000"};
  }
  Result<void> push(Uuid instance, const std::string& data, MonoTime now, int32_t id = 0, bool is_terminating = false) {
    if (id == 0) id = telemetry.get_subscription(image, instance, client("web"), now)->subscription_id;
    return telemetry.push(image, instance, client("web"),
                          {.subscription_id = id, .is_terminating = is_terminating, .metrics = as_bytes(data)}, now);
  }
  std::string page(MonoTime now) {
    std::string text;
    telemetry.add_metrics(text, now);
    return text;
  }

  metadata::MetadataImage image;
  codec::Codecs codecs;
  MetricRegistry metrics;
  ClientTelemetry telemetry{1 << 20, codecs, metrics};
};

// Property: a client's subscription is the union of all matching subscriptions at their shortest interval, and empty if none
// matches. Fails if a partial match of a regular expression is sufficient.
TEST_F(ClientTelemetryTest, matching_subscriptions_are_merged) {
  subscribe("a", {{"metrics", "org.apache.kafka.producer., org.apache.kafka.consumer."},
                  {"interval.ms", "5000"},
                  {"match", "client_id=we.*"}});
  subscribe("b", {{"metrics", "org.apache.kafka.consumer."}, {"interval.ms", "7000"}});
  subscribe("c", {{"metrics", "*"}, {"interval.ms", "100"}, {"match", "client_id=w,client_software_name=apache.*"}});
  const auto subscribed = telemetry.get_subscription(image, Uuid{1, 1}, client("web"), kTelemetryStart);
  ASSERT_TRUE(subscribed.has_value());
  EXPECT_EQ(subscribed->metrics, (std::vector<std::string>{"org.apache.kafka.consumer.", "org.apache.kafka.producer."}));
  EXPECT_EQ(subscribed->interval_ms, 5000);
  EXPECT_EQ(telemetry.get_subscription(image, Uuid{1, 2}, client("w"), kTelemetryStart)->metrics, std::vector<std::string>{"*"});
}

// Property: a push must respect the interval, carry the current subscription ID, and not follow the terminating push. Fails if a
// client that needs a new subscription is throttled.
TEST_F(ClientTelemetryTest, pushes_follow_the_interval_and_subscription) {
  subscribe("all", {{"metrics", "*"}, {"interval.ms", "1000"}});
  const Uuid me{5, 5};
  const std::string data = push_of(gauge("a", point(1)));
  EXPECT_TRUE(push(me, data, kTelemetryStart));
  EXPECT_EQ(telemetry.get_subscription(image, me, client("web"), kTelemetryStart + 10ms).error().code(),
            ErrorCode::kThrottlingQuotaExceeded);
  EXPECT_EQ(push(me, data, kTelemetryStart + 10ms, 1).error().code(), ErrorCode::kThrottlingQuotaExceeded);
  EXPECT_EQ(push(me, data, kTelemetryStart + 1s, 1).error().code(), ErrorCode::kUnknownSubscriptionId);
  const auto again = telemetry.get_subscription(image, me, client("web"), kTelemetryStart + 1010ms);
  ASSERT_TRUE(again.has_value());
  subscribe("all", {{"metrics", "b"}, {"interval.ms", "1000"}});
  EXPECT_EQ(push(me, data, kTelemetryStart + 1020ms, again->subscription_id).error().code(), ErrorCode::kUnknownSubscriptionId);
  EXPECT_TRUE(push(me, data, kTelemetryStart + 1030ms));
  EXPECT_EQ(push(me, "\xff", kTelemetryStart + 3s,
                 telemetry.get_subscription(image, me, client("web"), kTelemetryStart + 3s)->subscription_id)
                .error()
                .code(),
            ErrorCode::kInvalidRecord);
  const int32_t id = telemetry.get_subscription(image, me, client("web"), kTelemetryStart + 5s)->subscription_id;
  EXPECT_TRUE(push(me, data, kTelemetryStart + 5s, id, true));
  EXPECT_EQ(push(me, data, kTelemetryStart + 9s, id).error().code(), ErrorCode::kInvalidRequest);
}

// Property: /metrics shows each client's latest values in valid Prometheus syntax, accumulates delta sums, and drops inactive
// clients. Fails if a client's names can corrupt the page, or its series never expire.
TEST_F(ClientTelemetryTest, exports_the_latest_values) {
  subscribe("all", {{"metrics", "*"}, {"interval.ms", "1000"}});
  const Uuid me{5, 5};
  const std::string data = push_of(gauge("org.apache.kafka.producer.x-y", point(1.5, "7\"\n\xff")) + sum("records", point(3), 1));
  ASSERT_TRUE(push(me, data, kTelemetryStart));
  ASSERT_TRUE(push(me, data, kTelemetryStart + 2s));
  const std::string text = page(kTelemetryStart + 2s);
  const std::string identity = fmt::format("client_id=\"web\",client_instance_id=\"{}\"", me);
  EXPECT_NE(text.find("kafka_client_producer_x_y{" + identity + ",node_id=\"7\\\"??\"} 1.5\n"), std::string::npos) << text;
  EXPECT_NE(text.find("# TYPE kafka_client_records counter\nkafka_client_records{" + identity + "} 6\n"), std::string::npos)
      << text;
  EXPECT_EQ(telemetry.series(), 2u);
  EXPECT_EQ(page(kTelemetryStart + 10min), "");
  EXPECT_EQ(telemetry.series(), 0u);
}

// Property: the number of clients is bounded, and the most recent ones are kept. Fails if short-lived clients exhaust memory.
TEST_F(ClientTelemetryTest, clients_and_series_are_bounded) {
  subscribe("all", {{"metrics", "*"}});
  std::string points;
  for (int i = 0; i < 9'000; ++i) points += point(1, std::to_string(i));
  const std::string data = push_of(gauge("a", points));
  for (uint64_t i = 1; i <= 5; ++i) ASSERT_TRUE(push(Uuid{i, 1}, data, kTelemetryStart));
  EXPECT_EQ(telemetry.series(), ClientTelemetry::kSeriesMax);
  for (uint64_t i = 0; i < 20'000; ++i)
    ASSERT_TRUE(telemetry.get_subscription(image, Uuid{i, 2}, client("web"), kTelemetryStart).has_value());
  EXPECT_EQ(telemetry.clients(), ClientTelemetry::kClientsMax);
  EXPECT_EQ(telemetry.series(), 0u);
}

}  // namespace
}  // namespace weir::server
