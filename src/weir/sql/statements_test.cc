// Tests of views, names, CREATE OR REPLACE and DROP.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include <fmt/format.h>

#include "weir/sql/prepare.h"

namespace weir::sql {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

Catalog small_shop() {
  Catalog catalog;
  const auto prepared = prepare(R"(
    CREATE SOURCE events (event text, user_id bigint, product text, price numeric(10,2), quantity int, at timestamptz,
      WATERMARK FOR at AS at) WITH (topic = 'shop.events');
    CREATE MATERIALIZED VIEW carts AS SELECT user_id, sum(quantity) AS items FROM events GROUP BY user_id;
    CREATE VIEW big AS SELECT * FROM carts WHERE items > 10;
    CREATE ALERT full_cart AS SELECT * FROM big WHERE items > 100;)",
                                catalog);
  EXPECT_TRUE(prepared) << prepared.error().message();
  return catalog;
}

// The plan of a query, or the error.
std::string plan(std::string_view query) {
  Catalog catalog = small_shop();
  const auto prepared = prepare(fmt::format("CREATE VIEW plan AS {}", query), catalog);
  return prepared ? streams::text_of(*std::get<CreateView>(prepared->front().what).object->plan) : prepared.error().message();
}

std::vector<size_t> key(std::string_view query) {
  Catalog catalog = small_shop();
  const auto prepared = prepare(fmt::format("CREATE MATERIALIZED VIEW keyed AS {}", query), catalog);
  EXPECT_TRUE(prepared) << prepared.error().message();
  return std::get<CreateMaterializedView>(prepared->front().what).view.key;
}

std::string error(std::string_view text, Catalog& catalog) {
  const auto prepared = prepare(text, catalog);
  return prepared ? "" : prepared.error().message();
}

// Property: equivalent spellings of a query give the same plan text, which decides whether stored state is kept.
TEST(SqlStatements, equivalent_queries_have_the_same_plan) {
  const std::string one =
      plan("SELECT lower(product) AS p, count(*) AS n FROM events WHERE quantity > 1 AND event = 'view' GROUP BY lower(product)");
  EXPECT_THAT(one, HasSubstr("group by lower(product) AS p: count(*) AS n"));
  for (const std::string_view same : {
           "select Lower(PRODUCT) as P, COUNT(*) N from Events where QUANTITY>1 and event='view' group by lower(product)",
           "SELECT /* names */ lower(product) p, count(*) AS n -- how many\r\n FROM events\r\n WHERE (quantity > 1) AND ((event "
           "= 'view')) GROUP BY 1",
           "SELECT lower(e.product) AS p, count(*) AS n FROM events AS e WHERE e.quantity > 1 AND e.event = 'view' GROUP BY p",
           "(SELECT \"lower\"(\"product\") AS p, count(*) AS n FROM events WHERE quantity > 0 + 1 AND event = E'\\x76iew' AND "
           "true GROUP BY p)",
           "SELECT * FROM (SELECT lower(product) AS p, count(*) AS n FROM events WHERE quantity > 1 AND event = 'view' GROUP BY "
           "p) AS inner_one",
           "WITH seen AS (SELECT * FROM events WHERE quantity > 1 AND event = 'view') SELECT lower(product) AS p, count(*) AS n "
           "FROM seen GROUP BY p",
       }) {
    EXPECT_EQ(plan(same), one) << same;
  }
}

// Property: a condition is pushed down as far as its semantics allow, and no further.
TEST(SqlStatements, conditions_are_pushed_down) {
  EXPECT_EQ(plan("SELECT user_id, count(*) AS n FROM events GROUP BY user_id HAVING user_id > 5 AND count(*) > 1"),
            "select user_id, n where (n > 1)\n"
            "  group by user_id: count(*) AS n; state grows with the number of user_id, for ever\n"
            "    select user_id where (user_id > 5)\n"
            "      source events\n");
  // 1.0 and 1.00 are one group, so the result must not depend on which of them a row had.
  EXPECT_THAT(plan("SELECT price, count(*) AS n FROM events GROUP BY price HAVING price::text = '1.0'"),
              HasSubstr("select price, n where"));
  // The division is evaluated only for rows that pass the first condition.
  EXPECT_THAT(plan("SELECT * FROM (SELECT * FROM events WHERE quantity <> 0) AS e WHERE price / quantity > 1"),
              HasSubstr("where ((quantity <> 0) AND ((price / quantity::numeric) > 1"));
  // Computed once, used twice.
  EXPECT_THAT(plan("SELECT p FROM (SELECT md5(product) AS p FROM events) AS e WHERE p > 'a' AND p < 'b'"),
              HasSubstr("select p where ((p > 'a') AND (p < 'b'))\n  select md5(product) AS p"));
}

// Property: relations are joined on equalities, in whatever order they are listed. Fails if a cross product is built although a
// third relation connects the two.
TEST(SqlStatements, join_order_avoids_cross_products) {
  const std::string wanted =
      plan("SELECT a.items FROM carts a JOIN events e ON e.user_id = a.user_id JOIN big b ON b.items = e.quantity");
  const std::string listed =
      plan("SELECT a.items FROM carts a, big b, events e WHERE e.user_id = a.user_id AND b.items = e.quantity");
  EXPECT_THAT(listed, ::testing::Not(HasSubstr("join;")));
  EXPECT_EQ(std::ranges::count(listed, '\n'), std::ranges::count(wanted, '\n'));
}

// Property: a view's key consists of all GROUP BY columns, or the view has no key.
TEST(SqlStatements, keys_of_views) {
  EXPECT_THAT(key("SELECT count(*) AS n, product, user_id FROM events GROUP BY user_id, product"), ElementsAre(2, 1));
  EXPECT_THAT(key("SELECT count(*) AS n, product FROM events GROUP BY user_id, product"), IsEmpty());
  EXPECT_THAT(key("SELECT count(*) AS n FROM events"), IsEmpty());
  EXPECT_THAT(key("SELECT DISTINCT user_id, product FROM events"), ElementsAre(0, 1));
  EXPECT_THAT(key("SELECT items, user_id AS shopper FROM carts WHERE items > 5"), ElementsAre(1));
  EXPECT_THAT(key("SELECT items FROM carts"), IsEmpty());
  EXPECT_THAT(key("SELECT user_id, product FROM events"), IsEmpty());
}

// Property: windows require event time, or a column derived from it row by row. Fails if a row could leave a closed window.
TEST(SqlStatements, windows_need_event_time) {
  Catalog catalog = small_shop();
  EXPECT_EQ(
      error("CREATE VIEW local AS SELECT at AT TIME ZONE INTERVAL '2 hours' AS here, quantity FROM events;"
            "CREATE VIEW hours AS SELECT window_start AS hour, sum(quantity) AS n FROM TUMBLE(local, here, '1 hour') GROUP BY 1;"
            "CREATE MATERIALIZED VIEW days AS SELECT window_end, sum(n) AS n FROM TUMBLE(hours, hour, '1 day') GROUP BY 1",
            catalog),
      "");
  EXPECT_THAT(error("CREATE VIEW a AS SELECT window_start FROM TUMBLE(events, _timestamp, '1 hour')", catalog),
              HasSubstr("is not an event time column"));
}

// Property: a byte order mark, CRLF line endings and empty statements are accepted, and line numbers stay correct.
TEST(SqlStatements, byte_order_mark_and_crlf) {
  Catalog catalog = small_shop();
  const auto prepared =
      prepare("\xef\xbb\xbf-- made on Windows\r\nCREATE VIEW a AS SELECT product FROM events;\r\n\r\n;SHOW VIEWS;\r\n", catalog);
  ASSERT_TRUE(prepared) << prepared.error().message();
  ASSERT_EQ(prepared->size(), 2U);
  EXPECT_EQ(catalog.find("a")->text, "CREATE VIEW a AS SELECT product FROM events");
  EXPECT_EQ(std::get<TextResult>((*prepared)[1].what).text, "a\nbig\ncarts\n");
  EXPECT_EQ(error("\r\n\r\nSHOW VEWS", catalog),
            "syntax error at or near \"VEWS\"\nline 3: SHOW VEWS\n             ^ expected SOURCES, TABLES, VIEWS, MATERIALIZED "
            "VIEWS, INDEXES, SINKS, ALERTS, DASHBOARDS, ENDPOINTS, FUNCTIONS, CONNECTORS, JOBS, WATERMARKS, WAITING FIRINGS, "
            "STATISTICS or "
            "CREATE and "
            "a name; did you mean \"views\"?");
}

// Property: if one statement of a text is invalid, none is applied.
TEST(SqlStatements, all_or_nothing) {
  Catalog catalog = small_shop();
  EXPECT_NE(
      error("CREATE VIEW a AS SELECT product FROM events; DROP VIEW big CASCADE; CREATE VIEW b AS SELECT x FROM a", catalog), "");
  EXPECT_EQ(catalog.find("a"), nullptr);
  EXPECT_NE(catalog.find("big"), nullptr);
}

// Property: dependents are dropped first, and an object with dependents is dropped only with CASCADE.
TEST(SqlStatements, drops_dependents_first) {
  Catalog catalog = small_shop();
  EXPECT_THAT(error("DROP MATERIALIZED VIEW carts", catalog), HasSubstr("because view big depends on it"));
  const auto prepared = prepare("DROP SOURCE IF EXISTS events, nothing CASCADE; DROP VIEW IF EXISTS big", catalog);
  ASSERT_TRUE(prepared) << prepared.error().message();
  EXPECT_THAT(std::get<DropObjects>((*prepared)[0].what).names, ElementsAre("full_cart", "big", "carts", "events"));
  EXPECT_FALSE((*prepared)[0].is_skipped);
  EXPECT_TRUE((*prepared)[1].is_skipped);
  EXPECT_TRUE(catalog.all().empty());
}

// Property: the dependents of a replaced view use the new definition, or the replacement is rejected.
TEST(SqlStatements, dependents_follow_a_replaced_view) {
  Catalog catalog = small_shop();
  EXPECT_THAT(
      error("CREATE OR REPLACE MATERIALIZED VIEW carts AS SELECT user_id, count(*) AS n FROM events GROUP BY user_id", catalog),
      HasSubstr(
          "\"big\" depends on \"carts\" and would become invalid: column \"items\" does not exist\nline 1: CREATE VIEW big"));
  EXPECT_THAT(error("CREATE OR REPLACE MATERIALIZED VIEW carts AS SELECT * FROM big", catalog),
              HasSubstr("would depend on itself through big"));
  EXPECT_EQ(error("CREATE OR REPLACE VIEW big AS SELECT user_id, product, quantity AS items FROM events", catalog), "");
  EXPECT_EQ(streams::text_of(*catalog.find("big")->plan), "select user_id, product, quantity AS items\n  source events\n");
  EXPECT_THAT(catalog.dependency_order(), ElementsAre("events", "big", "carts", "full_cart"));
  EXPECT_THAT(error("CREATE OR REPLACE VIEW carts AS SELECT 1 AS a FROM events", catalog),
              HasSubstr("relation \"carts\" already exists"));
}

// Property: IF NOT EXISTS leaves an existing object unchanged.
TEST(SqlStatements, if_not_exists_keeps_the_object) {
  Catalog catalog = small_shop();
  const auto prepared = prepare("CREATE VIEW IF NOT EXISTS big AS SELECT product FROM events", catalog);
  ASSERT_TRUE(prepared) << prepared.error().message();
  EXPECT_TRUE(prepared->front().is_skipped);
  EXPECT_THAT(catalog.find("big")->text, HasSubstr("items > 10"));
}

// Property: very long texts are planned or rejected quickly. Fails on unbounded recursion or quadratic work.
TEST(SqlStatements, long_texts) {
  const auto many = [](std::string_view one, size_t times) {
    std::string text;
    for (size_t i = 0; i < times; ++i) text += one;
    return text;
  };
  EXPECT_THAT(plan("SELECT " + many("(", 20'000)), HasSubstr("nested more than 200 levels deep"));
  EXPECT_THAT(plan("SELECT " + many("- ", 20'000)), HasSubstr("nested more than 200 levels deep"));
  EXPECT_THAT(plan("SELECT " + many("NOT ", 20'000)), HasSubstr("nested more than 200 levels deep"));
  EXPECT_THAT(plan("SELECT * FROM " + many("(SELECT * FROM ", 5'000)), HasSubstr("nested more than 200 levels deep"));
  EXPECT_THAT(plan("SELECT 1" + many("::int", 10'000) + " AS a FROM events"), HasSubstr("nested more than 200 levels deep"));
  EXPECT_THAT(plan("SELECT quantity" + many(" + quantity", 10'000) + " AS a FROM events"), HasSubstr("nested more than"));
  EXPECT_THAT(plan("SELECT quantity" + many(" + quantity", 500) + " AS a FROM events"), HasSubstr("AS a\n  source events"));
  EXPECT_THAT(plan("SELECT quantity FROM events WHERE quantity = 1" + many(" OR quantity = 1", 5'000)),
              HasSubstr("source events"));
  EXPECT_THAT(plan("SELECT quantity FROM events WHERE quantity IN (1" + many(", 2", 5'000) + ")"), HasSubstr("source events"));
  EXPECT_THAT(plan("SELECT 1" + many(", 1", 2'000) + " FROM events"), HasSubstr("at most 1600 entries"));
  EXPECT_THAT(plan("SELECT $$" + many("x", size_t{5} << 20)), HasSubstr("longer than 4 MiB"));
}

}  // namespace
}  // namespace weir::sql
