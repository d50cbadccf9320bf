// A whole node with its SQL process as a second simulated node.
#include "weir/node/sql/sql_supervisor.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/auth/digest.h"
#include "weir/auth/scram.h"
#include "weir/base/internal_topics.h"
#include "weir/base/text.h"
#include "weir/http/fetch.h"
#include "weir/node/broker_fixture_test.h"
#include "weir/node/sql/caller_engine.h"
#include "weir/node/sql/http_relay.h"
#include "weir/node/sql/process_routes.h"
#include "weir/node/sql/sql_child.h"
#include "weir/protocol/alter_user_scram_credentials.h"
#include "weir/runtime/local_shard.h"
#include "weir/runtime/sim/child_launcher.h"

namespace weir::node {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr int64_t kTestDiskReserveBytes = 1 << 20;
constexpr const char* kClickViews =
    "CREATE SOURCE clicks (n int) WITH (topic = 'clicks');"
    "CREATE MATERIALIZED VIEW total AS SELECT count(*) AS records, sum(n) AS sum FROM clicks;"
    "CREATE MATERIALIZED VIEW other AS SELECT max(n) AS largest FROM clicks";

struct SimSqlChild final : runtime::SimProgram {
  Task<void> run(runtime::Environment environment, runtime::ProcessLink* parent) override {
    runtime::LocalShard sessions(runtime::ShardId(0), environment.executor);
    runtime::LocalShard engine(runtime::ShardId(1), environment.executor);
    (void)co_await run_sql_child(environment, {.engine = {.dir = "/sql"},
                                               .disk_reserve_bytes = kTestDiskReserveBytes,
                                               .shards = {&sessions, &engine, &environment},
                                               .link = parent,
                                               .engine_link = parent});
  }
};

// Sends a startup message and `query`, and collects everything that the server sends.
struct PostgresSession {
  std::string received;
  bool is_closed = false;

  static Task<void> run(runtime::Environment environment, std::string query, std::shared_ptr<PostgresSession> visit) {
    auto stream = co_await environment.network.connect({"broker", 5433}, Deadline::never());
    const std::string_view parameters("user\0me\0\0", 9);
    Writer out;
    out.i32(static_cast<int32_t>(8 + parameters.size()));
    out.i32(3 << 16);
    out.bytes(as_bytes(parameters));
    out.i8('Q');
    out.i32(static_cast<int32_t>(5 + query.size()));
    out.bytes(as_bytes(query));
    out.i8(0);
    const ByteView bytes = out.view();
    (void)co_await (*stream)->write_all({&bytes, 1});
    for (Bytes buffer(4096); !visit->is_closed;) {
      const Result<size_t> count = co_await (*stream)->read_some(buffer);
      visit->received += as_text(ByteView(buffer).first(count.value_or(0)));
      visit->is_closed = count.value_or(0) == 0;
    }
  }
};

class SupervisedSql : public testing::Test {
 protected:
  void TearDown() override {
    if (broker_.is_running()) EXPECT_TRUE(broker_.stop());
    EXPECT_FALSE(launcher_.is_running());
    broker_.world.crash(broker_.machine);
    broker_.world.crash(launcher_.node());
  }
  void adjust(NodeOptions& options) {
    options.http = HttpOptions{.bind = {"broker", 8080}};
    options.postgres = HttpOptions{.bind = {"broker", 5433}};
    options.engine.dir = "/sql";
    options.sql_launcher = &launcher_;
    if (user_.empty()) return;
    options.doors.asks = true;
    options.static_config["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    options.static_config["super.users"] = "User:admin;User:ANONYMOUS";  // the test's own Kafka connections
  }
  void start() {
    ASSERT_TRUE(broker_.start());
    broker_.create_topic("clicks");
  }
  void start_with_views() {
    start();
    const http::Response created = sql(kClickViews);
    ASSERT_EQ(created.status, 200) << created.body;
  }
  void add_user(const std::string& name) {
    const Bytes salt = to_bytes("salt");
    protocol::AlterUserScramCredentialsRequest request;
    request.upsertions.push_back({.name = name,
                                  .mechanism = 1,
                                  .iterations = auth::kIterationsMin,
                                  .salt = SharedBytes::copy_of(salt),
                                  .salted_password = SharedBytes::copy_of(
                                      auth::salted_password(auth::Hash::kSha256, "secret", salt, auth::kIterationsMin))});
    ASSERT_TRUE(broker_.connect().call(request, 0));
  }

  // From the broker's own machine, where a password may be sent without TLS.
  http::Response request(std::string method, std::string target, std::string body = "") {
    http::Request request{.method = std::move(method), .target = std::move(target), .fields = {}, .body = std::move(body)};
    if (!user_.empty()) request.fields.push_back({"Authorization", "Basic " + base64_encode(as_bytes(user_ + ":secret"))});
    runtime::Environment environment = client_.environment();
    const Deadline deadline = Deadline::at(environment.executor.now() + 100s);
    auto response = broker_.world.run(client_, http::fetch(environment, {"broker", 8080}, std::move(request), deadline));
    EXPECT_TRUE(response) << response.error().describe();
    return response ? std::move(*response) : http::Response{};
  }
  http::Response sql(std::string text) { return request("POST", "/sql", std::move(text)); }
  std::string get(std::string target) { return request("GET", std::move(target)).body; }
  void expect_soon(const std::string& target, const std::string& part) {
    for (int i = 0; i < 100 && !get(target).contains(part); ++i) broker_.world.run_for(100ms);
    EXPECT_THAT(get(target), HasSubstr(part));
  }
  std::shared_ptr<PostgresSession> open_session(std::string query) {
    auto visit = std::make_shared<PostgresSession>();
    client_.spawn(&PostgresSession::run, client_.environment(), std::move(query), visit);
    broker_.world.run_for(2s);
    return visit;
  }
  void produce(Wire& wire, int n) {
    const auto response = wire.call(SimBroker::produce("clicks", broker_.batch({fmt::format(R"({{"n":{}}})", n)})), 9);
    ASSERT_TRUE(response);
    ASSERT_EQ(response->responses.at(0).partition_responses.at(0).error_code, ErrorCode::kNone);
  }
  void crash_in(Activity::Kind kind, const std::string& name) {
    launcher_.crash({.kind = kind, .name = name, .name_hash = runtime::activity_hash(name)});
    broker_.world.run_for(2s);
  }

  std::string user_;  // empty: the node requires no login
  SimSqlChild program_;
  SimBroker broker_{26, SimBroker::quiet(), [this](NodeOptions& options) { adjust(options); }};
  runtime::SimNode& client_ = broker_.world.add_node("127.0.0.2");
  runtime::SimChildLauncher launcher_{broker_.world, broker_.machine, program_};
};

// Property: no process runs until SQL is used or stored objects exist, whatever monitoring requests. Fails if a plain broker pays
// for SQL.
TEST_F(SupervisedSql, starts_on_first_use) {
  start();
  EXPECT_EQ(get("/views"), "{\"objects\":[]}\n");
  EXPECT_THAT(get("/api/firings"), HasSubstr("\"firings\":[]"));
  EXPECT_THAT(get("/metrics"), HasSubstr("\nweir_sql_process_up 0\n"));
  EXPECT_EQ(launcher_.launches(), 0);
  EXPECT_THAT(sql("SELECT 6 * 7").body, HasSubstr("[42]"));
  EXPECT_THAT(get("/metrics"), HasSubstr("\nweir_sql_process_up 1\n"));

  ASSERT_TRUE(broker_.stop());
  EXPECT_EQ(launcher_.launches(), 1);
  runtime::Disk& disk = broker_.machine.disk();  // the simulated process has another one
  ASSERT_TRUE(broker_.world.run(broker_.machine, disk.create_directories("/sql")));
  ASSERT_TRUE(broker_.world.run(broker_.machine, runtime::write_file_atomically(disk, "/sql/objects", to_bytes("x"))));
  start();
  EXPECT_TRUE(launcher_.is_running());
}

// Property: the broker relays exactly the routes that the SQL process serves. Fails if a new route is added on one side only.
TEST_F(SupervisedSql, relays_every_route) {
  runtime::Environment environment = client_.environment();
  runtime::LocalShard shard(runtime::ShardId(0), environment.executor);
  EngineHost host(shard, shard, environment);
  CallerEngine engine(host);
  EndpointListener endpoints(environment, {&shard, &shard, &environment}, host, nullptr, nullptr, std::nullopt);
  SqlProcessRoutes local(environment, engine, endpoints, {});
  SqlSupervisor supervisor(environment, nullptr);
  size_t waiting = 0;
  HttpRelay relay(supervisor, waiting, {});
  http::Router served{http::CsrfGuard()};
  http::Router relayed{http::CsrfGuard()};
  local.add_routes(served);
  relay.add_routes(relayed);
  EXPECT_EQ(relayed.routes(), served.routes());
}

// Property: whenever the SQL process is killed, a producer notices nothing, views count each record once, and nothing is blamed.
// Fails if a restart loses or repeats records, or when SIGKILL pauses a view.
TEST_F(SupervisedSql, views_are_exact_under_kills) {
  start_with_views();
  Wire producer = broker_.connect();
  Prng random = broker_.world.stream("test", "kills");
  int kills = 0;
  for (int n = 1; n <= 60; ++n) {
    produce(producer, n);
    broker_.world.run_for(random.between(0, 400) * 1ms);
    if (n % 4 != 0 || !launcher_.is_running()) continue;
    launcher_.crash();
    ++kills;
    EXPECT_EQ(get("/healthz"), "alive\n");
  }
  expect_soon("/views/total", R"({"records":60,"sum":1830})");
  EXPECT_GT(kills, 5);
  EXPECT_THAT(get("/metrics"), HasSubstr(fmt::format("\nweir_sql_process_restarts_total {}\n", kills)));
}

// Property: a crash ends open sessions with 57P02 and requests in progress with 503; a shutdown ends sessions with 57P01. Fails
// when a client is left waiting, or only sees its connection close.
TEST_F(SupervisedSql, clients_get_an_error) {
  start();
  const auto session = open_session("SELECT 'before' || 'crash'");
  EXPECT_THAT(session->received, HasSubstr("beforecrash"));
  broker_.world.pause(launcher_.node(), 2s);
  broker_.world.at(1s, [this] { launcher_.crash(); });
  const http::Response interrupted = sql("SELECT 1");
  EXPECT_EQ(interrupted.status, 503);
  EXPECT_THAT(interrupted.body, HasSubstr("57P02"));
  broker_.world.run_for(2s);
  EXPECT_TRUE(session->is_closed);
  EXPECT_THAT(session->received, HasSubstr("57P02"));

  const auto next = open_session("SELECT 'after' || 'crash'");
  EXPECT_THAT(next->received, HasSubstr("aftercrash"));
  ASSERT_TRUE(broker_.stop());
  broker_.world.run_for(1s);
  EXPECT_THAT(next->received, HasSubstr("57P01"));
  EXPECT_EQ(launcher_.launches(), 2);
}

// Property: while the process hangs, /metrics keeps its series and reports the views as down; then the process is replaced. Fails
// when a scrape waits for the process, or a hang lasts.
TEST_F(SupervisedSql, a_hang_ends_in_a_restart) {
  constexpr const char* kTotalUp = R"(weir_view_up{name="total",kind="materialized view"} )";
  start_with_views();
  EXPECT_THAT(get("/metrics"), HasSubstr(std::string(kTotalUp) + "1"));
  broker_.world.pause(launcher_.node(), 38s);
  const MonoTime hung = broker_.world.now();
  EXPECT_THAT(get("/metrics"), HasSubstr(std::string(kTotalUp) + "0"));
  EXPECT_LT(broker_.world.now() - hung, 2s);
  broker_.world.run_until(hung + 25s);
  EXPECT_EQ(launcher_.launches(), 1);
  EXPECT_THAT(get("/metrics"), HasSubstr("\nweir_sql_process_up 0\n"));
  broker_.world.run_until(hung + 100s);
  EXPECT_EQ(launcher_.launches(), 2);
  EXPECT_THAT(get("/metrics"), HasSubstr(std::string(kTotalUp) + "1"));
}

// Property: a statement that was executing in two crashes is rejected for ten minutes, through further restarts, and others run.
// Fails if a client that retries keeps SQL down.
TEST_F(SupervisedSql, a_crashing_statement_is_rejected_for_a_while) {
  start();
  for (int i = 0; i < CrashHistory::kCrashesMax; ++i) {
    EXPECT_EQ(sql("SELECT 13").status, 200);
    crash_in(Activity::Kind::kStatement, "SELECT 13");
  }
  crash_in(Activity::Kind::kNone, "");
  EXPECT_THAT(sql("SELECT 13").body, HasSubstr("54000"));
  EXPECT_THAT(open_session("SELECT 13")->received, HasSubstr("crashed the SQL process"));
  EXPECT_EQ(sql("SELECT 130").status, 200);
  broker_.world.run_for(CrashHistory::kRejectionTime);
  EXPECT_EQ(sql("SELECT 13").status, 200);
}

// Property: a view that was executing in two crashes is paused with that reason while the other view of its file continues, and a
// later restart does not undo its RESUME. Fails if one view keeps SQL down.
TEST_F(SupervisedSql, a_crashing_view_is_paused) {
  start_with_views();
  crash_in(Activity::Kind::kObject, "total");
  EXPECT_THAT(get("/views"), Not(HasSubstr("crashes")));
  crash_in(Activity::Kind::kObject, "total");
  Wire producer = broker_.connect();
  produce(producer, 7);
  expect_soon("/views/other", R"({"largest":7})");
  EXPECT_THAT(get("/views"), HasSubstr("it was executing in 2 crashes"));
  EXPECT_THAT(get("/views/total"), Not(HasSubstr(R"("sum":7)")));

  EXPECT_EQ(sql("ALTER MATERIALIZED VIEW total RESUME").status, 200);
  crash_in(Activity::Kind::kNone, "");
  expect_soon("/views/total", R"("sum":7)");
}

// Property: jobs wait while the disk still has room for topics, DROP works meanwhile, and they continue when there is space.
// Fails if SQL state can use up the broker's reserve.
TEST_F(SupervisedSql, jobs_leave_disk_space_for_topics) {
  start_with_views();
  ASSERT_EQ(sql("CREATE VIEW plain AS SELECT n FROM clicks").status, 200);
  runtime::SimDisk& disk = launcher_.node().disk();
  disk.options().capacity_bytes = disk.used_bytes() + kTestDiskReserveBytes * 5 / 4;
  broker_.world.run_for(2s);
  Wire producer = broker_.connect();
  produce(producer, 7);
  expect_soon("/views", "reserved for topics");
  EXPECT_EQ(sql("DROP VIEW plain").status, 200);
  disk.options() = {};
  produce(producer, 8);
  expect_soon("/views/total", R"("sum":15)");
}

// Property: a large result reaches the client whole although the broker gets it in pieces. Fails if a piece is lost.
TEST_F(SupervisedSql, large_results_are_streamed) {
  start();
  const http::Response response = sql("SELECT repeat('x', 100000) FROM generate_series(1, 12)");
  EXPECT_EQ(response.status, 200);
  EXPECT_EQ(std::ranges::count(response.body.substr(response.body.find("\"rows\"")), 'x'), 1'200'000);
  EXPECT_EQ(http::find_field(response.fields, "Content-Length"), nullptr);
}

// Property: the SQL process enforces the broker's ACLs, and a change that a crash interrupts is in the audit log with an unknown
// outcome. Fails if the process acts for every caller as the node, or a change can happen without an entry.
TEST_F(SupervisedSql, permissions_and_audit_stay_with_the_broker) {
  user_ = "admin";
  start();
  add_user("admin");
  add_user("alice");
  ASSERT_EQ(sql(kClickViews).status, 200);
  EXPECT_EQ(request("GET", "/views/total").status, 200);
  user_ = "alice";
  EXPECT_EQ(request("GET", "/views/total").status, 404);
  EXPECT_EQ(sql("CREATE TABLE notes (word text)").status, 403);

  user_ = "admin";
  launcher_.node().disk().options().sync_min = 5s;
  broker_.world.at(2s, [this] { launcher_.crash(); });
  EXPECT_EQ(sql("DROP MATERIALIZED VIEW other").status, 503);
  launcher_.node().disk().options() = {};
  broker_.world.run_for(10s);
  const auto audit = broker_.connect().call(SimBroker::fetch(std::string(kAuditTopic), Offset(0)), 12);
  ASSERT_TRUE(audit);
  const SharedBytes records = audit->responses.at(0).partitions.at(0).records.joined();
  EXPECT_THAT(std::string(as_text(records.view())), HasSubstr(R"("to":"DROP MATERIALIZED VIEW other","outcome":"unknown")"));
}

}  // namespace
}  // namespace weir::node
