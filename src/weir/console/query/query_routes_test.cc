#include "weir/console/console_fixture_test.h"

namespace weir::console {
namespace {

using columnar::TypeKind;
using testing::HasSubstr;
using testing::Not;

columnar::SchemaPtr cells_schema() {
  return std::make_shared<const columnar::Schema>(columnar::Schema{{{"id", {.kind = TypeKind::kBigint}},
                                                                    {"name", {.kind = TypeKind::kText}},
                                                                    {"more", {.kind = TypeKind::kJsonb}},
                                                                    {"at", {.kind = TypeKind::kTimestamptz}}}});
}

// Rows with the ids from `first` on.
columnar::Batch cells(int64_t first, int64_t count, const std::string& name = "<b>\"x\"</b>") {
  columnar::BatchBuilder rows(cells_schema());
  for (int64_t id = first; id < first + count; ++id) {
    rows.column(0).add(id);
    rows.column(1).add_text(name);
    rows.column(2).add_null();
    rows.column(3).add(int64_t{1'000'000});
    rows.end_row();
  }
  return rows.finish();
}

engine::ResultChunk piece(std::vector<columnar::Batch> batches, bool is_last, engine::QueryProgress progress = {}) {
  return {.columns = cells_schema(), .batches = std::move(batches), .is_last = is_last, .warnings = {}, .progress = progress};
}

struct QueryRoutesTest : ConsoleTest {
  http::Response post(std::string path, std::string sql) {
    return fetch(
        {.method = "POST", .target = std::move(path), .fields = {{"Content-Type", "application/sql"}}, .body = std::move(sql)});
  }
  // Sends a query and collects its response in `read` until the test closes the stream.
  void open(std::string sql) {
    auto connected = world.run(client_node, client_environment.network.connect({"server", 8080}, Deadline::never()));
    ASSERT_TRUE(connected);
    stream = std::move(*connected);
    const std::string request =
        "POST /api/query HTTP/1.1\r\nHost: server:8080\r\nContent-Length: " + std::to_string(sql.size()) + "\r\n\r\n" + sql;
    const ByteView part = as_bytes(request);
    ASSERT_TRUE(world.run(client_node, stream->write_all({&part, 1})));
    client_node.spawn(
        [](runtime::Stream* from, std::string* read) -> Task<void> {
          Bytes buffer(100'000);
          for (Result<size_t> count = 1; count && *count > 0;) {
            count = co_await from->read_some(buffer);
            if (count) *read += as_text(ByteView(buffer).first(*count));
          }
        },
        stream.get(), &read);
  }

  std::unique_ptr<runtime::Stream> stream;
  std::string read;
};

// Property: a query returns its columns, rows of string cells, and an end line. Fails if a browser would round a 64-bit number,
// or if NULL is a string.
TEST_F(QueryRoutesTest, rows_as_lines) {
  engine.found.push_back(piece({cells(9'007'199'254'740'993, 1)}, true, {.records = 7, .remaining_records = 0}));
  const http::Response response = post("/api/query", "SELECT id FROM x;");
  EXPECT_EQ(response.status, 200);
  EXPECT_EQ(response.body,
            "{\"columns\":[{\"name\":\"id\",\"type\":\"bigint\"},{\"name\":\"name\",\"type\":\"text\"},"
            "{\"name\":\"more\",\"type\":\"jsonb\"},{\"name\":\"at\",\"type\":\"timestamp with time zone\"}]}\n"
            "{\"rows\":[[\"9007199254740993\",\"<b>\\\"x\\\"</b>\",null,\"1970-01-01T00:00:01Z\"]]}\n"
            "{\"progress\":{\"read\":7,\"remaining\":0}}\n"
            "{\"end\":{\"tag\":\"SELECT 1\",\"text\":null,\"warning\":null}}\n");
}

// Property: rows are sent as they are produced, with progress lines between them. Fails if the response waits for the end of the
// query.
TEST_F(QueryRoutesTest, streams_rows_incrementally) {
  engine.found.push_back(piece({cells(1, 1)}, false, {.records = 10, .remaining_records = 90}));
  open("SELECT id FROM x");
  world.run_for(100ms);
  EXPECT_THAT(read, HasSubstr("{\"rows\":[[\"1\","));
  EXPECT_THAT(read, HasSubstr("{\"progress\":{\"read\":10,\"remaining\":90}}"));
  read.clear();
  world.run_for(1s);
  EXPECT_THAT(read, HasSubstr("progress"));
  engine.found.push_back(piece({cells(2, 1)}, true));
  engine.publish();
  world.run_for(100ms);
  EXPECT_THAT(read, HasSubstr("{\"rows\":[[\"2\","));
  EXPECT_THAT(read, HasSubstr("SELECT 2"));
}

// Property: a disconnect ends the query soon. Fails if its cursor stays open.
TEST_F(QueryRoutesTest, a_disconnect_closes_the_cursor) {
  engine.found.push_back(piece({cells(1, 1)}, false));
  open("SELECT id FROM x");
  world.run_for(1s);
  EXPECT_NE(engine.open_cursor_id, 0u);
  stream->close();
  world.run_for(1s);
  EXPECT_EQ(engine.open_cursor_id, 0u);
  const int fetches = engine.fetches;
  world.run_for(10s);
  EXPECT_EQ(engine.fetches, fetches);
}

// Property: a large result arrives complete and in order, in small chunks. Fails if a batch blocks the server or loses rows.
TEST_F(QueryRoutesTest, many_rows) {
  std::vector<columnar::Batch> batches;
  for (int64_t first = 0; first < 10'000; first += 2000) batches.push_back(cells(first, 2000, std::string(100, 'x')));
  engine.found.push_back(piece(std::move(batches), true));
  const http::Response response = post("/api/query", "SELECT id FROM x");
  int64_t next = 0;
  size_t longest = 0;
  std::string_view rest = response.body;
  while (!rest.empty()) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(line.size() + 1);
    longest = std::max(longest, line.size());
    const auto json = codec::parse_json(line);
    ASSERT_TRUE(json) << line.substr(0, 100);
    if (json->field("rows") == nullptr) continue;
    for (const auto& row : json->field("rows")->items) EXPECT_EQ(row.items[0].text, std::to_string(next++));
  }
  EXPECT_EQ(next, 10'000);
  EXPECT_LT(longest, 70'000u);
}

// Property: an error before the first row is the response status; a later one is the last line.
TEST_F(QueryRoutesTest, errors) {
  const http::Response bad = post("/api/query", "SELECT bad");
  EXPECT_EQ(bad.status, 400);
  EXPECT_EQ(bad.body,
            "{\"error\":\"line 1: SELECT bad\\n               ^ did you mean bat?\","
            "\"sqlstate\":\"42703\",\"position\":null,\"hint\":null}\n");
  engine.found.push_back(piece({cells(1, 1)}, false));
  engine.query_failure = "division by zero";
  EXPECT_THAT(post("/api/query", "SELECT 1 / id FROM x").body,
              testing::EndsWith("{\"error\":\"division by zero\",\"sqlstate\":\"22012\",\"position\":null,\"hint\":null}\n"));
  EXPECT_EQ(engine.open_cursor_id, 0u);
}

// Property: other statements are executed and return the same format. Fails if two queries in one request are rejected.
TEST_F(QueryRoutesTest, other_statements) {
  EXPECT_EQ(post("/api/query", "DROP VIEW x").body, "{\"end\":{\"tag\":\"RAN \",\"text\":\"DROP VIEW x\",\"warning\":null}}\n");
  EXPECT_THAT(post("/api/query", "SELECT 1; SELECT 2").body, HasSubstr("\"RAN \""));
  EXPECT_EQ(post("/api/query", "BAD").status, 400);
  EXPECT_EQ(engine.last_cursor, 0u);
  const http::Response foreign =
      fetch({.method = "POST", .target = "/api/query", .fields = {{"Origin", "http://evil.example"}}, .body = "SELECT 1"});
  EXPECT_EQ(foreign.status, 403);
}

// Property: describe returns a query's columns without running it, and null for other statements.
TEST_F(QueryRoutesTest, describe) {
  EXPECT_EQ(post("/api/describe", "SELECT * FROM x").body, "{\"columns\":[{\"name\":\"user_id\",\"type\":\"bigint\"}]}\n");
  EXPECT_EQ(post("/api/describe", "DROP VIEW x").body, "{\"columns\":null}\n");
}

// Property: with read_only, a statement that writes does not reach the engine. With an invalid value of read_only, no statement
// does.
TEST_F(QueryRoutesTest, read_only) {
  for (const std::string route : {"/api/query", "/sql"}) {
    const http::Response rejected = post(route + "?read_only=true", "SHOW VIEWS; DROP VIEW v");
    EXPECT_EQ(rejected.status, 400);
    EXPECT_THAT(rejected.body, testing::HasSubstr(R"("sqlstate":"25006","position":13)"));
    EXPECT_EQ(post(route + "?read_only=yes", "DROP VIEW v").status, 400);
    EXPECT_EQ(post(route + "?read_only=true", "SHOW VIEWS").status, 200);
    EXPECT_EQ(post(route + "?read_only=false", "DROP VIEW v").status, 200);
  }
}

}  // namespace
}  // namespace weir::console
