// Tests how state moves between jobs when objects are dropped, paused or edited, in a directory and in topics.
#include "weir/base/rounds_test.h"
#include "weir/chain/topic_log.h"
#include "weir/engine/failover/catalog_state.h"
#include "weir/engine/topic_names.h"
#include "weir/node/tests/sql_group_test.h"

namespace weir {
namespace {

// Counts the I/O of a simulated world while it exists.
class StateTraffic final : public runtime::SimTraceSink {
 public:
  explicit StateTraffic(runtime::SimWorld& world) : world_(world) { world.trace_to(this); }
  ~StateTraffic() override { world_.trace_to(nullptr); }

  int64_t bytes = 0;          // on all disks and connections
  int64_t broker_writes = 0;  // to its disk
  int64_t engine_writes = 0;  // all operations that change the disk of an engine

 private:
  void event(MonoTime /*when*/, std::string_view node, runtime::SimEvent event, int64_t /*a*/, int64_t size) override {
    using enum runtime::SimEvent;
    if (event == kRead || event == kWrite || event == kDeliver) bytes += size;
    if (node == "broker")
      broker_writes += event == kWrite ? 1 : 0;
    else if (event == kWrite || event == kSync || event == kMetadata || event == kSyncDir)
      ++engine_writes;
  }
  void line(MonoTime /*when*/, std::string_view /*node*/, std::string_view /*text*/) override {}

  runtime::SimWorld& world_;
};

enum class StatePlace : uint8_t { kDirectory, kTopics };

// With a directory, only member 0 runs.
class StateMovesSim : public SqlGroupSim, public testing::WithParamInterface<StatePlace> {
 protected:
  static constexpr int kVisitors = 30'000;
  static constexpr int64_t kVisitorBytes = kVisitors * 32;  // less than the state of `visitors` in any encoding

  static bool is_shared() { return GetParam() == StatePlace::kTopics; }
  void SetUp() override {
    ASSERT_TRUE(node::start_node(world_, broker_, node::simulated_node(), run_)) << run_.why();
    for (size_t i = 0; i < (is_shared() ? 2 : 1); ++i) start(i);
  }
  void configure(size_t /*member*/, engine::EngineOptions& options) override {
    if (!is_shared()) options = {.dir = "/sql", .sender = {}};
    options.memory_max = memory_max_;
    options.spill_max = uint64_t{1} << 30;
  }
  void crash_all() {
    for (size_t i = 0; i < (is_shared() ? 2 : 1); ++i) crash(i);
    for (size_t i = 0; i < (is_shared() ? 2 : 1); ++i) start(i);
  }

  static std::string totals_as(std::string_view column) {
    return fmt::format("CREATE OR REPLACE MATERIALIZED VIEW totals AS SELECT shop, sum(amount) AS {} FROM sales GROUP BY shop;",
                       column);
  }
  // One job, whose records are deleted afterwards.
  void create_job(int visitors) {
    execute(
        0,
        "CREATE TABLE sales (shop text, amount int) WITH (partitions = 1); CREATE TABLE visits (id text) WITH (partitions = 1);"
        "CREATE MATERIALIZED VIEW visitors AS SELECT id, count(*) AS n FROM visits GROUP BY id;"
        "CREATE MATERIALIZED VIEW amounts AS SELECT amount FROM sales;"
        "CREATE MATERIALIZED VIEW spare AS SELECT max(amount) FROM sales;"
        "CREATE SINK shops AS SELECT shop, count(*) AS n FROM sales GROUP BY shop;"
        "CREATE SINK copied AS SELECT amount FROM sales;" +
            totals_as("total"));
    add_visits(visitors);
    sell();
    expect_sales();
    expect_everywhere("SELECT count(*) FROM visitors", {std::to_string(visitors)});
    world_.run_for(15s);
    delete_records("sales");
    delete_records("visits");
  }
  void add_visits(int count) {
    constexpr int kInsertedRowsMax = 5000;  // a statement has the memory limit of a view
    for (int done = 0; done < count; done += kInsertedRowsMax) {
      execute(0, fmt::format("INSERT INTO visits SELECT md5(n::text) || md5((-n)::text) FROM generate_series({}, {}) AS g(n)",
                             done + 1, std::min(count, done + kInsertedRowsMax)));
    }
  }
  void sell() {
    execute(0, "INSERT INTO sales VALUES ('north', 1)");
    ++sold_;
  }
  void expect_sales() {
    expect_everywhere("SELECT * FROM totals", {fmt::format("north|{}", sold_)});
    expect_everywhere("SELECT count(*) FROM amounts", {std::to_string(sold_)});
    expect_soon(0, kCopied, {fmt::format("{0}|{0}", sold_)});
  }
  // Returns the bytes that a restart reads.
  int64_t restart_traffic() {
    const StateTraffic traffic(world_);
    crash_all();
    expect_sales();
    return traffic.bytes;
  }
  // Crashes the engines after `writes` writes of `sql`. Returns false if it has completed before.
  bool crash_during(const std::string& sql, int64_t writes) {
    const StateTraffic traffic(world_);
    const std::shared_ptr<Question> question = send(0, sql);
    const int64_t& done = is_shared() ? traffic.broker_writes : traffic.engine_writes;
    EXPECT_TRUE(world_.run_until_true([&] { return done >= writes || question->answer; }, 120s));
    EXPECT_TRUE(!question->answer || *question->answer) << lines_of(*question).front();
    crash_all();
    world_.run_for(is_shared() ? 20s : 1s);
    return !question->answer;
  }

  uint64_t memory_max_ = 0;
  int sold_ = 0;
};

// Property: a change of a small object causes far less I/O than the state of a large one in its job has. Fails if the owner or a
// standby reloads or copies that state.
TEST_P(StateMovesSim, an_edit_does_not_touch_the_other_objects) {
  create_job(kVisitors);
  for (const std::string& sql : Lines{"DROP MATERIALIZED VIEW spare", "ALTER SINK copied PAUSE", "ALTER SINK copied RESUME",
                                      totals_as("revenue"), "ALTER SINK shops REBUILD"}) {
    const StateTraffic traffic(world_);
    execute(0, sql, {.accepts = sql.ends_with("REBUILD")});
    sell();
    world_.run_for(2s);
    EXPECT_LT(traffic.bytes, kVisitorBytes / 2) << sql;
  }
  expect_sales();
  add_visits(10);
  expect_everywhere("SELECT sum(n) FROM visitors", {std::to_string(kVisitors + 10)});
  EXPECT_GT(restart_traffic(), kVisitorBytes);
  expect_everywhere("SELECT sum(n) FROM visitors", {std::to_string(kVisitors + 10)});
}

// Property: the log shrinks after a drop, without any further record.
TEST_P(StateMovesSim, an_idle_log_is_compacted) {
  create_job(kVisitors);
  execute(0, "DROP MATERIALIZED VIEW visitors");
  world_.run_for(5s);
  EXPECT_LT(machines_[0]->disk().used_bytes(), uint64_t{kVisitorBytes / 4});
  EXPECT_LT(restart_traffic(), kVisitorBytes);
}

// Property: spilled state survives the reopening of its job, a takeover from memory and one from the log of a paused job.
TEST_P(StateMovesSim, spilled_and_paused_state_continues) {
  memory_max_ = 6 << 20;
  crash_all();
  create_job(kVisitors);
  const auto rename_count = [&](std::string_view name) {
    execute(0, fmt::format("CREATE OR REPLACE MATERIALIZED VIEW visitors AS SELECT count(*) AS {}, id FROM visits GROUP BY id",
                           name));
  };
  const std::vector<engine::ObjectStatus> objects = lives_[is_shared() ? owner_of("visitors") : 0]->engine.objects();
  EXPECT_GT(std::ranges::find(objects, "visitors", &engine::ObjectStatus::name)->job.spilled_bytes, 0U);
  execute(0, "DROP MATERIALIZED VIEW spare");
  add_visits(kVisitors);
  expect_everywhere("SELECT sum(n) FROM visitors", {std::to_string(2 * kVisitors)});
  rename_count("a");
  execute(0, "ALTER MATERIALIZED VIEW visitors PAUSE");
  add_visits(10);
  rename_count("b");
  execute(0, "ALTER MATERIALIZED VIEW visitors RESUME");
  expect_everywhere("SELECT count(*), sum(b) FROM visitors", {fmt::format("{}|{}", kVisitors, 2 * kVisitors + 10)});
}

// Property: after a crash at any write of a split or a takeover, each record counts once in the view that moves and in the
// objects that stay. Fails if a job starts empty, or if the origin drops state that no other log has yet.
TEST_P(StateMovesSim, a_crash_at_any_write_loses_nothing) {
  for (const bool is_split : {true, false}) {
    int64_t writes = 0;
    for (bool was_cut = true; was_cut && !HasFailure();) {
      writes += is_shared() && !runs_all_rounds() ? 4 : 1;
      const std::string id = fmt::format("{}{}", is_split ? "split" : "edit", writes);
      SCOPED_TRACE(id);
      const auto run = [&](std::string_view sql) { execute(0, fmt::format(fmt::runtime(sql), id)); };
      run("CREATE TABLE {0} (n int) WITH (partitions = 1); CREATE SINK out_{0} AS SELECT n FROM {0};"
          "CREATE MATERIALIZED VIEW stays AS SELECT sum(n) AS a FROM {0}; CREATE MATERIALIZED VIEW moves AS SELECT sum(n) AS b "
          "FROM {0}");
      run("INSERT INTO {} VALUES (100)");
      world_.run_for(3s);
      delete_records(id);
      run("INSERT INTO {} VALUES (10)");
      was_cut = crash_during(is_split ? "ALTER MATERIALIZED VIEW moves PAUSE"
                                      : "CREATE OR REPLACE MATERIALIZED VIEW moves AS SELECT sum(n) AS c FROM " + id,
                             writes);
      run("ALTER MATERIALIZED VIEW moves RESUME");
      run("INSERT INTO {} VALUES (1)");
      expect_everywhere("SELECT * FROM stays, moves", {"111|111"});
      expect_soon(0, "SELECT sum(n) FROM topics.out_" + id, {"111"});
      run("DROP TABLE {} CASCADE");
    }
    EXPECT_GT(writes, 8);
  }
}

// Property: an edit succeeds while the previous one is still moving its state.
TEST_P(StateMovesSim, edits_may_follow_each_other_at_once) {
  create_job(1);
  const std::array edits{send(0, totals_as("a")), send(is_shared() ? 1 : 0, totals_as("b")), send(0, totals_as("c"))};
  for (const std::shared_ptr<Question>& edit : edits) {
    ASSERT_TRUE(world_.run_until_true([&] { return edit->answer.has_value(); }, 120s));
    EXPECT_TRUE(*edit->answer) << lines_of(*edit).front();
  }
  sell();
  expect_sales();
}

// Removes the new definition from each seed in the catalog, so that its conversion fails.
runtime::Task<Result<void>> damage_job_seeds(client::Cluster* cluster) {
  chain::TopicLog log(*cluster, {engine::TopicNames("etl").catalog()});
  WEIR_CO_TRY(const Offset end, co_await log.end_offset({}));
  engine::CatalogState catalog;
  for (;;) {
    WEIR_CO_TRY(const std::optional<chain::Frame> frame, co_await log.read_until(end, {}));
    if (!frame) break;
    WEIR_CO_TRY(catalog, engine::parse_catalog(as_text(frame->body.view())));
  }
  ++catalog.revision;
  for (auto& [id, record] : catalog.jobs) {
    for (engine::ContinuedDataflow& continued : record.seed.continued) continued.recipe = {};
  }
  const std::string text = text_of(catalog);
  std::vector<chain::NewFrame> frames(1, {.parts = {as_bytes(text)}, .begins_cycle = true, .completes_cycle = true});
  const Result<void> appended = co_await log.append(std::move(frames), {});
  co_await log.close();
  co_return appended;
}

// Property: a takeover that fails reports that, the other objects continue, and the previous definition still has its state.
TEST_P(StateMovesSim, a_failed_takeover_keeps_the_state) {
  create_job(1);
  if (is_shared()) {
    const size_t other = 1 - owner_of("totals");
    world_.pause(*machines_[1 - other], 2s);
    const std::shared_ptr<Question> edit = send(other, totals_as("revenue"));
    world_.run_for(1s);
    ASSERT_TRUE(world_.run(*machines_[other], damage_job_seeds(&lives_[other]->cluster)));
    ASSERT_TRUE(world_.run_until_true([&] { return edit->answer.has_value(); }, 120s));
    EXPECT_THAT(lines_of(*edit).front(), testing::HasSubstr("load the previous definition"));
    crash_all();
    world_.run_for(20s);
    EXPECT_THAT(ask(0, "SELECT * FROM totals").front(), testing::HasSubstr("cannot be read"));
    const auto shown =
        world_.run(*machines_[0], lives_[0]->engine.execute("SHOW CREATE MATERIALIZED VIEW totals", engine::ExecuteOptions()));
    EXPECT_THAT(shown.value().back().text, testing::HasSubstr("load the previous definition"));
  } else {
    runtime::SimDisk& disk = machines_[0]->disk();
    const uint64_t capacity = std::exchange(disk.options().capacity_bytes, disk.used_bytes());
    EXPECT_THAT(ask(0, totals_as("revenue")).front(), testing::HasSubstr("nothing was changed"));
    disk.options().capacity_bytes = capacity;
  }
  sell();
  expect_soon(0, kCopied, {"2|2"});
  if (is_shared()) execute(0, totals_as("total"));
  expect_everywhere(kTotal, {"2"});
}

INSTANTIATE_TEST_SUITE_P(, StateMovesSim, testing::Values(StatePlace::kDirectory, StatePlace::kTopics),
                         [](const auto& one) { return one.param == StatePlace::kTopics ? "topics" : "directory"; });

}  // namespace
}  // namespace weir
