// Quota accounting, without a broker. The expected throttle times follow from Kafka's formulas.
#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/server/quota/client_quotas.h"
#include "weir/server/quota/timed_start.h"

namespace weir::server {
namespace {

constexpr MonoTime kQuotaStart = MonoTime{} + 60min;

// Property: the rate is measured over a full window even at the start, the throttle time brings it back to the limit, and usage
// older than the window is ignored. Fails if a first burst is overestimated, or old usage never expires.
TEST(SampleWindow, throttles_as_kafka_does) {
  const WindowConfig config;
  SampleWindow window;
  window.record(10'000, kQuotaStart, config);
  EXPECT_EQ(window.throttle_time(1000, kQuotaStart, config), 0ms);  // ten seconds' worth
  window.record(10'000, kQuotaStart, config);
  EXPECT_EQ(window.throttle_time(1000, kQuotaStart, config), 10s);
  EXPECT_EQ(window.throttle_time(1000, kQuotaStart + 500ms, config), 9500ms);
  EXPECT_EQ(window.throttle_time(1000, kQuotaStart + 11s, config), 0ms);
  SampleWindow hopeless;
  hopeless.record(1e15, kQuotaStart, config);
  EXPECT_EQ(hopeless.throttle_time(1, kQuotaStart, config), SampleWindow::kThrottleMax);
}

// Property: a bucket starts full, can be overdrawn once, and throttles until the debt is repaid. Fails if a burst within the
// accumulated tokens is throttled.
TEST(TokenBucket, throttles_until_the_debt_is_repaid) {
  const WindowConfig config;
  TokenBucket bucket;
  EXPECT_EQ(bucket.throttle_time(5, kQuotaStart, config), 0ms);
  bucket.take(60, 5, kQuotaStart, config);  // it held 55
  EXPECT_EQ(bucket.throttle_time(5, kQuotaStart, config), 1s);
  EXPECT_EQ(bucket.throttle_time(5, kQuotaStart + 1s, config), 0ms);
  bucket.take(-1000, 5, kQuotaStart + 1s, config);
  bucket.take(56, 5, kQuotaStart + 1s, config);
  EXPECT_EQ(bucket.throttle_time(5, kQuotaStart + 1s, config), 200ms);  // tokens accumulate for at most one window
}

class ClientQuotasTest : public testing::Test {
 protected:
  void limit(std::string type, std::optional<std::string> name, std::string quota, double rate) {
    metadata::QuotaEntity entity{{std::move(type), std::move(name)}};
    const metadata::QuotaMap* known = table.find(entity);
    metadata::QuotaMap map = known == nullptr ? metadata::QuotaMap() : *known;
    map.set(std::move(quota), rate);
    table.set(std::move(entity), std::move(map));
  }
  static RequestInfo request(Session& session, std::string client_id) {
    return {.client_id = std::move(client_id), .session = &session};
  }

  metadata::QuotaTable table;
  MetricRegistry metrics;
  ClientQuotas quotas{{}, metrics};
};

// Property: with a thousand clients that reconnect at random and honor their throttle times, none exceeds its rate over the
// elapsed time plus one window. Fails if a new connection gets a fresh account, or a quota change resets the usage.
TEST_F(ClientQuotasTest, limits_hold_for_a_thousand_clients) {
  constexpr size_t kClients = 1000;
  constexpr double kRate = 1000;
  for (const uint64_t seed : {1, 2, 3}) {
    Prng prng(seed);
    ClientQuotas fresh({}, metrics);
    limit("client-id", std::nullopt, "producer_byte_rate", kRate);
    struct Client {
      std::unique_ptr<Session> session = std::make_unique<Session>();
      MonoTime throttled_until;
      double sent = 0;
      double largest = 0;
    };
    std::vector<Client> clients(kClients);
    const Duration lasts = 60s;
    for (Duration passed{0}; passed < lasts; passed += 100ms) {
      const MonoTime now = kQuotaStart + passed;
      if (prng.below(100) == 0) limit("client-id", "nobody", "producer_byte_rate", 1 + static_cast<double>(prng.below(100)));
      for (size_t i = 0; i < kClients; ++i) {
        Client& client = clients[i];
        if (now < client.throttled_until || prng.below(3) == 0) continue;
        if (prng.below(50) == 0) client.session = std::make_unique<Session>();  // reconnect
        const size_t bytes = 1 + prng.below(2000);
        const Duration throttle_time =
            fresh.charge(table, request(*client.session, "c" + std::to_string(i)), {.produced_bytes = bytes}, now);
        client.throttled_until = now + throttle_time;
        client.sent += static_cast<double>(bytes);
        client.largest = std::max(client.largest, static_cast<double>(bytes));
      }
    }
    for (const Client& client : clients) {
      ASSERT_LE(client.sent, kRate * (60 + 11) + client.largest) << seed;
      ASSERT_GE(client.sent, kRate * 50) << seed;  // no client is starved
    }
  }
}

// Property: two connections of one client share its quota, and a removed quota no longer applies. Fails if each connection gets
// the full quota.
TEST_F(ClientQuotasTest, connections_of_a_client_share_its_quota) {
  limit("client-id", "c", "consumer_byte_rate", 1000);
  Session one, other;
  EXPECT_EQ(quotas.charge(table, request(one, "c"), {.fetched_bytes = 10'000}, kQuotaStart), 0ms);
  EXPECT_EQ(quotas.charge(table, request(other, "c"), {.fetched_bytes = 10'000}, kQuotaStart), 10s);
  EXPECT_EQ(quotas.charge(table, request(other, "d"), {.fetched_bytes = 1'000'000}, kQuotaStart), 0ms);
  EXPECT_EQ(quotas.fetch_bytes_max(table, request(one, "c"), kQuotaStart), 10'000u);
  table.erase(metadata::QuotaEntity{{"client-id", "c"}});
  EXPECT_EQ(quotas.charge(table, request(one, "c"), {.fetched_bytes = 10'000}, kQuotaStart), 0ms);
}

// Property: CPU time is measured as a percentage of one thread, and its throttle time is at most one sample. Fails if a slow
// request locks a client out.
TEST_F(ClientQuotasTest, request_quota_is_a_percentage_of_one_thread) {
  limit("user", std::nullopt, "request_percentage", 10);
  Session session;
  EXPECT_EQ(quotas.charge(table, request(session, "c"), {.cpu_time = 1s}, kQuotaStart), 0ms);  // a tenth of the window
  EXPECT_EQ(quotas.charge(table, request(session, "c"), {.cpu_time = 20ms}, kQuotaStart), 200ms);
  EXPECT_EQ(quotas.charge(table, request(session, "d"), {.cpu_time = 5s}, kQuotaStart), 1s);
}

// Property: each address is limited to its own connection rate, and rejected connections are not counted. Fails if a client that
// retries too often is never accepted again.
TEST_F(ClientQuotasTest, connection_rate_is_limited_per_address) {
  limit("ip", std::nullopt, "connection_creation_rate", 2);
  int served = 0;
  for (int i = 0; i < 1000; ++i) served += quotas.admit_connection(table, "10.0.0.1", kQuotaStart + i * 100ms) == 0ms ? 1 : 0;
  EXPECT_GE(served, 2 * 90);
  EXPECT_LE(served, 2 * 111);
  EXPECT_EQ(quotas.admit_connection(table, "10.0.0.2", kQuotaStart + 100s), 0ms);
}

// Property: client IDs that are used only once do not exhaust memory. Fails if accounts are never removed.
TEST_F(ClientQuotasTest, accounts_are_bounded) {
  limit("client-id", std::nullopt, "producer_byte_rate", 1000);
  Session session;
  for (int i = 0; i < 200'000; ++i) {
    (void)quotas.charge(table, request(session, "c" + std::to_string(i)), {.produced_bytes = 1}, kQuotaStart + i * 1ms);
  }
  EXPECT_LE(quotas.accounts(), 50'000u);
  ClientQuotas stormed({}, metrics);
  for (int i = 0; i < 110'000; ++i) {
    (void)stormed.charge(table, request(session, "c" + std::to_string(i)), {.produced_bytes = 1}, kQuotaStart);
  }
  EXPECT_LE(stormed.accounts(), ClientQuotas::kAccountsMax + 1);
}

}  // namespace
}  // namespace weir::server
