// The server as its clients see it, in the simulated world: 60 s of idleness take no time.
#include "weir/http/server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/http/json_response.h"
#include "weir/runtime/sim/world.h"

namespace weir::http {
namespace {

using runtime::Environment;
using runtime::Task;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

// /pieces takes its body in pieces and answers how many bytes came; /impatient answers after the first.
class Echo final : public Handler {
 public:
  BodyRule body_rule(const Request& head) const override {
    if (head.path() == "/pieces" || head.path() == "/impatient") return {.bytes_max = 3 << 20, .in_pieces = true};
    return {};
  }
  Task<Response> handle(Request request) override {
    if (request.path() == "/slow") {
      const Result<void> slept = co_await runtime::sleep_until(*executor, executor->now() + 10s, request.gone);
      if (!slept) ++abandoned;
    }
    if (!body_rule(request).in_pieces) {
      co_return Response{.fields = {}, .body = request.method + " " + request.target + " " + request.body};
    }
    size_t bytes = 0;
    for (;;) {
      const Result<std::string> piece = co_await next_piece(request);
      if (!piece) co_return json_error(piece.error());
      largest_piece = std::max(largest_piece, piece->size());
      bytes += piece->size();
      if (piece->empty() || request.path() == "/impatient") break;
    }
    co_return Response{.fields = {}, .body = fmt::format("{} bytes", bytes)};
  }
  size_t largest_piece = 0;
  runtime::Executor* executor = nullptr;
  int abandoned = 0;  // requests for /slow
};

Task<void> serve(Server* server) {
  const Result<void> listening = co_await server->listen({"", 80});
  EXPECT_TRUE(listening);
  co_await server->serve();
}

// Sends `request` and reads until the server ends the connection.
Task<std::string> ask(Environment env, std::string request) {
  const auto stream = co_await env.network.connect({"server", 80}, Deadline::never());
  EXPECT_TRUE(stream);
  const ByteView part = as_bytes(request);
  const Result<void> sent = co_await (*stream)->write_all({&part, 1});
  EXPECT_TRUE(sent);
  std::string answer;
  Bytes buffer(1000);
  for (;;) {
    const Result<size_t> count = co_await (*stream)->read_some(buffer);
    if (!count || *count == 0) co_return answer;
    answer += as_text(ByteView(buffer).first(*count));
  }
}

struct ServerTest : testing::Test {
  ServerTest() {
    handler.executor = &environment.executor;
    node.spawn(&serve, &server);
    world.run_for(1ms);
  }
  ~ServerTest() override {
    server.request_stop();
    world.run_for(1s);
    EXPECT_EQ(node.tasks(), 0u) << "serve() did not return";
  }
  std::string answer_to(std::string request) { return world.run(client, ask(client.environment(), std::move(request))); }

  int ended = 0;  // of what a test spawns; before the world, whose tasks outlive the test's body
  runtime::SimWorld world{1};
  runtime::SimNode& node = world.add_node("server");
  runtime::SimNode& client = world.add_node("client");
  Environment environment = node.environment();
  Echo handler;
  Server server{environment, handler};
};

// Property: requests sent at once are answered in order, and HEAD is answered without a body although its length is told. Fails
// when a body follows: a client that keeps the connection takes it for the next answer.
TEST_F(ServerTest, pipelined_requests_and_head) {
  const std::string answer = answer_to(
      "HEAD /one HTTP/1.1\r\nHost: a\r\n\r\n"
      "GET /two HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(answer, HasSubstr("Content-Length: 10\r\nConnection: keep-alive\r\n\r\nHTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(answer, Not(HasSubstr("HEAD /one")));
  EXPECT_THAT(answer, testing::EndsWith("Connection: close\r\n\r\nGET /two "));
}

// Property: garbage that came together with a good request is refused right after its answer. Fails when the server reads on
// first: the client then hears nothing before the idle timeout.
TEST_F(ServerTest, garbage_behind_a_request_is_answered_at_once) {
  const MonoTime began = world.now();
  const std::string answer = answer_to("GET /one HTTP/1.1\r\nHost: a\r\n\r\n\x01\x02 garbage\r\n\r\n");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(answer, HasSubstr("HTTP/1.1 400 Bad Request\r\n"));
  EXPECT_LT(world.now() - began, Duration(5s));
}

// Property: a body above the bound is refused before it is read.
TEST_F(ServerTest, a_large_body_is_refused) {
  const std::string answer = answer_to(fmt::format("POST / HTTP/1.1\r\nContent-Length: {}\r\n\r\n", (1 << 20) + 1));
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 413 Content Too Large\r\n"));
  EXPECT_THAT(answer, HasSubstr("request body of 1048577 bytes exceeds the limit of 1048576 bytes"));
}

Task<std::string> say(runtime::Stream* stream, std::string text, std::string end_of_answer) {
  const ByteView part = as_bytes(text);
  const Result<void> sent = co_await stream->write_all({&part, 1});
  EXPECT_TRUE(sent);
  std::string answer;
  Bytes buffer(1000);
  while (!answer.ends_with(end_of_answer)) {
    const Result<size_t> count = co_await stream->read_some(buffer);
    if (!count || *count == 0) break;
    answer += as_text(ByteView(buffer).first(*count));
  }
  co_return answer;
}

// Property: a slow handler learns that its client has disconnected, and only then; requests that arrive meanwhile are not lost.
TEST_F(ServerTest, a_handler_learns_of_a_disconnect) {
  const auto stream = world.run(client, client.environment().network.connect({"server", 80}, Deadline::never()));
  ASSERT_TRUE(stream);
  const std::string slow = "GET /slow HTTP/1.1\r\nHost: a\r\n\r\n";
  world.run(client, say(stream->get(), slow + slow, ""));
  world.run_for(15s);
  const std::string answers = world.run(client, say(stream->get(), "GET /next HTTP/1.1\r\nHost: a\r\n\r\n", "GET /next "));
  EXPECT_THAT(answers, testing::ContainsRegex("GET /slow .*GET /slow .*GET /next "));
  EXPECT_EQ(handler.abandoned, 0);
  world.run(client, say(stream->get(), slow, ""));
  (*stream)->close();
  world.run_for(3s);
  EXPECT_EQ(handler.abandoned, 1);
}

// Property: curl, which asks before it sends a larger body, hears at once that it may, or that it may not. Fails when nobody
// answers: curl then waits for a second each time, and sends what is refused anyway.
TEST_F(ServerTest, a_client_may_ask_before_it_sends) {
  const auto stream = world.run(client, client.environment().network.connect({"server", 80}, Deadline::never()));
  ASSERT_TRUE(stream);
  const auto ask_to_send = [&](size_t bytes, std::string_view path = "/") {
    return fmt::format("POST {} HTTP/1.1\r\nHost: a\r\nContent-Length: {}\r\nExpect: 100-continue\r\n\r\n", path, bytes);
  };
  const MonoTime began = world.now();
  EXPECT_EQ(world.run(client, say(stream->get(), ask_to_send(5), "\r\n\r\n")), "HTTP/1.1 100 Continue\r\n\r\n");
  EXPECT_THAT(world.run(client, say(stream->get(), "hello", "hello")), testing::EndsWith("POST / hello"));
  EXPECT_EQ(world.run(client, say(stream->get(), ask_to_send(5, "/pieces"), "\r\n\r\n")), "HTTP/1.1 100 Continue\r\n\r\n");
  EXPECT_THAT(world.run(client, say(stream->get(), "hello", "bytes")), testing::EndsWith("5 bytes"));
  EXPECT_THAT(world.run(client, say(stream->get(), ask_to_send(1 << 30), "}\n")),
              StartsWith("HTTP/1.1 413 Content Too Large\r\n"));
  EXPECT_LT(world.now() - began, 1s);
}

// Property: the refusal of a body that comes without asking reaches its sender. Fails when the connection closes on what is still
// coming: the sender then hears of a broken connection only.
TEST_F(ServerTest, a_refusal_reaches_who_is_still_sending) {
  const std::string head = "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n";
  const std::string chunk = fmt::format("{:x}\r\n{}\r\n", 400'000, std::string(400'000, 'x'));
  const std::string answer = answer_to(head + chunk + chunk + chunk + chunk);
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 413 Content Too Large\r\n"));
  EXPECT_THAT(answer, HasSubstr("request body exceeds the limit of 1048576 bytes"));
}

// Property: a body in pieces is read as it comes, above the bound of whole ones, and the connection goes on behind it. Fails when
// it is gathered first, or when the next request is taken for a part of it.
TEST_F(ServerTest, a_body_in_pieces) {
  const std::string body(2'500'000, 'x');
  const std::string answer =
      answer_to(fmt::format("POST /pieces HTTP/1.1\r\nContent-Length: {}\r\n\r\n{}", body.size(), body) +
                "POST /pieces HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n"
                "POST /pieces HTTP/1.1\r\nContent-Length: 0\r\n\r\n"
                "GET /two HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  EXPECT_THAT(answer, HasSubstr("2500000 bytesHTTP/1.1 200 OK"));
  EXPECT_THAT(answer, HasSubstr("5 bytesHTTP/1.1 200 OK"));
  EXPECT_THAT(answer, HasSubstr("0 bytesHTTP/1.1 200 OK"));
  EXPECT_THAT(answer, testing::EndsWith("GET /two "));
  EXPECT_LT(handler.largest_piece, 200'000u);
}

// Property: a body in pieces that grows above its bound, that breaks off, or that nobody wants to the end ends its connection,
// with an answer where somebody may hear it.
TEST_F(ServerTest, a_body_in_pieces_that_ends_early) {
  const std::string chunk = fmt::format("{:x}\r\n{}\r\n", 1'000'000, std::string(1'000'000, 'x'));
  const std::string head = "POST /pieces HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
  EXPECT_THAT(answer_to(head + chunk + chunk + chunk + chunk), HasSubstr("413 Content Too Large"));
  EXPECT_THAT(answer_to(head + "zz\r\n"), HasSubstr("400 Bad Request"));
  const std::string impatient =
      answer_to("POST /impatient HTTP/1.1\r\nContent-Length: 900000\r\n\r\n" + std::string(300'000, 'x'));
  EXPECT_THAT(impatient, StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(impatient, HasSubstr("Connection: close\r\n"));
}

// Property: who sends half a request and falls silent is let go after kIdleTimeout, not before. Fails when such connections pile
// up.
TEST_F(ServerTest, a_silent_client_is_let_go) {
  const MonoTime began = world.now();
  EXPECT_EQ(answer_to("GET / HTTP/1.1\r\nHo"), "");
  const Duration patience = world.now() - began;
  EXPECT_GT(patience, Server::kIdleTimeout - 1s);
  EXPECT_LT(patience, Server::kIdleTimeout + 1s);
}

// Property: of more clients than the limit and the spare connections, the first are closed, and the others still served.
TEST_F(ServerTest, connections_are_bounded) {
  for (int64_t i = 0; i < Limits::kBaseConnections + Limits::kSpareConnections + 3; ++i) {
    client.spawn(
        [](Environment env, int* ended) -> Task<void> {
          (void)co_await ask(env, "GET / HTTP/1.1\r\nHo");
          ++*ended;
        },
        client.environment(), &ended);
    world.run_for(2ms);
  }
  world.run_for(1s);
  EXPECT_EQ(ended, 3);
}

// Property: clients that begin a request and never end it give way to those that come. Fails when a few hundred of them shut the
// server.
TEST_F(ServerTest, half_requests_make_room) {
  for (int64_t i = 0; i < Limits::kBaseConnections + Limits::kSpareConnections; ++i) {
    client.spawn([](Environment env) -> Task<void> { (void)co_await ask(env, "G"); }, client.environment());
    world.run_for(2ms);
  }
  world.run_for(Server::kIdleMin + 100ms);
  EXPECT_THAT(answer_to("GET /one HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"), testing::EndsWith("GET /one "));
}

}  // namespace
}  // namespace weir::http
