// HTTP logouts in the metadata log, on a whole node.
#include <gtest/gtest.h>

#include "weir/auth/scram.h"
#include "weir/codec/json.h"
#include "weir/console/login/ticket.h"
#include "weir/http/fetch.h"
#include "weir/metadata/reserved_keys.h"
#include "weir/node/broker_fixture_test.h"
#include "weir/node/http/shared_logouts.h"
#include "weir/protocol/alter_configs.h"
#include "weir/protocol/alter_user_scram_credentials.h"
#include "weir/protocol/describe_configs.h"

namespace weir::node {
namespace {

constexpr uint16_t kOpenPort = 9093;  // the controller listener does not authenticate

class SharedLogoutsTest : public testing::Test {
 protected:
  SharedLogoutsTest() {
    EXPECT_TRUE(broker_.start()) << broker_.outcome().error().describe();
    const Bytes salt = to_bytes("salt");
    protocol::AlterUserScramCredentialsRequest request;
    request.upsertions.push_back({.name = "alice",
                                  .mechanism = 1,
                                  .iterations = auth::kIterationsMin,
                                  .salt = SharedBytes::copy_of(salt),
                                  .salted_password = SharedBytes::copy_of(
                                      auth::salted_password(auth::Hash::kSha256, "secret", salt, auth::kIterationsMin))});
    Wire wire = broker_.connect(kOpenPort);
    EXPECT_TRUE(wire.call(request, 0).has_value());
  }

  static void adjust(NodeOptions& options) {
    options.http = HttpOptions{.bind = {"broker", 8080}};
    options.doors.asks = true;
    options.server.listeners.front().mechanisms = {"SCRAM-SHA-256"};  // otherwise the node stores no login secret
  }

  http::Response ask(std::string method, std::string target, std::vector<http::Field> fields, std::string body = "") {
    http::Request request{
        .method = std::move(method), .target = std::move(target), .fields = std::move(fields), .body = std::move(body)};
    runtime::Environment environment = neighbour_.environment();
    const Deadline deadline = Deadline::at(environment.executor.now() + 60s);
    auto response = broker_.world.run(neighbour_, http::fetch(environment, {"broker", 8080}, std::move(request), deadline));
    EXPECT_TRUE(response) << response.error().describe();
    return response ? std::move(*response) : http::Response{};
  }
  http::Field log_in() {
    const http::Response in =
        ask("POST", "/api/login", {{"Content-Type", "application/json"}}, R"({"user":"alice","password":"secret"})");
    const auto output = codec::parse_json(in.body);
    EXPECT_TRUE(output && output->field("token")) << in.body;
    return {"Authorization", "Bearer " + (output && output->field("token") ? output->field("token")->text : "")};
  }
  int status_of(const http::Field& login) { return ask("GET", "/api/about", {login}).status; }

  std::vector<std::string> kept() {
    std::vector<std::string> names;
    for (const auto& [name, value] : broker_.node().metadata().image()->config({metadata::ConfigResourceType::kBroker, ""}))
      if (name.starts_with(metadata::kRevokedLoginPrefix)) names.push_back(name);
    return names;
  }

  SimBroker broker_{51, SimBroker::quiet(), &adjust};
  runtime::SimNode& neighbour_ = broker_.world.add_node("127.0.0.2");  // plaintext passwords are rejected from other machines
};

// Property: a logout survives a power failure and does not affect other logins. Fails if the node keeps it only in memory.
TEST_F(SharedLogoutsTest, survive_a_restart) {
  const http::Field goes = log_in();
  const http::Field stays = log_in();
  ASSERT_EQ(status_of(goes), 200);
  EXPECT_EQ(ask("DELETE", "/api/login", {goes}).status, 200);
  EXPECT_EQ(status_of(goes), 401);
  ASSERT_TRUE(broker_.power_cycle());
  EXPECT_EQ(status_of(goes), 401);
  EXPECT_EQ(status_of(stays), 200);
}

// Property: expired entries are deleted by a later logout, and DescribeConfigs never shows any entry.
TEST_F(SharedLogoutsTest, expired_entries_are_deleted) {
  EXPECT_EQ(ask("DELETE", "/api/login", {log_in()}).status, 200);
  const std::vector<std::string> first = kept();
  ASSERT_EQ(first.size(), 1u);
  broker_.world.run_for(std::chrono::milliseconds(console::Tickets::kLifetimeMs + console::Tickets::kClockSkewMs) +
                        1min);  // clock skew
  EXPECT_EQ(ask("DELETE", "/api/login", {log_in()}).status, 200);
  EXPECT_EQ(kept().size(), 1u);
  EXPECT_NE(kept(), first);

  protocol::DescribeConfigsRequest request;
  request.resources.push_back({.resource_type = 4, .resource_name = "", .configuration_keys = std::nullopt});
  const auto response = broker_.connect(kOpenPort).call(request, 4);
  ASSERT_TRUE(response && response->results.size() == 1);
  for (const auto& option : response->results.front().configs) EXPECT_FALSE(option.name.starts_with("weir.ended")) << option.name;
}

// Property: a user who logs out repeatedly cannot use up the capacity of others, gets an error at the limit, and can continue
// once the first logins expire. Fails if one user can disable cluster-wide logout.
TEST_F(SharedLogoutsTest, are_limited_per_user) {
  for (size_t i = 0; i < SharedLogouts::kPerUserMax; ++i) ASSERT_EQ(ask("DELETE", "/api/login", {log_in()}).status, 200) << i;
  const http::Field one_more = log_in();
  EXPECT_EQ(ask("DELETE", "/api/login", {one_more}).status, 503);
  EXPECT_EQ(status_of(one_more), 401);
  broker_.world.run_for(std::chrono::milliseconds(console::Tickets::kLifetimeMs + console::Tickets::kClockSkewMs) + 1min);
  EXPECT_EQ(ask("DELETE", "/api/login", {log_in()}).status, 200);
  EXPECT_LE(kept().size(), 2u);
}

// Property: replacing the whole default broker configuration, as Kafka's older tools do, preserves logouts. Fails if an
// administrator thereby revives ended sessions.
TEST_F(SharedLogoutsTest, survive_alter_configs) {
  const http::Field goes = log_in();
  EXPECT_EQ(ask("DELETE", "/api/login", {goes}).status, 200);
  protocol::AlterConfigsRequest request;
  request.resources.push_back({.resource_type = 4, .resource_name = "", .configs = {{"log.retention.ms", "500000"}}});
  const auto response = broker_.connect(kOpenPort).call(request, 2);
  ASSERT_TRUE(response && response->responses.at(0).error_code == ErrorCode::kNone);
  EXPECT_EQ(kept().size(), 1u);
}

}  // namespace
}  // namespace weir::node
