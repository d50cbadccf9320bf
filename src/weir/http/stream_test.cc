// Streamed responses on the simulator.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/http/event_stream.h"
#include "weir/http/server.h"
#include "weir/runtime/sim/world.h"

namespace weir::http {
namespace {

using runtime::Environment;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

constexpr size_t kPieceBytes = 64 << 10;

// Observations of a test's body sources.
struct Sources {
  int asked = 0;
  int told_gone = 0;
  int alive = 0;
};

// /count/N: N short pieces. /flood: an endless sequence of large pieces. /silent: waits until the connection closes.
class Source final : public BodySource {
 public:
  Source(std::string path, runtime::Executor& executor, Sources& all) : path_(std::move(path)), executor_(executor), all_(all) {
    ++all_.alive;
  }
  ~Source() override { --all_.alive; }
  Task<std::string> next(runtime::StopToken gone) override {
    ++all_.asked;
    if (path_ == "/flood") co_return std::string(kPieceBytes, 'x');
    if (path_ == "/silent") {
      (void)co_await runtime::sleep_until(executor_, kFarFuture, gone);
      ++all_.told_gone;
      co_return "";
    }
    co_return given_++ < 2 ? fmt::format("piece {}\n", given_) : "";
  }

 private:
  std::string path_;
  runtime::Executor& executor_;
  Sources& all_;
  int given_ = 0;
};

class Streams final : public Handler {
 public:
  explicit Streams(runtime::Executor& executor) : executor_(executor) {}
  Task<Response> handle(Request request) override {
    if (request.path() == "/plain") co_return Response{.fields = {}, .body = "plain"};
    co_return Response{
        .fields = {}, .body = {}, .source = std::make_unique<Source>(std::string(request.path()), executor_, sources)};
  }
  Sources sources;

 private:
  runtime::Executor& executor_;
};

Task<void> serve_streams(Server* server) {
  const Result<void> listening = co_await server->listen({"", 80});
  EXPECT_TRUE(listening);
  co_await server->serve();
}

Task<std::unique_ptr<runtime::Stream>> open_request(Environment env, std::string request) {
  auto stream = co_await env.network.connect({"server", 80}, Deadline::never());
  EXPECT_TRUE(stream);
  const ByteView part = as_bytes(request);
  const Result<void> sent = co_await (*stream)->write_all({&part, 1});
  EXPECT_TRUE(sent);
  co_return std::move(*stream);
}

Task<std::string> read_to_end(runtime::Stream* stream) {
  std::string answer;
  Bytes buffer(1000);
  for (;;) {
    const Result<size_t> count = co_await stream->read_some(buffer);
    if (!count || *count == 0) co_return answer;
    answer += as_text(ByteView(buffer).first(*count));
  }
}

struct StreamTest : testing::Test {
  StreamTest() {
    node.spawn(&serve_streams, &server);
    world.run_for(1ms);
  }
  ~StreamTest() override {
    server.request_stop();
    world.run_for(1s);
    EXPECT_EQ(node.tasks(), 0u) << "serve() did not return";
    EXPECT_EQ(handler.sources.alive, 0);
  }
  std::unique_ptr<runtime::Stream> open(const std::string& path, const std::string& version = "1.1") {
    return world.run(client, open_request(client.environment(), "GET " + path + " HTTP/" + version + "\r\nHost: a\r\n\r\n"));
  }
  std::string answer_to(const std::string& path, const std::string& version = "1.1") {
    const auto stream = open(path, version);
    return world.run(client, read_to_end(stream.get()));
  }

  runtime::SimWorld world{1};
  runtime::SimNode& node = world.add_node("server");
  runtime::SimNode& client = world.add_node("client");
  Environment environment = node.environment();
  Streams handler{environment.executor};
  Server server{environment, handler};
};

// Property: pieces are sent as chunks, an empty chunk ends the body, and the connection then closes. Fails if the last chunk is
// missing, which clients report as a truncated response.
TEST_F(StreamTest, pieces_are_chunks) {
  const std::string answer = answer_to("/count");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(answer, HasSubstr("Transfer-Encoding: chunked\r\nConnection: close\r\n"));
  EXPECT_THAT(answer, Not(HasSubstr("Content-Length")));
  EXPECT_THAT(answer, EndsWith("\r\n\r\n8\r\npiece 1\n\r\n8\r\npiece 2\n\r\n0\r\n\r\n"));
}

// Property: an HTTP/1.0 client gets an unchunked body that ends when the connection closes.
TEST_F(StreamTest, http_1_0_gets_an_unchunked_body) {
  EXPECT_THAT(answer_to("/count", "1.0"), EndsWith("Connection: close\r\n\r\npiece 1\npiece 2\n"));
}

// Property: a browser that does not read applies backpressure to its source, and is disconnected after kIdleTimeout. Fails if
// pieces are buffered for it, so that one suspended laptop can exhaust the node's memory.
TEST_F(StreamTest, a_stalled_reader_applies_backpressure) {
  const auto stream = open("/flood");
  world.run_for(1s);
  const int asked = handler.sources.asked;
  EXPECT_GT(asked, 0);
  EXPECT_LT(asked, 20);  // a window of at most 256 KiB, and one piece in flight
  world.run_for(30s);
  EXPECT_EQ(handler.sources.asked, asked);
  EXPECT_EQ(handler.sources.alive, 1);
  world.run_for(Server::kIdleTimeout);
  EXPECT_EQ(handler.sources.alive, 0);
}

// Property: a waiting source is notified as soon as its browser disconnects. Fails if only the next write detects it, so that
// closed tabs keep their slots.
TEST_F(StreamTest, a_source_is_notified_of_a_disconnect) {
  auto stream = open("/silent");
  world.run_for(10min);  // an idle stream stays open
  EXPECT_EQ(handler.sources.told_gone, 0);
  stream->close();
  world.run_for(1s);
  EXPECT_EQ(handler.sources.told_gone, 1);
  EXPECT_EQ(handler.sources.alive, 0);
}

// Property: idle keep-alive connections are closed for new ones, oldest first, and active connections remain. Fails if a few
// browsers' idle connections block the health check.
TEST_F(StreamTest, idle_connections_are_evicted) {
  std::vector<std::unique_ptr<runtime::Stream>> open_ones;
  open_ones.push_back(open("/silent"));
  while (open_ones.size() < size_t{Limits::kBaseConnections}) open_ones.push_back(open("/plain"));
  world.run_for(2s);
  EXPECT_THAT(answer_to("/plain", "1.0"), EndsWith("plain"));
  EXPECT_EQ(handler.sources.alive, 1);
  EXPECT_THAT(world.run(client, read_to_end(open_ones[1].get())), EndsWith("plain")) << "the connection ended";
}

// Returns two events, then waits.
class TwoEvents final : public EventFeed {
 public:
  explicit TwoEvents(runtime::Executor& executor) : executor_(executor) {}
  Task<Result<Event>> next(Deadline deadline, runtime::StopToken gone) override {
    if (given_ < 2) co_return Event{.id = fmt::format("{}", ++given_), .name = "n", .data = "a\nb"};
    (void)co_await runtime::sleep_until(executor_, deadline.when, gone);
    if (gone.stop_requested()) co_return fail(ErrorCode::kCancelled);
    co_return fail(ErrorCode::kDeadlineExceeded);
  }

 private:
  runtime::Executor& executor_;
  int given_ = 0;
};

// Property: events follow the standard's format, with one field per line of data, and heartbeats are sent before a proxy would
// time out. Fails if a line break in the data ends the event.
TEST_F(StreamTest, events_and_heartbeats) {
  runtime::StopToken never;
  Response response = event_stream(node.executor(), std::make_unique<TwoEvents>(node.executor()));
  EXPECT_EQ(response.content_type, "text/event-stream");
  std::string text;
  for (int i = 0; i < 4; ++i) text += world.run(node, response.source->next(never));
  EXPECT_EQ(text,
            "retry: 1000\n\n"
            "id: 1\nevent: n\ndata: a\ndata: b\n\n"
            "id: 2\nevent: n\ndata: a\ndata: b\n\n"
            ":\n\n");
  EXPECT_LT(world.now(), MonoTime{} + Duration(30s));
}

}  // namespace
}  // namespace weir::http
