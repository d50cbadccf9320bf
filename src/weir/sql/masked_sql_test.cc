#include "weir/sql/masked_sql.h"

#include <gtest/gtest.h>

namespace weir::sql {
namespace {

// Property: string literals are masked in every form of quoting, even if unterminated, and identifiers are kept. Fails if a
// password in a statement reaches the audit log.
TEST(MaskedSql, masks_strings_and_keeps_identifiers) {
  EXPECT_EQ(masked_sql("CREATE ALERT \"it's\"\n  WITH (token = 'can''ary', u='x')"),
            "CREATE ALERT \"it's\" WITH (token = '...', u='...')");
  EXPECT_EQ(masked_sql("SELECT E'a\\'canary' , e'canary'"), "SELECT '...' , '...'");
  EXPECT_EQ(masked_sql("SELECT $$canary$$, $t$can$$ary$t$, $1"), "SELECT '...', '...', $1");
  EXPECT_EQ(masked_sql("SELECT 'canary"), "SELECT '...'");
  EXPECT_EQ(masked_sql("SELECT $t$canary"), "SELECT '...'");
  EXPECT_EQ(masked_sql("-- canary\nDROP /* canary */ VIEW v -- canary"), "DROP VIEW v");
  EXPECT_EQ(masked_sql("-- canary\rDROP VIEW v"), "DROP VIEW v");
  EXPECT_EQ(masked_sql(""), "");
  EXPECT_EQ(masked_sql("\""), "\"");
}

// Property: DDL is recognized however it is written, and nothing else is. Fails if a change bypasses the audit log.
TEST(MaskedSql, recognizes_ddl) {
  const std::string long_query = "SELECT '" + std::string(size_t{3} << 20, 'x') + "';";
  EXPECT_TRUE(is_ddl("TEST ALERT a"));
  EXPECT_TRUE(is_ddl(long_query + long_query + "DROP VIEW v"));
  for (const char* const sql :
       {"create view v as select 1", "DROP/**/VIEW v", "SELECT 1;-- x\n ALTER VIEW v RENAME TO w", "; ;Drop view v",
        "\xC2\xA0"
        "DROP VIEW v",
        "\xEF\xBB\xBF"
        "CREATE VIEW v AS SELECT 1",
        "REASSIGN OWNED BY a TO b"}) {
    EXPECT_TRUE(is_ddl(sql)) << sql;
  }
  for (const char* const sql :
       {"", "SELECT 'a; DROP VIEW v'", "SELECT create FROM drop", "EXPLAIN CREATE VIEW v AS SELECT 1", "SHOW VIEWS"}) {
    EXPECT_FALSE(is_ddl(sql)) << sql;
  }
  EXPECT_EQ(masked_sql("DROP/**/VIEW v"), "DROP VIEW v");
}

}  // namespace
}  // namespace weir::sql
