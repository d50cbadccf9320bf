#include "weir/engine/catalog/required_privileges.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/engine/catalog/visible_objects.h"

namespace weir::engine {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr std::string_view kObjects = R"(
  CREATE SOURCE orders (id bigint, price int) WITH (topic = 'orders');
  CREATE SOURCE paid (id bigint) WITH (topic = 'shop.payments');
  CREATE TABLE notes (id bigint PRIMARY KEY, note text);
  CREATE TABLE marks (id bigint PRIMARY KEY) WITH (topic = 'shop.marks');
  CREATE VIEW dear AS SELECT * FROM orders WHERE price > 100;
  CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM paid;
  CREATE VIEW both_of_them AS SELECT d.id, t.n FROM dear d, total t;
  CREATE ALERT empty AS SELECT n FROM total WHERE n = 0;
)";

sql::Catalog catalog_of(std::string_view text) {
  sql::Catalog catalog;
  const auto made = sql::prepare(text, catalog);
  EXPECT_TRUE(made) << made.error().message();
  return catalog;
}

std::string text_of(const RequiredPrivilege& privilege) {
  constexpr std::string_view kNames[] = {"describe", "read", "write", "create", "delete", "alter"};
  return fmt::format("{} {}{}{}", kNames[static_cast<size_t>(privilege.permission)], privilege.name,
                     privilege.via_object.empty() ? "" : " by ", privilege.via_object);
}

std::vector<std::string> privileges_for(std::string_view text) {
  const sql::Catalog before = catalog_of(kObjects);
  sql::Catalog after = before;
  const auto prepared = sql::prepare(text, after);
  EXPECT_TRUE(prepared) << prepared.error().message();
  std::vector<std::string> texts;
  if (prepared) std::ranges::transform(required_privileges(*prepared, before), std::back_inserter(texts), text_of);
  return texts;
}

// Property: each kind of statement requires the permission for its target, and READ on all inputs, including those behind sources
// and plain views. Fails if a new or changed statement can be used without authorization.
TEST(RequiredPrivileges, each_statement_requires_its_privileges) {
  const std::vector<std::pair<const char*, std::vector<std::string>>> expected = {
      {"SELECT 1", {}},
      {"SELECT * FROM pg_class", {}},
      {"SELECT * FROM orders", {"read orders"}},
      {"ALTER ALERT empty SILENCE FOR '1 hour' WHERE n = 0", {"alter empty"}},
      {"ALTER ALERT IF EXISTS other UNSILENCE", {"alter other"}},
      {"TEST ALERT empty", {"alter empty"}},
      {"TEST ALERT draft AS SELECT id FROM orders NOTIFY email(to => 'a@b.example')", {"create draft", "read orders"}},
      {"SELECT * FROM paid", {"read paid", "read shop.payments by paid"}},
      {"SELECT * FROM total", {"read total"}},
      {"SELECT * FROM dear", {"read dear", "read orders by dear"}},
      {"SELECT * FROM both_of_them",
       {"read both_of_them", "read dear by both_of_them", "read orders by both_of_them", "read total by both_of_them"}},
      {"SELECT (SELECT n FROM total) WHERE EXISTS (SELECT 1 FROM notes)", {"read total", "read notes"}},
      {"WITH a AS (SELECT * FROM total) SELECT * FROM a UNION SELECT id FROM notes", {"read total", "read notes"}},
      {"EXPLAIN SELECT * FROM total", {"read total"}},
      {"EXPLAIN CREATE VIEW v AS SELECT * FROM total", {"read total"}},
      {"INSERT INTO notes VALUES (1, 'a')", {"write notes"}},
      {"INSERT INTO marks VALUES (1)", {"write marks", "write shop.marks by marks"}},
      {"INSERT INTO notes SELECT n, 'a' FROM total", {"write notes", "read total"}},
      {"UPDATE notes SET note = 'b' WHERE id = 1", {"write notes", "read notes"}},
      {"DELETE FROM notes", {"write notes", "read notes"}},
      {"CREATE SOURCE s (id int) WITH (topic = 'secret')", {"create s", "read secret"}},
      {"CREATE TABLE t (id int)", {"create t"}},
      {"CREATE VIEW v AS SELECT * FROM total", {"create v", "read total"}},
      {"CREATE MATERIALIZED VIEW v AS SELECT * FROM dear", {"create v", "read dear", "read orders by dear"}},
      {"CREATE ALERT a AS SELECT n FROM total WHERE n > 5", {"create a", "read total"}},
      {"CREATE SINK k FROM total WITH (topic = 'out')", {"create k", "write out", "read total"}},
      {"CREATE SINK k FROM total WITH (connector = 'postgres')", {"create k", "read total"}},
      {"CREATE SINK k FROM total WITH (connector = 'lake', on_error = 'dead_letter')",
       {"create k", "write k.dead", "read total"}},
      {"ALTER ALERT empty RESEND", {"alter empty"}},
      {"CREATE OR REPLACE VIEW dear AS SELECT * FROM orders", {"create dear", "delete dear", "read orders"}},
      {"CREATE VIEW IF NOT EXISTS dear AS SELECT * FROM orders", {"create dear"}},
      {"SUBSCRIBE total", {"read total"}},
      {"SHOW STATISTICS total", {"read total"}},
      {"EXPLAIN ANALYZE ALERT empty", {"read empty"}},
      {"EXPLAIN ANALYZE SELECT * FROM dear", {"read dear", "read orders by dear"}},
      {"SELECT * FROM total AS OF '2026-01-01'", {"read total", "read paid", "read shop.payments by paid"}},
      {"CREATE INDEX i ON total (n)", {"create i", "alter total", "read total"}},
      {"CREATE INDEX i ON total (n); DROP INDEX i", {"create i", "alter total", "read total", "delete i"}},
      {"DROP ALERT empty", {"delete empty"}},
      {"DROP SOURCE paid CASCADE", {"delete empty", "delete both_of_them", "delete total", "delete paid"}},
      {"DROP VIEW IF EXISTS nothing", {"delete nothing"}},
      {"ALTER ALERT empty OWNER TO CURRENT_USER", {"alter empty", "read total by empty"}},
      {"ALTER SOURCE paid OWNER TO bob", {"alter paid", "read shop.payments by paid"}},
      {"ALTER VIEW IF EXISTS nothing OWNER TO bob", {"alter nothing"}},
      {"SHOW VIEWS", {}},
      {"SHOW CREATE dear", {}},
      {"DESCRIBE dear", {}},
      {"CREATE VIEW a AS SELECT * FROM orders; CREATE VIEW b AS SELECT * FROM a",
       {"create a", "read orders", "create b", "read a", "read orders by a"}},
  };
  for (const auto& [statement, required] : expected) {
    EXPECT_THAT(privileges_for(statement), testing::UnorderedElementsAreArray(required)) << statement;
  }
}

// Property: the filtered catalog contains no name of a hidden object, not even inside a definition. Fails if SHOW, a system
// table, a hint or an error can reveal such a name.
TEST(RequiredPrivileges, hidden_objects_leave_no_trace) {
  const sql::Catalog all = catalog_of(kObjects);
  const VisibleObjects visible{.describable = {"total", "both_of_them", "notes"}, .topics = {"notes"}};
  sql::Catalog filtered = visible.filter(all);
  EXPECT_EQ(filtered.all().size(), 3U);
  for (const auto& [name, object] : filtered.all()) {
    for (const char* const hidden : {"dear", "orders", "paid", "shop.payments"}) {
      EXPECT_EQ(object->text.find(hidden), std::string::npos) << object->text;
      EXPECT_THAT(object->reads, testing::Not(testing::Contains(hidden)));
    }
  }
  EXPECT_EQ(filtered.find("notes")->text, all.find("notes")->text);
  const auto asked = sql::prepare("SELECT * FROM paids", filtered);
  ASSERT_FALSE(asked);
  EXPECT_EQ(asked.error().message().find("\"paid\""), std::string::npos) << asked.error().message();
  EXPECT_FALSE((VisibleObjects{.describable = {"total", "paid"}}.can_see_dependencies(*all.find("total"), all)));
  EXPECT_TRUE((VisibleObjects{.describable = {"total", "paid"}, .topics = {"shop.payments"}}.can_see_dependencies(
      *all.find("total"), all)));
}

// Property: the definition of an alert, which may contain API keys, is visible only to its owner and to users who may alter it.
// Fails if everyone who sees its firings can read the keys.
TEST(RequiredPrivileges, alert_definitions_are_hidden) {
  const sql::Catalog all = catalog_of(std::string(kObjects) + R"(
    CREATE ALERT calls AS SELECT n FROM total WHERE n > 5 NOTIFY webhook(url => 'https://crm.example', header_x_api_key => 'key');)");
  const Names known{"calls", "total", "paid"};
  EXPECT_EQ((VisibleObjects{.describable = known}.filter(all).find("calls")->text.find("key")), std::string::npos);
  EXPECT_NE((VisibleObjects{.describable = known, .own = {"calls"}}.filter(all).find("calls")->text.find("'key'")),
            std::string::npos);
  EXPECT_NE((VisibleObjects{.describable = known, .alterable = {"calls"}}.filter(all).find("calls")->text.find("'key'")),
            std::string::npos);
}

// Property: a job requires READ on all inputs of its object, and a sink requires WRITE on its topic. Fails if a job runs without
// one of them.
TEST(RequiredPrivileges, a_job_requires_its_inputs_and_its_sink_topic) {
  const sql::Catalog catalog = catalog_of(std::string(kObjects) + "CREATE SINK k FROM total WITH (topic = 'out');");
  std::vector<std::string> texts;
  std::ranges::transform(job_privileges(*catalog.find("k"), catalog), std::back_inserter(texts), text_of);
  EXPECT_THAT(texts, ElementsAre("read total", "write out"));
  EXPECT_THAT(job_privileges(*catalog.find("notes"), catalog), IsEmpty());
}

// Property: writing dead letters and registering a schema need WRITE on the topics concerned. Fails if a user can copy records
// to a topic, or change the subject of a topic, without that permission.
TEST(RequiredPrivileges, dead_letters_and_subjects_require_write) {
  constexpr std::string_view kSource = "CREATE SOURCE s (a int) WITH (topic = 'in', on_error = 'dead_letter');";
  EXPECT_THAT(privileges_for(kSource), ElementsAre("create s", "read in", "write s.dead"));
  EXPECT_THAT(privileges_for("CREATE TABLE t (a int) WITH (topic = 'in', on_error = 'dead_letter', dead_letter_topic = 'out')"),
              ElementsAre("create t", "read in", "write out"));
  EXPECT_THAT(privileges_for("CREATE SINK k FROM total WITH (format = 'avro', subject = 'orders-value')"),
              ElementsAre("create k", "write k", "write orders", "read total"));
  const sql::Catalog catalog = catalog_of(kSource);
  std::vector<std::string> texts;
  std::ranges::transform(job_privileges(*catalog.find("s"), catalog), std::back_inserter(texts), text_of);
  EXPECT_THAT(texts, ElementsAre("read in", "write s.dead"));
}

// Property: AS OF replays a view only for a user who may see everything below it. Fails if EXPLAIN could show the expressions of
// a hidden plain view.
TEST(VisibleObjects, as_of_does_not_reveal_a_hidden_view) {
  const sql::Catalog all = catalog_of(
      fmt::format("{} CREATE VIEW dearer AS SELECT * FROM dear; CREATE MATERIALIZED VIEW m AS SELECT id FROM dearer", kObjects));
  const auto replay_error_for = [&](const Names& describable) {
    sql::Catalog catalog = VisibleObjects{.describable = describable, .topics = {"orders"}}.filter(all);
    const auto prepared = sql::prepare("EXPLAIN SELECT * FROM m AS OF '2026-01-01'", catalog);
    return prepared ? std::string() : std::string(prepared.error().message());
  };
  EXPECT_EQ(replay_error_for({"m", "dearer", "dear", "orders"}), "");
  EXPECT_THAT(replay_error_for({"m", "dearer", "orders"}), testing::HasSubstr("permission denied"));
  EXPECT_THAT(replay_error_for({"m", "orders"}), testing::HasSubstr("permission denied"));
}

}  // namespace
}  // namespace weir::engine
