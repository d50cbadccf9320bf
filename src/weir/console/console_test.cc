#include "weir/console/console_fixture_test.h"

namespace weir::console {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

const std::string* header(const http::Response& response, std::string_view name) {
  return http::find_field(response.fields, name);
}

// Property: a browser gets the console at / and at each of its paths; other clients get the plain page. Fails if curl gets HTML.
TEST_F(ConsoleTest, serves_the_page_only_to_browsers) {
  constexpr const char* kBrowser = "text/html,application/xhtml+xml,*/*;q=0.8";
  EXPECT_EQ(get("/", {{"Accept", kBrowser}}).body, "<!doctype html>");
  EXPECT_EQ(get("/", {{"Accept", "*/*"}}).body, "plain /");
  EXPECT_EQ(get("/").body, "plain /");
  EXPECT_EQ(get("/metrics", {{"Accept", kBrowser}}).body, "plain /metrics");
  for (const char* path : {"/overview", "/dashboards/plant", "/alerts", "/alerts/17", "/inbox", "/inbox/17"})
    EXPECT_EQ(get(path).body, "<!doctype html>") << path;
}

// Property: pages have a strict content security policy, are cached while they are current, and are compressed for clients that
// accept it.
TEST_F(ConsoleTest, assets_have_security_and_cache_headers) {
  const http::Response page = get("/overview");
  ASSERT_NE(header(page, "Content-Security-Policy"), nullptr);
  EXPECT_THAT(*header(page, "Content-Security-Policy"), StartsWith("default-src 'none'; script-src 'self';"));
  EXPECT_EQ(*header(page, "Cache-Control"), "no-cache");
  EXPECT_EQ(*header(page, "X-Content-Type-Options"), "nosniff");
  EXPECT_EQ(get("/overview", {{"If-None-Match", "\"old\", W/\"page1\""}}).status, 304);
  EXPECT_EQ(get("/overview", {{"If-None-Match", "\"old\""}}).status, 200);
  const http::Response script = get("/assets/app-1.js", {{"Accept-Encoding", "gzip, br"}});
  EXPECT_EQ(script.body, "GZIP");
  EXPECT_EQ(*header(script, "Content-Encoding"), "gzip");
  EXPECT_THAT(*header(script, "Cache-Control"), HasSubstr("immutable"));
  EXPECT_EQ(get("/assets/app-1.js", {{"Accept-Encoding", "gzip;q=0"}}).body, "let a = 1");
}

// Property: SQL runs in the requested unit for any accepted content type, errors include the offending line, and cross-origin
// requests are rejected.
TEST_F(ConsoleTest, sql) {
  const auto post = [&](std::string body, std::vector<http::Field> fields) {
    return fetch({.method = "POST", .target = "/sql?unit=shop", .fields = std::move(fields), .body = std::move(body)});
  };
  EXPECT_EQ(post("SHOW x", {{"Content-Type", "application/sql"}}).body,
            "{\"results\":[{\"tag\":\"RAN shop\",\"text\":\"SHOW x\"}]}\n");
  EXPECT_EQ(post("SHOW x", {{"Content-Type", "application/x-www-form-urlencoded"}}).status, 200);
  const http::Response bad = post("BAD", {});
  EXPECT_EQ(bad.status, 400);
  EXPECT_EQ(bad.body,
            "{\"error\":\"line 1: BAD\\n        ^ expected a statement\","
            "\"sqlstate\":\"42601\",\"position\":1,\"hint\":\"expected a statement\"}\n");
  EXPECT_EQ(post("SHOW x", {{"Origin", "http://evil.example"}}).status, 403);
}

// Property: rows have their column names, query parameters reach the engine, and invalid requests get a helpful error.
TEST_F(ConsoleTest, views) {
  engine.set("users", 412, 148);
  EXPECT_EQ(get("/views/users").body,
            "{\"view\":\"users\",\"epoch\":1,\"watermark\":\"1970-01-01T00:00:01Z\",\"key\":[\"user_id\"],\"rows\":[\n{\"user_"
            "id\":412,\"views\":148}]}\n");
  (void)get("/views/users?user_id=412&order=-views&order=user_id&limit=7");
  EXPECT_EQ(engine.last_query.limit, 7u);
  EXPECT_EQ(engine.last_query.equals, (std::vector<std::pair<std::string, std::string>>{{"user_id", "412"}}));
  ASSERT_EQ(engine.last_query.order.size(), 2u);
  EXPECT_TRUE(engine.last_query.order[0].column == "views" && engine.last_query.order[0].descending);
  EXPECT_EQ(get("/views/usres").status, 404);
  EXPECT_THAT(get("/views/users?limit=1000001").body,
              HasSubstr("limit must be an integer from 0 to 1000000, not \\\"1000001\\\""));
  engine.behind = 50'000;
  EXPECT_THAT(get("/views").body, HasSubstr("\"rows\":1,\"state\":\"catching up\",\"reason\":null}"));
  engine.failure = "the disk is full";
  EXPECT_THAT(get("/views").body, HasSubstr("\"state\":\"stopped\",\"reason\":\"the disk is full\"}"));
}

// Property: GET /api/jobs has arrays for lists and null for unknown values. Fails if an unknown lag looks like none.
TEST_F(ConsoleTest, jobs) {
  engine.job_summaries = {.jobs = {{.job = "3", .objects = {"a\"b"}, .state = "unassigned", .replicas = 3}}, .is_shared = true};
  EXPECT_EQ(get("/api/jobs").body,
            R"({"shared":true,"connected":true,"catalog_failed":false,"warning":null,"jobs":[)"
            "\n"
            R"({"job":"3","objects":["a\"b"],"state":"unassigned","owner":null,"standbys":[],"preferred_owner":null,)"
            R"("lag_records":null,"standby_lag_records":null,"state_bytes":null,"replicas":3,"in_sync_replicas":null,)"
            R"("reason":null,"wants_standby":false}]})"
            "\n");
}

// Property: a large result arrives complete, in chunks.
TEST_F(ConsoleTest, many_rows) {
  for (int64_t user = 0; user < 3000; ++user) engine.set("users", user, 1);
  const auto response = codec::parse_json(get("/views/users?limit=1000000").body);
  ASSERT_TRUE(response) << response.error().describe();
  EXPECT_EQ(response->field("rows")->items.size(), 3000u);
}

// Property: firing ids are strings, which a browser does not round, and a single firing includes its messages. Records that
// cannot be read are null, after a bounded wait.
TEST_F(ConsoleTest, firings) {
  alert::Firing firing{
      .id = 0xfedcba9876543210, .alert = "slow", .row = {{"user_id", {{columnar::TypeKind::kBigint}, int64_t{7}}}}};
  firing.state = alert::Firing::State::kSent;
  firing.appeared = 5'000'000;
  firing.messages = {{.id = "m1", .is_email = true, .to = "a@b.example", .subject = "Hi", .body = "<b>"}};
  firing.evidence = {{PartitionIndex(3), Offset(20), 2'000'000}, {PartitionIndex(1), Offset(10), 1'000'000}};
  firing.topics = {"shop.events"};
  engine.fired = {firing};
  const std::string columns =
      "{\"id\":\"fedcba9876543210\",\"alert\":\"slow\",\"row\":{\"user_id\":7},\"state\":\"sent\",\"triggered_at\":5000,\"due\":"
      "null,"
      "\"updated_at\":null,"
      "\"attempts\":0,\"error\":null,\"to\":\"a@b.example\",\"subject\":\"Hi\",\"kind\":\"firing\",\"count\":1,"
      "\"reported_in\":null,\"resolved_at\":null,\"waiting_reason\":null,\"waiting_source\":null,\"waiting_partition\":null";
  EXPECT_EQ(get("/api/firings?alert=slow").body, "{\"firings\":[\n" + columns + "}]}\n");
  EXPECT_EQ(get("/api/firings?alert=other").body, "{\"firings\":[]}\n");
  const MonoTime began = world.now();
  EXPECT_EQ(get("/api/firings/fedcba9876543210").body,
            columns +
                ",\"records\":[{\"topic\":\"shop.events\",\"partition\":1,\"offset\":10,\"time\":1000,\"value\":null},"
                "{\"topic\":\"shop.events\",\"partition\":3,\"offset\":20,\"time\":2000,\"value\":null}],"
                "\"messages\":[{\"id\":\"m1\",\"kind\":\"email\",\"to\":\"a@b.example\",\"subject\":\"Hi\",\"body\":\"<b>\","
                "\"html\":null}]}\n");
  EXPECT_LT(world.now() - began, Duration(5s));
  EXPECT_EQ(get("/api/firings?state=lost").status, 400);
  EXPECT_EQ(get("/api/firings?after=12").status, 400);
  EXPECT_EQ(get("/api/firings/17").status, 404);
  EXPECT_EQ(get("/api/firings/xyz").status, 404);
  EXPECT_THAT(get("/api/about").body, StartsWith("{\"node\":1,\"version\":\"1.2\",\"cluster\":\"c\",\"kafka\":\"broker:9092\""));
}

// Property: /api/about reports the usage of the data directory's disk.
TEST_F(ConsoleTest, reports_disk_usage) {
  node_info.now.directories = {"/"};
  EXPECT_THAT(get("/api/about").body, HasSubstr("\"disk_used\":0,\"disk_total\":1099511627776}"));
}

TEST_F(ConsoleTest, reports_the_smtp_server) {
  node_info.now.mail = "smtp.example";
  const std::string about = get("/api/about").body;
  EXPECT_THAT(about, HasSubstr("\"smtp_server\":\"smtp.example\""));
}

}  // namespace
}  // namespace weir::console
