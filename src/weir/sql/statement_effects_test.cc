#include "weir/sql/statement_effects.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/base/sql_state.h"

namespace weir::sql {
namespace {

// Property: a read-only text passes, whatever its strings, comments and names contain.
TEST(StatementEffects, reading_passes) {
  for (const char* text : {"", "SELECT 1", "(SELECT 1); VALUES (2);", "WITH a AS (SELECT 1) SELECT * FROM a", "SHOW VIEWS",
                           "DESCRIBE t", "EXPLAIN SELECT * FROM t", "EXPLAIN CREATE VIEW v AS SELECT * FROM t",
                           "SELECT 'pg_terminate_backend(1); DROP VIEW v' -- DROP VIEW v", "SELECT pg_cancel_backend FROM t"}) {
    EXPECT_TRUE(require_read_only(text)) << text;
  }
}

// Property: every change is found, wherever it is in the text.
TEST(StatementEffects, changes_are_rejected) {
  for (const char* text :
       {"DROP VIEW v", "/* SELECT */ drop view v", "SELECT 1; DELETE FROM t", "INSERT INTO t SELECT 1", "UPDATE t SET a = 1",
        "EXPLAIN SELECT 1; DROP VIEW v", "CREATE OR REPLACE VIEW v AS SELECT * FROM t", "ALTER VIEW v OWNER TO bob",
        "REASSIGN OWNED BY ann TO bob", "SELECT pg_terminate_backend(pid) FROM pg_stat_activity",
        "SELECT 1 WHERE EXISTS (SELECT pg_catalog.\"pg_cancel_backend\" /* */ (7))", "EXPLAIN SELECT PG_TERMINATE_BACKEND(7)"}) {
    const Result<void> checked = require_read_only(text);
    ASSERT_FALSE(checked) << text;
    EXPECT_EQ(sql_state_of(checked.error()), SqlState::kReadOnlySqlTransaction) << text;
  }
  // As a syntax error or as a change.
  for (const char* text : {"EXPLAIN ANALYZE DELETE FROM t", "EXPLAIN ANALYZE SELECT pg_terminate_backend(7)", "SELECT 1; DROP",
                           "WITH gone AS (DELETE FROM t) SELECT 1"}) {
    EXPECT_FALSE(require_read_only(text)) << text;
  }
}

// Property: only the objects that the text alone defines are listed.
TEST(StatementEffects, defined_names) {
  EXPECT_THAT(defined_names("CREATE SOURCE IF NOT EXISTS shared (n int) WITH (topic = 't'); CREATE TABLE Own (n int);"
                            "EXPLAIN CREATE VIEW explained AS SELECT * FROM own; DROP VIEW old;"
                            "CREATE MATERIALIZED VIEW \"Total\" AS SELECT sum(n) FROM own"),
              testing::ElementsAre("own", "Total"));
}

}  // namespace
}  // namespace weir::sql
