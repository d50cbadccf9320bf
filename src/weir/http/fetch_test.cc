// Single HTTP requests on the simulator.
#include "weir/http/fetch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/http/server.h"
#include "weir/runtime/sim/world.h"

namespace weir::http {
namespace {

class EchoHandler final : public Handler {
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
  EchoHandler handler;
  Server server{server_environment, handler};
};

// Property: the status, the content type and a body larger than one read arrive complete. Fails if the response ends after its
// first packet.
TEST_F(FetchTest, reads_the_whole_response) {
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

// Property: an oversized response and a refused connection fail immediately. Fails if the caller waits for its deadline.
TEST_F(FetchTest, reports_errors_without_waiting) {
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
