// Tests HTTP ingestion against a simulated node.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/client/admin.h"
#include "weir/client/consumer.h"
#include "weir/http/fetch.h"
#include "weir/http/server.h"
#include "weir/intake/intake.h"
#include "weir/node/node_run_test.h"

namespace weir {
namespace {

using runtime::Environment;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

// The HTTP service on the machine "gateway", separate from the broker.
struct Gateway {
  explicit Gateway(Environment given) : environment(given) { intake.add_routes(router); }
  static Task<void> run(Gateway* self) {
    EXPECT_TRUE(co_await self->server.listen({"", 8080}));
    co_await self->server.serve();
    co_await self->intake.close();
    co_await self->cluster.shut_down();
    self->ended = true;
  }

  Environment environment;
  client::Cluster cluster{environment, {.bootstrap = {{"broker", 9092}}, .request_timeout = 5s}};
  runtime::SimShardPool shards{environment.executor, 3, 1};
  intake::Intake intake{cluster, &shards};
  http::Router router{http::CsrfGuard({"gateway"})};
  http::Server server{environment, router, &shards};
  bool ended = false;
};

// Returns the key, value and headers of each record in partition 0, in order.
Task<std::vector<std::string>> read_all(Environment env, std::string topic) {
  client::Cluster cluster(env, {.bootstrap = {{"broker", 9092}}, .request_timeout = 5s});
  client::Consumer consumer(cluster, {});
  consumer.assign(topic, PartitionIndex(0), {});
  std::vector<std::string> found;
  for (;;) {
    const auto batch = co_await consumer.poll({Deadline::at(env.executor.now() + 2s), {}});
    if (!batch || !*batch) break;
    for (const record::Record& record : (*batch)->records) {
      std::string text = record.key ? std::string(as_text(*record.key)) + "=" : "";
      text += record.value ? as_text(*record.value) : "null";
      for (const record::Header& header : record.headers.list()) text += " " + std::string(header.key);
      found.push_back(std::move(text));
    }
  }
  co_await consumer.close();
  co_await cluster.shut_down();
  co_return found;
}

Task<Result<void>> make_topic(Environment env, client::NewTopic topic) {
  client::Cluster cluster(env, {.bootstrap = {{"broker", 9092}}, .request_timeout = 5s});
  client::Admin admin(cluster);
  const auto made = co_await admin.create_topic(std::move(topic), false, {Deadline::at(env.executor.now() + 60s), {}});
  co_await cluster.shut_down();
  if (!made) co_return fail(made.error());
  co_return Result<void>();
}

Task<Result<void>> remove_topic(Environment env, std::string topic) {
  client::Cluster cluster(env, {.bootstrap = {{"broker", 9092}}, .request_timeout = 5s});
  client::Admin admin(cluster);
  const Result<void> deleted = co_await admin.delete_topic(std::move(topic), {Deadline::at(env.executor.now() + 60s), {}});
  co_await cluster.shut_down();
  co_return deleted;
}

// Sends the start of a request and disconnects.
Task<void> send_and_go(Environment env, std::string beginning) {
  const auto stream = co_await env.network.connect({"gateway", 8080}, Deadline::never());
  const ByteView part = as_bytes(beginning);
  (void)co_await (*stream)->write_all({&part, 1});
  (void)co_await runtime::sleep_until(env.executor, env.executor.now() + 100ms);
  (*stream)->close();
}

struct IntakeSim : testing::Test {
  void SetUp() override {
    node::NodeOptions options = node::simulated_node();
    options.static_config["num.partitions"] = "1";
    options.static_config["auto.create.topics.enable"] = makes_topics ? "true" : "false";
    ASSERT_TRUE(node::start_node(world, broker, std::move(options), run)) << run.why();
    machine.spawn(&Gateway::run, &gateway);
    world.run_for(10ms);
  }
  void TearDown() override {
    gateway.server.request_stop();
    world.run_until_true([&] { return gateway.ended; }, 60s);
    EXPECT_TRUE(gateway.ended);
  }
  // Returns the status and body, like "200 body".
  std::string post(std::string target, std::string body, std::string type = "application/x-www-form-urlencoded") {
    http::Request request{
        .method = "POST", .target = std::move(target), .fields = {{"Content-Type", std::move(type)}}, .body = std::move(body)};
    Environment env = visitor.environment();
    const Deadline deadline = Deadline::at(env.executor.now() + 10min);
    const auto answer = world.run(visitor, http::fetch(env, {"gateway", 8080}, std::move(request), deadline));
    return answer ? fmt::format("{} {}", answer->status, answer->body) : answer.error().describe();
  }
  std::vector<std::string> stored(const std::string& topic) { return world.run(visitor, read_all(visitor.environment(), topic)); }

  static runtime::SimOptions quiet() {
    runtime::SimOptions options;
    options.log_level = LogLevel::kError;
    return options;
  }
  bool makes_topics = true;
  runtime::SimWorld world{1, quiet()};
  runtime::SimNode& broker = world.add_node("broker");
  runtime::SimNode& machine = world.add_node("gateway");
  runtime::SimNode& visitor = world.add_node("visitor");
  node::NodeRun run;
  Gateway gateway{machine.environment()};
};

// Property: each body format stores the records unchanged, in an automatically created topic.
TEST_F(IntakeSim, single_array_and_line_bodies) {
  EXPECT_EQ(post("/topics/t", "{\"a\": 1.0}"),
            "200 {\"topic\":\"t\",\"stored\":1,\"partitions\":[{\"partition\":0,\"records\":1,\"first\":0,\"last\":0}]}\n");
  EXPECT_THAT(post("/topics/t?key=u", "[{\"u\":7},{\"u\":\"x\"}]", "application/json"), HasSubstr("\"stored\":2"));
  EXPECT_THAT(post("/topics/t", "1\n2\n", "application/x-ndjson"), HasSubstr("\"first\":3,\"last\":4"));
  EXPECT_THAT(
      post("/topics/t?envelope=true", "{\"key\":\"k\",\"value\":\"v\",\"headers\":{\"h\":\"1\"}} {\"key\":\"k\",\"value\":null}"),
      StartsWith("200"));
  EXPECT_THAT(stored("t"), ElementsAre("{\"a\": 1.0}", "7={\"u\":7}", "x={\"u\":\"x\"}", "1", "2", "k=v h", "k=null"));
}

// Property: a 4xx response identifies the record, the reason and what was stored, and the topic agrees.
TEST_F(IntakeSim, errors_identify_the_record) {
  const std::string answer = post("/topics/t", "{\"a\":1}\n{\"a\":2}\n{\"a\":3\n");
  EXPECT_THAT(answer, StartsWith("400 {\"error\":\"record 3 on line 3: expected \\\",\\\" or \\\"}\\\" at byte"));
  EXPECT_THAT(answer, HasSubstr("only records 1 to 2 were stored\",\"topic\":\"t\",\"stored\":2"));
  EXPECT_EQ(stored("t").size(), 2u);
  EXPECT_THAT(post("/topics/t", " "), HasSubstr("400 {\"error\":\"the request body is empty"));
  EXPECT_THAT(post("/topics/t?ke=u", "1"), HasSubstr("invalid parameter \\\"ke=u\\\""));
  EXPECT_THAT(post("/topics/a%20b", "1"), HasSubstr("400 {\"error\":\"invalid topic name \\\"a b\\\""));
  EXPECT_THAT(post("/topics/t", "1", "text/plain"), StartsWith("415"));
  EXPECT_TRUE(
      world.run(visitor, make_topic(visitor.environment(), {.name = "small", .configs = {{"max.message.bytes", "1000"}}})));
  const std::string large = post("/topics/small", "[1,\"" + std::string(2000, 'x') + "\",3]");
  EXPECT_THAT(large, StartsWith("413 {\"error\":\"record 2: "));
  EXPECT_THAT(large, HasSubstr("\"stored\":2"));
  EXPECT_THAT(large, HasSubstr("\"not_stored\":[[2,2]]"));
}

// Property: a body of any length is streamed in order, without being buffered whole.
TEST_F(IntakeSim, a_hundred_thousand_lines) {
  std::string body;
  for (int i = 0; i < 100'000; ++i) body += fmt::format("{{\"n\":{}}}\n", i);
  EXPECT_THAT(post("/topics/t", std::move(body)), HasSubstr("\"stored\":100000,"));
  const std::vector<std::string> found = stored("t");
  ASSERT_EQ(found.size(), 100'000u);
  for (int i = 0; i < 100'000; ++i) ASSERT_EQ(found[static_cast<size_t>(i)], fmt::format("{{\"n\":{}}}", i));
}

// Property: exactly the records before an invalid one are stored, and the error names it, wherever it is in the records that a
// shard has parsed at once. Fails if a step drops its valid records, or reports another line.
TEST_F(IntakeSim, an_error_on_another_shard_identifies_the_record) {
  for (const size_t valid : {2U, 1023U, 1024U, 1025U, 3000U}) {
    const std::string topic = fmt::format("t{}", valid);
    std::string body;
    for (size_t i = 0; i < 4000; ++i) body += i == valid ? "[1,]\n" : fmt::format("{}\n", i);
    EXPECT_THAT(post("/topics/" + topic, std::move(body)), HasSubstr(fmt::format("record {0} on line {0}: ", valid + 1)));
    const std::vector<std::string> found = stored(topic);
    ASSERT_EQ(found.size(), valid);
    for (size_t i = 0; i < valid; ++i) ASSERT_EQ(found[i], std::to_string(i));
  }
  EXPECT_GT(gateway.shards.messages(), 0U);
}

// Property: if a client disconnects mid-body, complete records are stored, the partial one is not, and other clients are still
// served.
TEST_F(IntakeSim, a_client_disconnects_mid_body) {
  world.run(visitor,
            send_and_go(visitor.environment(),
                        "POST /topics/t HTTP/1.1\r\nHost: gateway\r\nContent-Length: 1000\r\n\r\n{\"a\":1}\n{\"a\":2}\n{\"a\""));
  world.run_for(5s);
  EXPECT_THAT(stored("t"), ElementsAre("{\"a\":1}", "{\"a\":2}"));
  EXPECT_THAT(post("/topics/t", "3"), StartsWith("200"));
}

// Property: the first request to a deleted topic creates it again. Fails if the producer waits for the old topic.
TEST_F(IntakeSim, a_deleted_topic_is_created_again) {
  EXPECT_THAT(post("/topics/t", "1"), StartsWith("200"));
  ASSERT_TRUE(world.run(visitor, remove_topic(visitor.environment(), "t")));
  EXPECT_THAT(post("/topics/t", "2"), StartsWith("200"));
  EXPECT_THAT(post("/topics/t", "3"), StartsWith("200"));
  EXPECT_THAT(stored("t"), testing::ElementsAre("2", "3"));
}

struct IntakeWithoutTopics : IntakeSim {
  IntakeWithoutTopics() { makes_topics = false; }
};

// Property: a misspelled name creates no topic if automatic topic creation is disabled.
TEST_F(IntakeWithoutTopics, a_missing_topic) {
  EXPECT_THAT(post("/topics/t", "1"),
              StartsWith("404 {\"error\":\"topic \\\"t\\\" does not exist and was not created automatically"));
}

// Property: a deleted topic that cannot be created gives 404, and accepts records once it exists again. Fails on a timeout
// instead.
TEST_F(IntakeWithoutTopics, a_deleted_topic) {
  ASSERT_TRUE(world.run(visitor, make_topic(visitor.environment(), {.name = "t"})));
  EXPECT_THAT(post("/topics/t", "1"), StartsWith("200"));
  ASSERT_TRUE(world.run(visitor, remove_topic(visitor.environment(), "t")));
  EXPECT_THAT(post("/topics/t", "2"), StartsWith("404"));
  ASSERT_TRUE(world.run(visitor, make_topic(visitor.environment(), {.name = "t"})));
  EXPECT_THAT(post("/topics/t", "3"), StartsWith("200"));
  EXPECT_THAT(stored("t"), testing::ElementsAre("3"));
}

}  // namespace
}  // namespace weir
