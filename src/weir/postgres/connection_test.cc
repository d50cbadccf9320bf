// Tests Connection against a scripted server in the simulator.
#include "weir/postgres/connection.h"

#include <gtest/gtest.h>

#include "weir/base/writer.h"
#include "weir/runtime/sim/world.h"

namespace weir::postgres {
namespace {

using runtime::Environment;
using runtime::SimNode;
using runtime::SimWorld;

constexpr uint16_t kPort = 5433;

std::string message(char type, std::string_view fields) {
  Writer out;
  out.i8(static_cast<int8_t>(type));
  out.i32(static_cast<int32_t>(fields.size() + 4));
  out.bytes(as_bytes(fields));
  return std::string(as_text(std::move(out).take()));
}

using namespace std::string_view_literals;

std::string greeting() {
  return message('R', "\0\0\0\0"sv) + message('S', "server_version\0mock 1\0"sv) + message('K', "\0\0\0\7\0\0\0\x9"sv) +
         message('Z', "I");
}
// A result with one text column "a" and one row "x".
std::string one_row() {
  return message('T', "\0\1a\0\0\0\0\0\0\0\0\0\0\x19\xff\xff\0\0\0\0\0\0"sv) + message('D', "\0\1\0\0\0\1x"sv) +
         message('C', "SELECT 1\0"sv);
}

// The server's responses to the startup message and to each query. An empty response closes the connection.
struct Script {
  std::string greeting;
  std::string response;
  size_t bytes_per_write = SIZE_MAX;
  std::vector<std::string> received;
};

Task<void> talk(Script* script, std::shared_ptr<runtime::Stream> stream) {
  for (const std::string* response = &script->greeting;; response = &script->response) {
    std::byte buffer[4096];
    const Result<size_t> count = co_await stream->read_some(buffer);
    if (count.value_or(0) == 0) break;
    script->received.emplace_back(as_text(ByteView(buffer).first(*count)));
    if (response->empty()) break;
    for (std::string_view rest = *response; !rest.empty(); rest.remove_prefix(std::min(rest.size(), script->bytes_per_write))) {
      const ByteView piece = as_bytes(rest.substr(0, script->bytes_per_write));
      (void)co_await stream->write_all({&piece, 1});
    }
  }
  stream->close();
}

Task<void> serve(Environment env, Script* script) {
  const auto listener = co_await env.network.listen({"", kPort});
  runtime::TaskGroup talks(env.executor);
  for (;;) {
    auto stream = co_await (*listener)->accept();
    if (!stream) co_return;
    talks.spawn(&talk, script, std::shared_ptr<runtime::Stream>(std::move(*stream)));
  }
}

// Records every callback in one string.
class RecordingHandler final : public ResultHandler {
 public:
  void on_columns(std::vector<Column> columns) override {
    for (const Column& column : columns) text += column.name + ":" + std::to_string(column.type) + " ";
  }
  void on_row(std::span<const Cell> row) override {
    for (const Cell& cell : row) text += std::string(cell.value_or("NULL")) + " ";
  }
  void on_command_complete(std::string_view tag) override { text += std::string(tag) + ";"; }
  void on_message(const ServerMessage& message) override { text += message.severity + " " + message.text + ";"; }
  std::string text;
};

struct SqlWorld {
  explicit SqlWorld(Script what)
      : script(std::move(what)), world(1, quiet()), server(world.add_node("db")), us(world.add_node("us")) {
    server.spawn(&serve, server.environment(), &script);
    world.run_for(10ms);
  }
  static runtime::SimOptions quiet() {
    runtime::SimOptions options;
    options.log_level = LogLevel::kError;
    return options;
  }
  Result<void> open() {
    environment.emplace(us.environment());
    auto opened = world.run(us, Connection::open(&*environment, {{.at = {"db", kPort}}}, Deadline::at(us.executor().now() + 5s)));
    if (!opened) return fail(opened.error());
    connection = std::move(*opened);
    return {};
  }
  Result<void> execute(std::string sql) { return world.run(us, connection->execute(std::move(sql), &received)); }

  Script script;
  SimWorld world;
  SimNode& server;
  SimNode& us;
  std::optional<Environment> environment;
  std::unique_ptr<Connection> connection;
  RecordingHandler received;
};

std::string error_text(const Result<void>& result) { return result ? "" : result.error().message(); }

// Property: messages are reassembled from arbitrary fragments. Fails if one read is assumed to be one message.
TEST(SqlConnection, reassembles_fragmented_responses) {
  for (const size_t bytes : {size_t{1}, size_t{7}, SIZE_MAX}) {
    SqlWorld one({.greeting = greeting(), .response = one_row() + message('Z', "I"), .bytes_per_write = bytes, .received = {}});
    ASSERT_TRUE(one.open());
    EXPECT_EQ(one.connection->parameter("server_version"), "mock 1");
    EXPECT_TRUE(one.execute("SELECT a"));
    EXPECT_TRUE(one.execute("SELECT b"));
    EXPECT_EQ(one.received.text, "a:25 x SELECT 1;a:25 x SELECT 1;");
    EXPECT_EQ(one.script.received.back(), message('Q', "SELECT b\0"sv));
  }
}

// Property: a server that uses another protocol, or is silent, causes a specific error within the deadline. Fails if startup
// hangs, or allocates the length that the server claims.
TEST(SqlConnection, reports_incompatible_servers) {
  const std::pair<std::string, const char*> cases[] = {
      {"HTTP/1.1 400 Bad Request\r\n\r\n", "is an HTTP listener"},
      {message('R', "\0\0\0\3"sv), "requires authentication"},
      {message('E', "SFATAL\0C53300\0Mtoo many\0\0"sv), "too many (53300)"},
      {"R\x7f\xff\xff\xff", "does not follow the PostgreSQL protocol"},
      {"R\xff\xff\xff\xff", "does not follow the PostgreSQL protocol"},
      {message('?', ""), "does not follow the PostgreSQL protocol"},
      {std::string("R\0\0", 3), "db:5433 did not respond"},
      {"", "closed the connection during startup"},
  };
  for (const auto& [response, expected] : cases) {
    SqlWorld one({.greeting = response, .response = {}, .received = {}});
    const std::string message_text = error_text(one.open());
    EXPECT_NE(message_text.find(expected), std::string::npos) << message_text;
  }
}

// Property: a truncated or inconsistent response fails the query.
TEST(SqlConnection, rejects_malformed_responses) {
  const std::string heading = one_row().substr(0, one_row().find('D'));
  const std::pair<std::string, ErrorCode> cases[] = {
      {heading + message('D', "\0\2\0\0\0\1x\0\0\0\1y"sv), ErrorCode::kMalformedFrame},  // two cells for one column
      {heading + message('D', "\0\1\0\0\0\x9x"sv), ErrorCode::kMalformedFrame},          // a cell longer than its row
      {message('T', "\0\2a\0\0\0\0\0"sv), ErrorCode::kMalformedFrame},
      {message('T', "\0\1no end"sv), ErrorCode::kMalformedFrame},
      {message('x', ""), ErrorCode::kMalformedFrame},
  };
  for (const auto& [response, code] : cases) {
    SqlWorld one({.greeting = greeting(), .response = response, .received = {}});
    ASSERT_TRUE(one.open());
    const Result<void> executed = one.execute("SELECT a");
    ASSERT_FALSE(executed);
    EXPECT_EQ(executed.error().code(), code);
  }
  SqlWorld gone({.greeting = greeting(), .response = "", .received = {}});
  ASSERT_TRUE(gone.open());
  const Result<void> executed = gone.execute("SELECT a");
  ASSERT_FALSE(executed);
  EXPECT_EQ(executed.error().code(), ErrorCode::kConnectionClosed);
  EXPECT_FALSE(gone.connection->has_partial_result());
}

// Property: a query is canceled on a separate connection, with the key from startup.
TEST(SqlConnection, cancels_on_a_separate_connection) {
  SqlWorld one({.greeting = greeting(), .response = {}, .received = {}});
  ASSERT_TRUE(one.open());
  one.script.greeting = "";
  one.world.run(one.us, one.connection->cancel());
  EXPECT_EQ(one.script.received.back(), "\0\0\0\x10\4\xd2\x16\x2e\0\0\0\7\0\0\0\x9"sv);
}

}  // namespace
}  // namespace weir::postgres
