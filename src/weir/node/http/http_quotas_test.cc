// Kafka client quotas applied to HTTP traffic, on a whole node.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/http/fetch.h"
#include "weir/node/broker_fixture_test.h"
#include "weir/node/http/http_quotas.h"
#include "weir/protocol/alter_client_quotas.h"
#include "weir/replication/partition_manager.h"

namespace weir::node {
namespace {

class HttpQuotasTest : public testing::Test {
 protected:
  HttpQuotasTest() {
    EXPECT_TRUE(broker_.start()) << broker_.outcome().error().describe();
    broker_.create_topic("t");
  }

  static void adjust(NodeOptions& options) { options.http = HttpOptions{.bind = {"broker", 8080}}; }

  void limit(const std::string& client, const std::string& quota, double rate) {
    Wire wire = broker_.connect();
    protocol::AlterClientQuotasRequest request;
    auto& entry = request.entries.emplace_back();
    entry.entity.push_back({"client-id", client});
    entry.ops.push_back({quota, rate, false});
    const auto answer = wire.call(request, 1);
    ASSERT_TRUE(answer && answer->entries.at(0).error_code == ErrorCode::kNone);
  }
  http::Response ask(std::string method, std::string target, std::string body = "", std::vector<http::Field> fields = {}) {
    http::Request request{
        .method = std::move(method), .target = std::move(target), .fields = std::move(fields), .body = std::move(body)};
    runtime::Environment environment = broker_.visitor.environment();
    const Deadline deadline = Deadline::at(environment.executor.now() + 300s);
    auto answer = broker_.world.run(broker_.visitor, http::fetch(environment, {"broker", 8080}, std::move(request), deadline));
    EXPECT_TRUE(answer) << answer.error().describe();
    return answer ? std::move(*answer) : http::Response{};
  }
  Duration time_of(const std::function<void()>& what) {
    const MonoTime began = broker_.world.now();
    what();
    return broker_.world.now() - began;
  }
  static int64_t retry_after(const http::Response& response) {
    const std::string* const seconds = http::find_field(response.fields, "Retry-After");
    return seconds == nullptr ? -1 : std::stoll(*seconds);
  }
  int64_t end_of(const std::string& topic) {
    const replication::PartitionRef partition = broker_.node().partitions().find(topic, PartitionIndex(0));
    return partition ? partition->high_watermark().value() : -1;
  }

  static std::string record(size_t bytes) { return "{\"a\":\"" + std::string(bytes, 'x') + "\"}"; }

  SimBroker broker_{41, SimBroker::quiet(), &adjust};
};

// Property: records above the quota are stored and acknowledged at once. The next request gets Retry-After and succeeds after
// that time. Other clients are unaffected. Fails if an acknowledgement is delayed, which makes the client resend.
TEST_F(HttpQuotasTest, a_client_over_its_quota_gets_retry_after) {
  limit("http", "producer_byte_rate", 1000);
  EXPECT_LT(time_of([&] { EXPECT_EQ(ask("POST", "/topics/t", record(30'000)).status, 200); }), 2s);
  const http::Response rejected = ask("POST", "/topics/t", record(10));
  EXPECT_EQ(rejected.status, 429) << rejected.body;
  EXPECT_GE(retry_after(rejected), 15);
  EXPECT_LE(retry_after(rejected), 21);
  EXPECT_EQ(end_of("t"), 1) << "the rejected record must not be stored";
  EXPECT_EQ(ask("POST", "/topics/t", record(10), {{"Weir-Client", "other"}}).status, 200);
  EXPECT_EQ(ask("GET", "/api/topics/t/records").status, 200) << "the produce quota must not affect reads";
  broker_.world.run_for(std::chrono::seconds(retry_after(rejected)));
  EXPECT_EQ(ask("POST", "/topics/t", record(10)).status, 200);
}

// Property: a long body is read completely, at the rate of the quota. Fails if one large request can evade the quota.
TEST_F(HttpQuotasTest, a_long_body_is_throttled) {
  limit("http", "producer_byte_rate", 100'000);
  std::string lines;
  while (lines.size() < 3'000'000) lines += record(1000) + "\n";
  const int64_t records = std::ranges::count(lines, '\n');
  const Duration took = time_of([&] { EXPECT_EQ(ask("POST", "/topics/t", lines).status, 200); });
  EXPECT_GE(took, 17s);  // the first ten seconds of quota are available at once
  EXPECT_LE(took, 40s);
  EXPECT_EQ(end_of("t"), records);
}

// Property: an upload that would be throttled for minutes is ended, and the response reports how much was stored. Fails if a few
// slow uploads can hold all connections.
TEST_F(HttpQuotasTest, an_upload_far_over_its_quota_is_ended) {
  limit("http", "producer_byte_rate", 1000);
  std::string lines;
  while (lines.size() < 1'000'000) lines += record(1000) + "\n";
  http::Response ended;
  EXPECT_LT(time_of([&] { ended = ask("POST", "/topics/t", lines); }), 2 * HttpQuotas::kThrottleMax);
  EXPECT_EQ(ended.status, 429) << ended.body;
  EXPECT_GE(retry_after(ended), 30);
  EXPECT_GT(end_of("t"), 0);
  EXPECT_THAT(ended.body, testing::HasSubstr("\"stored\":" + std::to_string(end_of("t"))));
}

// Property: data read over any HTTP route counts against the fetch quota. Fails if HTTP bypasses the quota.
TEST_F(HttpQuotasTest, responses_count_against_the_fetch_quota) {
  EXPECT_EQ(ask("POST", "/topics/t", record(30'000)).status, 200);
  limit("http", "consumer_byte_rate", 1000);
  EXPECT_EQ(ask("GET", "/api/topics/t/records/0/0").status, 200);
  const http::Response rejected = ask("GET", "/api/topics/t/records");
  EXPECT_EQ(rejected.status, 429);
  EXPECT_GE(retry_after(rejected), 15);
  EXPECT_EQ(ask("POST", "/topics/t", record(10)).status, 200) << "the fetch quota must not affect writes";
  EXPECT_EQ(ask("GET", "/healthz").status, 200);
}

// Property: live events continue after a large download. Fails if one request freezes the user's web console.
TEST_F(HttpQuotasTest, live_events_continue_while_throttled) {
  EXPECT_EQ(ask("POST", "/topics/t", record(100'000)).status, 200);
  limit("http", "consumer_byte_rate", 2000);
  EXPECT_EQ(ask("GET", "/api/topics/t/records/0/0").status, 200);
  EXPECT_EQ(ask("GET", "/api/topics/t/records").status, 429);
  size_t events = 0;
  broker_.visitor.spawn(
      [](runtime::Environment env, size_t* events) -> Task<void> {
        const auto stream = co_await env.network.connect({"broker", 8080}, Deadline::at(env.executor.now() + 5s));
        if (!stream) co_return;
        const std::string request = "GET /api/live?panel=a%3D~throughput HTTP/1.1\r\nHost: broker\r\n\r\n";
        const ByteView part = as_bytes(request);
        (void)co_await (*stream)->write_all({&part, 1});
        Bytes buffer(10'000);
        for (;;) {
          const Result<size_t> count = co_await (*stream)->read_some(buffer);
          if (!count || *count == 0) break;
          *events += as_text(ByteView(buffer).first(*count)).contains("event: panels") ? 1 : 0;
        }
      },
      broker_.visitor.environment(), &events);
  broker_.world.run_for(15s);
  EXPECT_GE(events, 5u);
}

}  // namespace
}  // namespace weir::node
