// Tests of prepared statements as the engine receives them.
#include "weir/sql/prepare.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>
#include <string>

#include <fmt/format.h>

#include "weir/base/paths_test.h"

namespace weir::sql {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::string shop_file() {
  std::ifstream file(source_path("demo/shop.sql"));
  std::stringstream text;
  text << file.rdbuf();
  return text.str();
}

// Property: every statement of the demo gets an optimal plan: conditions at the source, only the needed columns, each aggregate
// once. Fails if a rule of steps.h or simplify.cc is lost, or if the stored plan text changes.
TEST(SqlPrepare, plans_of_the_shop) {
  Catalog catalog;
  const auto prepared = prepare(shop_file(), catalog);
  ASSERT_TRUE(prepared) << prepared.error().message();
  std::map<std::string, std::string> plans;
  for (const Prepared& one : *prepared) {
    if (const auto* view = std::get_if<CreateMaterializedView>(&one.what))
      plans[view->view.name] = streams::text_of(*view->object->logical_plan);
    if (const auto* alert = std::get_if<CreateAlert>(&one.what))
      plans[alert->object->name] = streams::text_of(*alert->object->logical_plan);
  }
  ASSERT_EQ(plans.size(), 8U);
  EXPECT_EQ(plans["views_per_user"],
            "group by user_id: count(*) AS views, count(DISTINCT product_id) AS products, max(at) AS last_look; "
            "state grows with the number of user_id, for ever\n"
            "  select user_id, product_id, at where (event = 'view')\n"
            "    source events\n");
  EXPECT_EQ(plans["all_carts"],
            "total: sum(items) AS items, sum(worth) AS worth, count(*) FILTER (WHERE (items > 0)) AS shoppers\n"
            "  view carts\n");
  EXPECT_EQ(plans["flow"],
            "group by window_start: count(*) FILTER (WHERE (event = 'view')) AS views, "
            "count(*) FILTER (WHERE (event = 'cart')) AS carts, "
            "count(*) FILTER (WHERE (event = 'purchase')) AS purchases; state goes a day after the window\n"
            "  windows of 00:00:10 by at\n"
            "    source events\n");
  EXPECT_EQ(plans["hesitant_shopper"],
            "select user_id, product_id, product, looks, coalesce(other, 'rest of our range') AS recommended\n"
            "  left join on product_id = product_id; keeps the rows of both sides\n"
            "    select user_id, product_id, product, looks where ((looks >= 5) AND (count = 0))\n"
            "      group by user_id, product_id, product: count(*) FILTER (WHERE (event = 'view')) AS looks, "
            "count(*) FILTER (WHERE (event = 'purchase')) AS count; "
            "state grows with the number of user_id, product_id, product, for ever\n"
            "        source events\n"
            "    select product_id, other where (place = 1)\n"
            "      view also_viewed\n");
}

// Property: the clauses outside the queries are preserved.
TEST(SqlPrepare, clauses_of_the_shop) {
  Catalog catalog;
  const auto prepared = prepare(shop_file(), catalog);
  ASSERT_TRUE(prepared) << prepared.error().message();
  const auto& source = std::get<CreateSource>(prepared->front().what).source;
  EXPECT_EQ(source.topic, "shop.events");
  EXPECT_EQ(source.delay_us, 5'000'000);
  EXPECT_EQ(source.time_column, source.schema->find("at"));
  EXPECT_EQ(source.declared + streams::kHiddenColumns, source.schema->fields.size());
  EXPECT_THAT(std::get<CreateMaterializedView>((*prepared)[1].what).view.key, ElementsAre(0));
  EXPECT_THAT(std::get<CreateMaterializedView>((*prepared)[3].what).view.key, IsEmpty());
  const auto& alert = std::get<CreateAlert>((*prepared)[prepared->size() - 2].what);  // the dashboard is last
  EXPECT_THAT(alert.key, ElementsAre(0));
  EXPECT_EQ(alert.delay_us, 20'000'000);
  EXPECT_EQ(alert.cooldown_us, 7 * 86'400'000'000);
  ASSERT_EQ(alert.notifications.size(), 1U);
  EXPECT_EQ(alert.notifications[0].arguments[0],
            std::make_pair(std::string("to"), std::string("shopper-{{user_id}}@shop.example")));
  EXPECT_THAT(catalog.dependents("events"), ::testing::SizeIs(9));
  EXPECT_TRUE(catalog.find("hesitant_shopper")->text.starts_with("CREATE ALERT hesitant_shopper WITH ("));
}

Catalog shop() {
  Catalog catalog;
  EXPECT_TRUE(prepare("CREATE SOURCE events (user_id bigint, event text, price numeric) WITH (topic = 'shop', format = 'json')",
                      catalog));
  return catalog;
}

// Property: without KEY and GROUP BY, all columns form the key of an alert. Fails if only the first matching record ever fires.
TEST(SqlAlerts, default_key_identifies_rows) {
  Catalog catalog = shop();
  const auto key_of = [&](std::string_view query) {
    const auto prepared = prepare(fmt::format("CREATE ALERT a AS {}", query), catalog);
    EXPECT_TRUE(prepared) << prepared.error().message();
    catalog = shop();
    return std::get<CreateAlert>(prepared->front().what).key;
  };
  EXPECT_THAT(key_of("SELECT user_id, price FROM events WHERE price > 100"), ElementsAre(0, 1));
  EXPECT_THAT(key_of("SELECT price, event FROM events WHERE price > 100 KEY (event)"), ElementsAre(1));
  EXPECT_THAT(key_of("SELECT event, count(*) AS n FROM events GROUP BY event"), ElementsAre(0));
  EXPECT_THAT(key_of("SELECT count(*) AS n FROM events HAVING count(*) > 100"), IsEmpty());
}

// Property: an ad hoc query can be ordered by an output column, by its position, or by an expression that is not selected.
TEST(SqlQueries, order_and_limits) {
  Catalog catalog = shop();
  const auto prepare_query = [&](std::string_view text) {
    const auto prepared = prepare(text, catalog);
    EXPECT_TRUE(prepared) << prepared.error().message();
    return std::get<SelectRows>(prepared->front().what);
  };
  const SelectRows rows =
      prepare_query("SELECT user_id, event AS e, event AS e FROM events ORDER BY e DESC, 1, price * 2 LIMIT 3 OFFSET 1 + 1");
  EXPECT_EQ(rows.names, (std::vector<std::string>{"user_id", "e", "e"}));
  ASSERT_EQ(rows.order.size(), 3u);
  EXPECT_EQ(rows.order[0], (SelectRows::Order{1, {.is_descending = true, .has_nulls_first = true}}));
  EXPECT_EQ(rows.order[1], (SelectRows::Order{0, {}}));
  EXPECT_EQ(rows.order[2], (SelectRows::Order{3, {}}));
  EXPECT_EQ(rows.limit, 3u);
  EXPECT_EQ(rows.offset, 2u);
  EXPECT_FALSE(prepare_query("SELECT 1 LIMIT ALL").limit.has_value());
  EXPECT_EQ(prepare_query("SELECT event, count(*) FROM events GROUP BY event ORDER BY count(*)").order.front().column, 2u);
}

// Property: without ORDER BY, records are returned in partition and offset order. Fails if rows are sorted by their values, or if
// an aggregate gets an order.
TEST(SqlQueries, records_are_in_offset_order) {
  Catalog catalog;
  ASSERT_TRUE(prepare("CREATE SOURCE events (a int, b int) WITH (topic = 'e', format = 'json')", catalog));
  const auto order_of = [&](std::string_view sql) {
    const auto prepared = prepare(sql, catalog);
    EXPECT_TRUE(prepared) << prepared.error().message();
    const SelectRows& rows = std::get<SelectRows>(prepared->front().what);
    EXPECT_EQ(rows.names.size(), 1U);
    std::string names;
    for (const auto& order : rows.order) names += rows.plan->schema->fields[order.column].name + " ";
    return names;
  };
  EXPECT_EQ(order_of("SELECT a FROM events"), "?order _partition? ?order _offset? ");
  EXPECT_EQ(order_of("SELECT a FROM events ORDER BY a"), "a ");
  EXPECT_EQ(order_of("SELECT DISTINCT a FROM events"), "");
  EXPECT_EQ(order_of("SELECT count(*) FROM events"), "");
}

// Property: the topics of a text are found without a catalog. Fails if a topic in a subquery is missed.
TEST(SqlQueries, outline_finds_topics_without_a_catalog) {
  const Outline inner = outline_of("WITH a AS (SELECT * FROM topics.shop.events) SELECT * FROM a, topics.\"My-topic\"");
  EXPECT_THAT(inner.topics, ElementsAre("topics.shop.events", "topics.My-topic"));
  EXPECT_TRUE(outline_of("SELECT 1 FROM (SELECT * FROM topics.\"My-topic\") AS x").has_query);
  EXPECT_TRUE(outline_of("SHOW CREATE SOURCE topics.a").has_query);
  EXPECT_TRUE(outline_of("EXPLAIN SELECT x FROM topics.a").has_query);
  EXPECT_FALSE(outline_of("CREATE VIEW v AS SELECT * FROM topics.a").has_query);
  EXPECT_FALSE(outline_of("SHOW SOURCES").has_query);
}

// Property: a parameter's type is inferred from its use, as in PostgreSQL, because drivers send it in that type's binary format.
TEST(SqlQueries, parameter_types_are_inferred) {
  Catalog catalog = shop();
  std::vector<columnar::Type> types(5);
  const auto prepared = prepare("SELECT $1, $2::date FROM events WHERE user_id = $3 AND event LIKE $4 LIMIT $5", catalog, &types);
  ASSERT_TRUE(prepared) << prepared.error().message();
  using enum columnar::TypeKind;
  std::vector<columnar::TypeKind> kinds;
  for (const columnar::Type& type : types) kinds.push_back(type.kind);
  EXPECT_EQ(kinds, (std::vector<columnar::TypeKind>{kText, kDate, kBigint, kText, kBigint}));
}

}  // namespace
}  // namespace weir::sql
