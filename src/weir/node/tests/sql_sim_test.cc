// Tests SQL tables and sinks against a simulated node.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fmt/format.h>

#include "weir/client/admin.h"
#include "weir/client/admin_transactions.h"
#include "weir/node/tests/sql_sim_fixture_test.h"
#include "weir/streams/sink/batch_outbox.h"

namespace weir {
namespace {

using runtime::Environment;
using testing::ElementsAre;
using testing::HasSubstr;

// Property: an acknowledged INSERT is visible to the next SELECT, also after a restart, and a partly invalid text writes nothing.
TEST_F(SqlSim, a_table_has_the_rows_that_were_written) {
  EXPECT_THAT(
      ask("CREATE TABLE notes (id int NOT NULL, word text DEFAULT 'none', price numeric(10,2), at timestamptz, more jsonb)"),
      ElementsAre("CREATE TABLE"));
  EXPECT_THAT(ask("INSERT INTO notes VALUES (1, 'it''s', 2.5, '2026-03-29 01:30:00+00', '{\"a\": [1]}'), (2, DEFAULT, 3 * 2, "
                  "NULL, NULL)"),
              ElementsAre("INSERT 0 2"));
  EXPECT_THAT(ask("INSERT INTO notes (id) VALUES (3); INSERT INTO notes (price, id) SELECT sum(price), 4 FROM notes"),
              ElementsAre("INSERT 0 1", "INSERT 0 1"));
  const std::vector<std::string> rows{R"(1|it's|2.50|2026-03-29 01:30:00+00|{"a": [1]})", "2|none|6.00|NULL|NULL",
                                      "3|none|NULL|NULL|NULL", "4|none|8.50|NULL|NULL"};
  EXPECT_EQ(ask("SELECT * FROM notes ORDER BY id"), rows);
  EXPECT_THAT(ask("INSERT INTO notes (id) VALUES (5), (NULL)"), ElementsAre(HasSubstr("violates not-null constraint")));
  EXPECT_THAT(ask("INSERT INTO notes (id) SELECT NULL::int FROM notes"), ElementsAre(HasSubstr("violates not-null constraint")));
  EXPECT_THAT(ask("INSERT INTO notes (id) SELECT 1 / (id - 1) FROM notes"), ElementsAre(HasSubstr("division by zero")));
  stop();
  start();
  EXPECT_EQ(ask("SELECT * FROM notes ORDER BY id"), rows);
}

// Property: the latest record of a key is its row, for queries and views, and a tombstone deletes it.
TEST_F(SqlSim, a_key_has_one_row) {
  EXPECT_THAT(
      ask("CREATE TABLE goods (shop int, product text, price int, PRIMARY KEY (product, shop)) WITH (partitions = 3);"
          "CREATE MATERIALIZED VIEW worth AS SELECT shop, sum(price) AS worth, count(*) AS goods FROM goods GROUP BY shop"),
      ElementsAre("CREATE TABLE", "CREATE MATERIALIZED VIEW"));
  EXPECT_THAT(ask("INSERT INTO goods VALUES (1, 'shoes', 5), (1, 'hat', 7), (2, 'hat', 8), (1, 'shoes', 6)"),
              ElementsAre("INSERT 0 4"));
  EXPECT_THAT(ask("SELECT shop, product, price FROM goods ORDER BY shop, product"),
              ElementsAre("1|hat|7", "1|shoes|6", "2|hat|8"));
  EXPECT_THAT(ask("SELECT _key FROM goods WHERE shop = 2"), ElementsAre(R"({"product":"hat","shop":2})"));
  expect_soon("SELECT * FROM worth ORDER BY shop", {"1|13|2", "2|8|1"});
  EXPECT_THAT(ask("INSERT INTO goods VALUES (1, 'shoes', 1)"), ElementsAre("INSERT 0 1"));
  expect_soon("SELECT * FROM worth ORDER BY shop", {"1|8|2", "2|8|1"});
  EXPECT_THAT(ask("UPDATE goods SET price = price + 1 WHERE product = 'hat'"), ElementsAre("UPDATE 2"));
  expect_soon("SELECT * FROM worth ORDER BY shop", {"1|9|2", "2|9|1"});
  EXPECT_THAT(ask("UPDATE goods SET price = NULL WHERE shop = 2; UPDATE goods SET price = '9' WHERE shop = 2"),
              ElementsAre("UPDATE 1", "UPDATE 1"));
  EXPECT_THAT(ask("DELETE FROM goods WHERE shop = 1 AND price < 5; SELECT shop, product, price FROM goods ORDER BY shop"),
              ElementsAre("DELETE 1", "1|hat|8", "2|hat|9"));
  expect_soon("SELECT * FROM worth ORDER BY shop", {"1|8|1", "2|9|1"});
  EXPECT_THAT(ask("DELETE FROM goods; SELECT count(*) FROM goods"), ElementsAre("DELETE 2", "0"));
  expect_soon("SELECT * FROM worth", {});
}

// Property: querying a keyed table's topic returns one row per record with a value. Fails if a tombstone retracts a row that the
// query never had.
TEST_F(SqlSim, the_topic_of_a_table_has_its_records) {
  ASSERT_THAT(ask("CREATE TABLE goods (id int PRIMARY KEY, price int)"), ElementsAre("CREATE TABLE"));
  ASSERT_THAT(ask("INSERT INTO goods VALUES (1, 5); DELETE FROM goods"), ElementsAre("INSERT 0 1", "DELETE 1"));
  EXPECT_THAT(ask("SELECT id, price FROM topics.goods"), ElementsAre("1|5"));
}

// Property: a view recreated with different columns returns them immediately. Fails if the old view's rows are returned.
TEST_F(SqlSim, a_replaced_view_has_its_new_columns) {
  ASSERT_THAT(
      ask("CREATE TABLE goods (shop int, price int); CREATE MATERIALIZED VIEW worth AS SELECT shop, sum(price) AS worth FROM "
          "goods GROUP BY shop"),
      ElementsAre("CREATE TABLE", "CREATE MATERIALIZED VIEW"));
  ASSERT_THAT(ask("INSERT INTO goods VALUES (1, 5), (1, 7)"), ElementsAre("INSERT 0 2"));
  expect_soon("SELECT * FROM worth", {"1|12"});
  ASSERT_THAT(
      ask("CREATE OR REPLACE MATERIALIZED VIEW worth AS SELECT 'of' AS word, shop, count(*) AS n, max(price) AS most FROM goods "
          "GROUP BY shop"),
      ElementsAre("CREATE MATERIALIZED VIEW"));
  EXPECT_THAT(ask("SELECT most, word FROM worth"), ElementsAre("7|of"));
}

// Property: read-modify-write statements are serialized. Fails if two of them read the same version of a row.
TEST_F(SqlSim, updates_are_serialized) {
  EXPECT_THAT(ask("CREATE TABLE counters (id int PRIMARY KEY, n int)"), ElementsAre("CREATE TABLE"));
  EXPECT_THAT(ask("INSERT INTO counters VALUES (1, 0)"), ElementsAre("INSERT 0 1"));
  std::vector<std::shared_ptr<Question>> questions;
  for (int i = 0; i < 20; ++i) {
    questions.push_back(std::make_shared<Question>(Question{"UPDATE counters SET n = n + 1 WHERE id = 1", {}}));
    machine_.spawn(&EngineLife::put, life_.get(), questions.back());
  }
  world_.run_until_true([&] { return std::ranges::all_of(questions, [](const auto& one) { return one->answer.has_value(); }); },
                        120s);
  EXPECT_THAT(ask("SELECT n FROM counters"), ElementsAre("20"));
}

// Property: across crashes of the engine's machine, the latest record per key in a sink's topic equals the view's row, and
// append-only rows are written exactly once. Fails if batches in flight at a crash are duplicated or lost.
TEST_F(SqlSim, a_sink_writes_each_row_once) {
  EXPECT_THAT(ask("CREATE TABLE numbers (n int, kind int); CREATE MATERIALIZED VIEW kinds AS SELECT kind, count(*) AS n FROM "
                  "numbers GROUP BY kind;"
                  "CREATE SINK kinds_out FROM kinds WITH (partitions = 2); CREATE SINK copies AS SELECT n FROM numbers WITH "
                  "(partitions = 3)"),
              ElementsAre("CREATE TABLE", "CREATE MATERIALIZED VIEW", "CREATE SINK", "CREATE SINK"));
  int written = 0;
  for (int round = 0; round < 12; ++round) {
    for (int i = 0; i < 5; ++i, ++written)
      EXPECT_THAT(ask(fmt::format("INSERT INTO numbers VALUES ({}, {})", written, written % 3)), ElementsAre("INSERT 0 1"));
    world_.run_for(Duration(1ms) * (round * 7));
    crash();
    start();
  }
  expect_soon("SELECT count(*), count(DISTINCT n) FROM topics.copies", {fmt::format("{0}|{0}", written)});
  expect_soon("SELECT kind, max(n) FROM topics.kinds_out GROUP BY kind ORDER BY kind", {"0|20", "1|20", "2|20"});
  EXPECT_THAT(ask("CREATE TABLE back (kind int PRIMARY KEY, n int) WITH (topic = 'kinds_out')"), ElementsAre("CREATE TABLE"));
  EXPECT_THAT(ask("SELECT kind, n FROM back ORDER BY kind"), ElementsAre("0|20", "1|20", "2|20"));
  EXPECT_THAT(ask("DROP SINK kinds_out, copies"), ElementsAre("DROP SINK"));
}

Task<void> allow_messages_of(EngineLife* life, std::string topic, std::string bytes, bool* is_done) {
  client::Admin admin(life->cluster);
  const client::Patience patience{Deadline::at(life->env.executor.now() + 30s), {}};
  const Result<void> altered =
      co_await admin.alter_configs({client::ResourceType::kTopic, std::move(topic)}, {{"max.message.bytes", bytes}}, patience);
  EXPECT_TRUE(altered) << altered.error().describe();
  *is_done = true;
}

// Property: a record that the topic rejects blocks only its sink, which reports why. Once it is accepted, it and the later
// records are written exactly once.
TEST_F(SqlSim, a_rejected_record_blocks_only_its_sink) {
  const auto allow = [&](std::string bytes) {
    bool is_done = false;
    machine_.spawn(&allow_messages_of, life_.get(), "small", std::move(bytes), &is_done);
    EXPECT_TRUE(world_.run_until_true([&] { return is_done; }, 60s));
  };
  const auto sink = [&] {
    const std::vector<engine::ObjectStatus> objects = life_->engine.objects();
    return *std::ranges::find(objects, "small", &engine::ObjectStatus::name);
  };
  EXPECT_THAT(ask("CREATE TABLE words (word text); CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM words;"
                  "CREATE SINK small AS SELECT word FROM words WITH (format = 'text', partitions = 1)"),
              ElementsAre("CREATE TABLE", "CREATE MATERIALIZED VIEW", "CREATE SINK"));
  allow("2000");
  EXPECT_THAT(ask("INSERT INTO words VALUES ('first'), (repeat('x', 5000)), ('last')"), ElementsAre("INSERT 0 3"));
  ASSERT_TRUE(world_.run_until_true([&] { return sink().job.failure.has_value(); }, 60s));
  EXPECT_THAT(sink().job.failure->message(), HasSubstr("small-0 rejected a batch"));
  EXPECT_GT(sink().unsent, 0U);
  EXPECT_THAT(ask("INSERT INTO words VALUES ('later')"), ElementsAre("INSERT 0 1"));
  expect_soon("SELECT n FROM total", {"4"});
  allow("1000000");
  EXPECT_THAT(ask("INSERT INTO words VALUES ('a'), (repeat('x', 3000000)); SELECT count(*) FROM words WHERE word = 'a'"),
              ElementsAre(HasSubstr("row 2 is too large: its record has 3000")));
  EXPECT_THAT(ask("SELECT count(*) FROM words WHERE word = 'a'"), ElementsAre("0"));
  ASSERT_TRUE(world_.run_until_true([&] { return !sink().job.failure && sink().unsent == 0; }, 180s));
  EXPECT_THAT(ask("SELECT length(_value) FROM topics.small"), ElementsAre("5", "5000", "4", "5"));
}

Task<Result<void>> copy_state_directory(runtime::Disk* from, runtime::Disk* to, std::string dir) {
  WEIR_CO_CHECK(co_await to->create_directories(dir));
  WEIR_CO_TRY(const std::vector<runtime::DirEntry> entries, co_await from->list(dir));
  for (const runtime::DirEntry& entry : entries) {
    const std::string path = dir + "/" + entry.name;
    if (entry.is_directory) {
      WEIR_CO_CHECK(co_await copy_state_directory(from, to, path));
      continue;
    }
    WEIR_CO_TRY(Bytes content, co_await runtime::read_file(*from, path, 1 << 30));
    WEIR_CO_CHECK(co_await runtime::write_file_atomically(*to, path, std::move(content)));
  }
  co_return Result<void>();
}

// Property: two processes that send the same stored batches write each record once, even if neither knows of the other. Fails if
// the one that falls behind takes OUT_OF_ORDER_SEQUENCE_NUMBER for a lost producer state and renumbers the remaining batches.
TEST_F(SqlSim, two_senders_write_each_batch_once) {
  // Further records would not be in batches yet. Both copies of the directory would send those, because nothing fences them.
  constexpr uint64_t kBatches = streams::BatchOutbox::kReadyBatchesMax;
  constexpr uint64_t kDeduplicatedBatches = 5;
  uint64_t unsent = 0;
  const auto allow = [&](std::string bytes) {
    bool is_done = false;
    world_.run(machine_, allow_messages_of(life_.get(), "copies", std::move(bytes), &is_done));
  };
  const auto run_until_unsent = [&](EngineLife& life, uint64_t unsent_max) {
    const auto has_sent = [&] {
      if (!life.is_open) return false;
      const std::vector<engine::ObjectStatus> objects = life.engine.objects();
      unsent = std::ranges::find(objects, "copies", &engine::ObjectStatus::name)->unsent;
      return unsent <= unsent_max;
    };
    ASSERT_TRUE(world_.run_until_true(has_sent, 60s));
  };
  ASSERT_THAT(ask("CREATE TABLE numbers (n int); CREATE SINK copies AS SELECT n FROM numbers WITH (partitions = 1)"),
              ElementsAre("CREATE TABLE", "CREATE SINK"));
  world_.run_for(1s);
  allow("20");
  for (uint64_t i = 0; i < kBatches; ++i) {
    ASSERT_THAT(ask(fmt::format("INSERT INTO numbers VALUES ({})", i)), ElementsAre("INSERT 0 1"));
    world_.run_for(100ms);
  }
  allow("1000000");
  stop();
  runtime::SimNode& other = world_.add_node("other");
  ASSERT_TRUE(world_.run(other, copy_state_directory(&machine_.environment().disk, &other.environment().disk, options_.dir)));

  start();
  run_until_unsent(*life_, kBatches - 1);
  world_.pause(machine_, 5s);
  EngineLife stale(other.environment(), options_);
  other.spawn(&EngineLife::live, &stale);
  ASSERT_GT(unsent, 2 * kDeduplicatedBatches);
  run_until_unsent(stale, unsent - 2 * kDeduplicatedBatches);
  ASSERT_GT(unsent, 0U);
  world_.pause(other, 10s);
  world_.run_for(20s);
  EXPECT_THAT(ask("SELECT count(*), count(DISTINCT n) FROM topics.copies"), ElementsAre(fmt::format("{0}|{0}", kBatches)));
  world_.crash(other);
}

// Property: a transactional sink continues within seconds after another producer has initialized its transactional ID, at any
// point of a transaction. Fails if it loses or repeats a row, or takes the error for a permanent one.
TEST_F(SqlSim, a_fenced_sink_continues) {
  ASSERT_THAT(ask("CREATE TABLE numbers (n int); CREATE SINK copies AS SELECT n FROM numbers WITH (transactional = true)"),
              ElementsAre("CREATE TABLE", "CREATE SINK"));
  world_.run_for(5s);
  client::TransactionAdmin admin(life_->cluster);
  const client::Patience patience{Deadline::never(), {}};
  const auto listed = world_.run(machine_, admin.list(std::nullopt, patience));
  ASSERT_TRUE(listed && listed->size() == 1);
  const client::TransactionDescription transaction{.id = listed->front().id, .timeout = 1min};
  for (int i = 1; i <= 30; ++i) {
    ASSERT_THAT(ask(fmt::format("INSERT INTO numbers VALUES ({})", i)), ElementsAre("INSERT 0 1"));
    world_.run_for(i * 2ms);
    ASSERT_TRUE(world_.run(machine_, admin.fence(transaction, patience)));
    expect_soon("SELECT count(*), count(DISTINCT n) FROM topics.copies", {fmt::format("{0}|{0}", i)});
  }
}

}  // namespace
}  // namespace weir
