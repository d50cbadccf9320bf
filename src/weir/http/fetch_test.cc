// One question to a server, in the simulated world.
#include "weir/http/fetch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/http/server.h"
#include "weir/runtime/sim/world.h"

namespace weir::http {
namespace {

using runtime::Task;

class Mirror final : public Handler {
 public:
  Task<Response> handle(Request request) override {
    Response response;
    response.status = request.target == "/missing" ? 404 : 200;
    response.content_type = "application/json";
    response.body = request.method + request.body;
    co_return response;
  }
};

Task<void> serve_mirror(Server* server) {
  const Result<void> listening = co_await server->listen({"", 80});
  EXPECT_TRUE(listening);
  co_await server->serve();
}

struct FetchTest : testing::Test {
  FetchTest() {
    node.spawn(&serve_mirror, &server);
    world.run_for(1ms);
  }
  ~FetchTest() override {
    server.request_stop();
    world.run_for(1s);
  }
  Result<Response> fetched(runtime::Endpoint to, Request request, size_t response_bytes_max = kResponseBytesMax) {
    return world.run(client, fetch(environment, std::move(to), std::move(request), Deadline::at(environment.executor.now() + 5s),
                                   response_bytes_max));
  }

  runtime::SimWorld world{1};
  runtime::SimNode& node = world.add_node("server");
  runtime::SimNode& client = world.add_node("client");
  runtime::Environment server_environment = node.environment();
  runtime::Environment environment = client.environment();
  Mirror handler;
  Server server{server_environment, handler};
};

// Property: status, type and a body larger than one read come whole. Fails when the answer ends with its first packet.
TEST_F(FetchTest, takes_the_whole_answer) {
  const std::string body(300'000, 'x');
  const auto answer = fetched({"server", 80}, {.method = "POST", .target = "/", .fields = {}, .body = body});
  ASSERT_TRUE(answer) << answer.error().describe();
  EXPECT_EQ(answer->status, 200);
  EXPECT_EQ(answer->content_type, "application/json");
  EXPECT_EQ(answer->body, "POST" + body);
  const auto missing = fetched({"server", 80}, {.method = "GET", .target = "/missing", .fields = {}, .body = ""});
  ASSERT_TRUE(missing);
  EXPECT_EQ(missing->status, 404);
}

// Property: an answer over the bound and a server that is not there are errors at once. Fails when the caller waits for its
// deadline.
TEST_F(FetchTest, names_what_went_wrong) {
  const std::string body(10'000, 'x');
  const auto large = fetched({"server", 80}, {.method = "POST", .target = "/", .fields = {}, .body = body}, 100);
  ASSERT_FALSE(large);
  EXPECT_EQ(large.error().code(), ErrorCode::kOutputTooLarge);
  const auto nobody = fetched({"server", 81}, {.method = "GET", .target = "/", .fields = {}, .body = ""});
  ASSERT_FALSE(nobody);
  EXPECT_EQ(nobody.error().code(), ErrorCode::kConnectionRefused);
}

}  // namespace
}  // namespace weir::http
