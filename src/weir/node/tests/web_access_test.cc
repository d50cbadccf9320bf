// HTTP on a whole node that requires authentication: ACLs apply to every route.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/auth/digest.h"
#include "weir/auth/scram.h"
#include "weir/base/text.h"
#include "weir/http/fetch.h"
#include "weir/node/broker_fixture_test.h"
#include "weir/protocol/alter_user_scram_credentials.h"
#include "weir/protocol/create_acls.h"
#include "weir/replication/partition_manager.h"
#include "weir/security/operation.h"

namespace weir::node {
namespace {

using security::Operation;
using security::ResourceType;
using testing::HasSubstr;
using testing::Not;

constexpr const char* kHidden = "hidden-canary";
constexpr const char* kAbsent = "absent-canary";  // the same length as kHidden

class WebAccess : public testing::Test {
 protected:
  WebAccess() {
    EXPECT_TRUE(broker_.start()) << broker_.outcome().error().describe();
    broker_.create_topic(kHidden);
    broker_.create_topic("seen");
    for (const char* topic : {kHidden, "seen"}) {
      Wire wire = broker_.connect();
      EXPECT_TRUE(wire.call(SimBroker::produce(topic, broker_.batch({"{\"from\":\"" + std::string(topic) + "\"}"})), 9));
    }
    add_user("alice");
    add_user("admin");
  }

  static void adjust(NodeOptions& options) {
    options.http = HttpOptions{.bind = {"broker", 8080}};
    options.doors.asks = true;
    options.static_config["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    options.static_config["super.users"] = "User:admin;User:ANONYMOUS";  // the test's own connections
  }

  void add_user(const std::string& name) {
    const Bytes salt = to_bytes("salt of " + name);
    const Bytes salted = auth::salted_password(auth::Hash::kSha256, "secret", salt, auth::kIterationsMin);
    protocol::AlterUserScramCredentialsRequest request;
    request.upsertions.push_back({.name = name,
                                  .mechanism = 1,
                                  .iterations = auth::kIterationsMin,
                                  .salt = SharedBytes::copy_of(salt),
                                  .salted_password = SharedBytes::copy_of(salted)});
    Wire wire = broker_.connect();
    const auto response = wire.call(request, 0);
    ASSERT_TRUE(response && response->results.at(0).error_code == ErrorCode::kNone);
  }
  void allow(const std::string& name, Operation operation, ResourceType type, const std::string& resource) {
    protocol::CreateAclsRequest request;
    request.creations.push_back({.resource_type = static_cast<int8_t>(type),
                                 .resource_name = resource,
                                 .principal = "User:" + name,
                                 .host = "*",
                                 .operation = static_cast<int8_t>(operation),
                                 .permission_type = 3});
    Wire wire = broker_.connect();
    const auto response = wire.call(request, 3);
    ASSERT_TRUE(response && response->results.at(0).error_code == ErrorCode::kNone);
    broker_.world.run_for(1s);
  }

  http::Response ask(const std::string& user, std::string method, std::string target, std::string body = "") {
    http::Request request{.method = std::move(method), .target = std::move(target), .fields = {}, .body = std::move(body)};
    if (!user.empty()) request.fields.push_back({"Authorization", "Basic " + base64_encode(as_bytes(user + ":secret"))});
    runtime::Environment environment = neighbour_.environment();
    const Deadline deadline = Deadline::at(environment.executor.now() + 100s);
    auto response = broker_.world.run(neighbour_, http::fetch(environment, {"broker", 8080}, std::move(request), deadline));
    EXPECT_TRUE(response) << response.error().describe();
    return response ? std::move(*response) : http::Response{};
  }
  http::Response get(const std::string& user, std::string target) { return ask(user, "GET", std::move(target)); }

  // Requests a route with `topic` as its parameter.
  http::Response ask_route(const std::string& user, const std::string& route, const std::string& topic) {
    const size_t space = route.find(' ');
    std::string target = route.substr(space + 1);
    for (const auto& [name, value] : {std::pair<std::string, std::string>{"{name}", topic},
                                      {"{topic}", topic},
                                      {"{partition}", "0"},
                                      {"{offset}", "0"},
                                      {"{id}", "1"}}) {
      if (const size_t at = target.find(name); at != std::string::npos) target.replace(at, name.size(), value);
    }
    if (target == "/api/live") return {};  // streams indefinitely; see topics_seen_by
    const bool is_sql = !target.starts_with("/topics/");
    return ask(user, route.substr(0, space), target, is_sql ? "SELECT * FROM topics.\"" + topic + "\"" : "{\"a\":1}");
  }
  // The first live event that lists topics.
  std::string topics_seen_by(const std::string& user) {
    runtime::Environment environment = neighbour_.environment();
    return broker_.world.run(neighbour_, read_topics(environment, base64_encode(as_bytes(user + ":secret"))));
  }
  static Task<std::string> read_topics(runtime::Environment env, std::string login) {
    const auto stream = co_await env.network.connect({"broker", 8080}, Deadline::at(env.executor.now() + 5s));
    if (!stream) co_return "";
    const std::string request =
        "GET /api/live?panel=a%3D~topics HTTP/1.1\r\nHost: broker\r\nAuthorization: Basic " + login + "\r\n\r\n";
    const ByteView part = as_bytes(request);
    (void)co_await (*stream)->write_all({&part, 1});
    std::string text;
    Bytes buffer(10'000);
    while (!text.contains("\"rows\"")) {
      const Result<size_t> count = co_await (*stream)->read_some(buffer);
      if (!count || *count == 0) break;
      text += as_text(ByteView(buffer).first(*count));
    }
    co_return text;
  }
  int64_t end_of(const std::string& topic) {
    const replication::PartitionRef partition = broker_.node().partitions().find(topic, PartitionIndex(0));
    return partition ? partition->high_watermark().value() : -1;
  }

  SimBroker broker_{31, SimBroker::quiet(), &adjust};
  runtime::SimNode& neighbour_ = broker_.world.add_node("127.0.0.2");  // plaintext passwords are rejected from other machines
};

// Property: a path that does not exist is 404 for every method, and 405 is only for a path that exists. Fails if a POST to a
// misspelled path is told to use GET.
TEST_F(WebAccess, post_to_an_unknown_path_is_not_found) {
  const http::Response unknown = ask("admin", "POST", "/topic/seen", "{}");
  EXPECT_EQ(unknown.status, 404);
  EXPECT_EQ(unknown.body, "not found; / lists the available paths\n");
  EXPECT_EQ(get("admin", "/topic/seen").status, 404);
  EXPECT_EQ(ask("admin", "POST", "/metrics", "{}").status, 405);
}

// Property: for a user without permissions, no route changes anything or reveals a name, and a hidden topic gets the same
// response as a nonexistent one. Fails if any route, including a new one, exceeds the user's permissions.
TEST_F(WebAccess, no_route_exceeds_the_users_permissions) {
  const std::vector<std::string> routes = broker_.node().http_routes();
  ASSERT_GT(routes.size(), 10u);
  for (const std::string& route : routes) {
    const http::Response hidden = ask_route("alice", route, kHidden);
    const http::Response absent = ask_route("alice", route, kAbsent);
    EXPECT_EQ(hidden.status, absent.status) << route;
    std::string body = hidden.body;
    for (size_t at = body.find(kHidden); at != std::string::npos; at = body.find(kHidden)) body.replace(at, 13, kAbsent);
    const size_t start = body.starts_with(R"({"now":)") ? body.find(',') : 0;  // the clock advances between the requests
    EXPECT_EQ(body.substr(start), absent.body.substr(start)) << route;
    EXPECT_THAT(hidden.body, Not(HasSubstr("\"from\""))) << route;
    EXPECT_EQ(ask_route("", route, kHidden).status, route == "GET /api/live" ? 200 : 401) << route;
  }
  EXPECT_EQ(end_of(kHidden), 1);
  EXPECT_EQ(end_of(kAbsent), -1);
  for (const char* page : {"/", "/metrics", "/rebalances?group=g"}) EXPECT_EQ(get("alice", page).status, 403) << page;
  for (const char* page : {"/healthz", "/readyz"}) EXPECT_EQ(get("", page).status, 200) << page;
}

// Property: each ACL grants its operation immediately, and nothing else.
TEST_F(WebAccess, acls_grant_exactly_their_operations) {
  EXPECT_EQ(get("alice", "/api/topics/seen/records").status, 403);
  allow("alice", Operation::kRead, ResourceType::kTopic, "seen");
  EXPECT_THAT(get("alice", "/api/topics/seen/records").body, HasSubstr("from"));
  EXPECT_EQ(ask("alice", "POST", "/topics/seen", "{\"a\":1}").status, 403);
  allow("alice", Operation::kWrite, ResourceType::kTopic, "seen");
  const http::Response stored = ask("alice", "POST", "/topics/seen", "{\"a\":1}");
  EXPECT_EQ(stored.status, 200) << stored.body;
  EXPECT_EQ(end_of("seen"), 2);
  EXPECT_EQ(get("alice", "/api/topics/hidden-canary/records").status, 403);
  allow("alice", Operation::kDescribe, ResourceType::kCluster, "kafka-cluster");
  EXPECT_THAT(get("alice", "/metrics").body, HasSubstr("kafka_server"));
  EXPECT_THAT(get("admin", "/api/topics/hidden-canary/records").body, HasSubstr("from"));

  EXPECT_THAT(topics_seen_by("alice"), testing::AllOf(HasSubstr("seen"), Not(HasSubstr(kHidden))));
  EXPECT_THAT(topics_seen_by("admin"), HasSubstr(kHidden));
}

}  // namespace
}  // namespace weir::node
