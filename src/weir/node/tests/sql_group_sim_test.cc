// Tests several engines that share their objects through the topics of a simulated node.
#include "weir/client/admin_transactions.h"
#include "weir/node/tests/sql_group_test.h"

namespace weir {
namespace {

// Property: a job continues from its state after its owner has crashed, stopped or been frozen past a takeover. Fails if it
// needs the source records or the directory, or if a stale owner repeats a row.
TEST_F(SqlGroupSim, a_job_survives_its_owner) {
  create_totals();
  int total = 100;
  for (int round = 0; round < 6; ++round) {
    const size_t owner = owner_of("totals");
    const size_t other = (owner + 1) % kMembers;
    if (round % 3 == 0) crash(owner);
    if (round % 3 == 1) stop(owner);
    if (round % 3 == 2) world_.pause(*machines_[owner], 15s);
    execute(other, "INSERT INTO sales VALUES ('north', 1)");
    expect_soon(other, kTotal, {std::to_string(++total)});
    if (lives_[owner] == nullptr) start(owner);
    world_.run_for(20s);
    expect_everywhere(kTotal, {std::to_string(total)});
    expect_soon(0, kCopied, {fmt::format("{}|{}", total - 98, total)});
  }
}

// Property: plain, transactional and dead-letter sinks write each record once, at whatever point of a write their owner crashes,
// stops or is frozen past a takeover. Fails if the new owner repeats or loses a batch, or if the stale owner adds one.
TEST_F(SqlGroupSim, sinks_write_each_record_once) {
  execute(0,
          "CREATE TABLE words (n text) WITH (partitions = 1);"
          "CREATE SOURCE numbers (n int) WITH (topic = 'words', on_error = 'dead_letter', dead_letter_topic = 'rejected');"
          "CREATE SINK plain AS SELECT n FROM numbers WITH (partitions = 2);"
          "CREATE SINK atomic AS SELECT n FROM numbers WITH (partitions = 2, transactional = true)");
  for (int round = 1; round <= 18; ++round) {
    const size_t owner = owner_of(round % 4 == 0 ? "numbers" : round % 2 == 0 ? "plain" : "atomic");
    const size_t other = (owner + 1) % kMembers;
    execute(other, fmt::format("INSERT INTO words VALUES ('{}'), ('x')", round));
    world_.run_for(round * 2ms);
    if (round % 3 == 0) crash(owner);
    if (round % 3 == 1) world_.pause(*machines_[owner], 15s);
    if (round % 3 == 2) stop(owner);
    if (lives_[owner] == nullptr) start(owner);
    world_.run_for(20s);
    for (const std::string_view topic : {"plain", "atomic"})
      expect_soon(other, fmt::format("SELECT count(*), count(DISTINCT n) FROM topics.{}", topic),
                  {fmt::format("{0}|{0}", round)});
    expect_soon(other, "SELECT count(*) FROM topics.rejected", {std::to_string(round)});
  }
}

// Property: a sink that is replaced, or dropped and created again, while its owner is frozen has the last word on each key. Fails
// if the stale owner writes after the new sink, or if its open transaction blocks readers.
TEST_F(SqlGroupSim, a_new_sink_has_the_last_word) {
  execute(0, "CREATE TABLE keys (k int PRIMARY KEY, n int) WITH (partitions = 1)");
  constexpr int kPlainVersions = 8;
  const auto definition = [](int version) {
    return fmt::format("SINK versions AS SELECT k, n, {} AS version FROM keys WITH (partitions = 1, transactional = {})", version,
                       version >= kPlainVersions);
  };
  execute(0, "CREATE " + definition(0));
  execute(0, "CREATE TABLE latest (k int PRIMARY KEY, version int) WITH (topic = 'versions')");
  for (int round = 1; round <= kPlainVersions + 4; ++round) {
    const size_t owner = owner_of("versions");
    const size_t other = (owner + 1) % kMembers;
    execute(other, fmt::format("INSERT INTO keys VALUES ({}, 0)", round));
    if (round <= kPlainVersions) world_.run_for((round - 1) / 2 * 5ms);
    client::TransactionAdmin admin(lives_[other]->cluster);
    bool is_ready = round <= kPlainVersions;
    for (int n = 1; !is_ready; ++n) {
      send(other, fmt::format("INSERT INTO keys VALUES ({}, {})", round, n));
      const auto listed = world_.run(*machines_[other], admin.list(std::nullopt, {Deadline::never(), {}}));
      ASSERT_TRUE(listed && n < 1000) << "no transaction was open in round " << round;
      is_ready = std::ranges::count(*listed, "Ongoing", &client::ListedTransaction::state) > 0;
    }
    world_.pause(*machines_[owner], 30s);
    const MonoTime frozen_at = world_.now();
    if (round % 2 == 0) ASSERT_THAT(ask(other, "DROP SINK versions"), testing::ElementsAre("DROP SINK"));
    ASSERT_THAT(ask(other, "CREATE OR REPLACE " + definition(round)), testing::ElementsAre("CREATE SINK"));
    for (const MonoTime at : {frozen_at + 25s, frozen_at + 40s}) {
      world_.run_until(at);
      EXPECT_EQ(ask(other, "SELECT version, count(*) FROM latest GROUP BY version"), Lines{fmt::format("{0}|{0}", round)});
    }
  }
}

// Property: splits, renames and replacements keep the state, at whichever member they are executed. Fails if a new job starts
// empty, or if the topic of an old job remains.
TEST_F(SqlGroupSim, changes_keep_the_state_of_jobs) {
  create_totals();
  execute(1, "ALTER SINK copied PAUSE");
  execute(2, "INSERT INTO sales VALUES ('north', 1)");
  expect_everywhere(kTotal, {"101"});
  expect_soon(0, kCopied, {"2|100"});
  execute(2, "ALTER SINK copied RESUME");
  expect_soon(0, kCopied, {"3|101"});
  execute(0, "ALTER MATERIALIZED VIEW totals RENAME TO by_shop");
  execute(1, "CREATE MATERIALIZED VIEW totals AS SELECT sum(total) AS total FROM by_shop");
  expect_everywhere(kTotal, {"101"});
  execute(2, "CREATE OR REPLACE MATERIALIZED VIEW totals AS SELECT 2 * sum(total) AS total FROM by_shop");
  expect_everywhere(kTotal, {"202"});
  execute(0, "CREATE ALERT large AS SELECT shop FROM by_shop WHERE total > 50 KEY (shop)");
  world_.run_for(5s);
  execute(1, "CREATE OR REPLACE ALERT large AS SELECT shop FROM by_shop WHERE total > 30 KEY (shop)");
  world_.run_for(5s);
  EXPECT_EQ(world_.run(*machines_[2], lives_[2]->engine.firings("large", 10))->size(), 2U);
  execute(2, "DROP TABLE sales CASCADE");
  EXPECT_EQ(count_job_topics(), 0U);
}

// Property: unrelated jobs are spread over the members, and each member joins their views. Fails if a member answers only for
// its own jobs.
TEST_F(SqlGroupSim, any_member_joins_the_views_of_all) {
  execute(0, "CREATE TABLE numbers (n int) WITH (partitions = 1)");
  world_.run_for(10s);
  for (const std::string_view function : {"min", "max", "sum"})
    execute(0, fmt::format("CREATE MATERIALIZED VIEW {0}_n AS SELECT {0}(n) AS n FROM numbers", function));
  execute(1, "INSERT INTO numbers VALUES (2), (5)");
  expect_everywhere("SELECT * FROM min_n, max_n, sum_n", {"2|5|7"});
  expect_soon(0, "SELECT count(DISTINCT owner) FROM weir.jobs", {"3"});
  execute(2, "CREATE MATERIALIZED VIEW spread AS SELECT a.n - b.n AS n FROM max_n AS a, min_n AS b");
  execute(1, "INSERT INTO numbers VALUES (9)");
  expect_everywhere("SELECT * FROM spread", {"7"});
}

// Property: a live owner writes its state again after its topic was deleted; without one the view reports the loss. Fails if the
// view continues with no rows.
TEST_F(SqlGroupSim, a_deleted_state_topic_never_empties_a_view) {
  create_totals();
  delete_topic("etl-job-1");
  execute(1, "INSERT INTO sales VALUES ('north', 1)");
  expect_everywhere(kTotal, {"101"});
  expect_soon(0, kCopied, {"3|101"});
  delete_topic("etl-job-1");
  for (size_t i = 0; i < kMembers; ++i) crash(i);
  for (size_t i = 0; i < kMembers; ++i) start(i);
  world_.run_for(20s);
  EXPECT_THAT(ask(0, kTotal), testing::ElementsAre(testing::StartsWith("!")));
  execute(1, "DROP TABLE sales CASCADE");
}

// Property: while members race to create, replace and drop the same names and crash meanwhile, all end with the same objects,
// every view is correct, and no topic is left over. Fails if a change is lost or applied to an outdated catalog.
TEST_F(SqlGroupSim, concurrent_changes_leave_one_catalog) {
  const int statements = std::getenv("WEIR_LONG") == nullptr ? 90 : 1002;  // NOLINT(concurrency-mt-unsafe)
  execute(0, "CREATE TABLE numbers (n int) WITH (partitions = 1)");
  execute(0, "INSERT INTO numbers VALUES (1), (2)");
  auto random = world_.stream("test", "statements");
  for (int round = 0; round < statements / 3; ++round) {
    const std::string name = fmt::format("v{}", random.below(4));
    const uint64_t kind = random.below(3);
    const std::string verb = kind == 0 ? "CREATE" : "CREATE OR REPLACE";
    std::vector<std::shared_ptr<Question>> questions;
    for (size_t i = 0; i < kMembers; ++i) {
      questions.push_back(send(i, kind == 2
                                      ? "DROP MATERIALIZED VIEW " + name
                                      : fmt::format("{} MATERIALIZED VIEW {} AS SELECT sum(n) AS n FROM numbers WHERE n < {}",
                                                    verb, name, 10 + random.below(1000))));
    }
    if (random.below(8) == 0) {
      const size_t victim = random.below(kMembers);
      world_.run_for(static_cast<int64_t>(random.below(300)) * 1ms);
      crash(victim);
      questions.erase(questions.begin() + static_cast<ptrdiff_t>(victim));
      start(victim);
    }
    const auto is_answered = [](const std::shared_ptr<Question>& one) { return one->answer.has_value(); };
    ASSERT_TRUE(world_.run_until_true([&] { return std::ranges::all_of(questions, is_answered); }, 120s));
    const auto winners = std::ranges::count_if(questions, [](const auto& one) { return one->answer->has_value(); });
    if (kind == 1)
      EXPECT_EQ(winners, std::ssize(questions)) << lines_of(*questions.front()).front();
    else
      EXPECT_LE(winners, 1);
  }
  world_.run_for(130s);
  const std::string listing = "SELECT matviewname, definition FROM pg_matviews ORDER BY 1";
  expect_everywhere(listing, ask(0, listing));
  const Lines views = ask(0, "SELECT matviewname FROM pg_matviews");
  for (const std::string& view : views) expect_everywhere("SELECT * FROM " + view, {"3"});
  EXPECT_EQ(count_job_topics(), views.size());
}

}  // namespace
}  // namespace weir
