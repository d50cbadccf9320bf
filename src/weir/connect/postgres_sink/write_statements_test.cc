// The decisions of the PostgreSQL sink that need no server. tests/connectors runs the statements on PostgreSQL.
#include "weir/connect/postgres_sink/write_statements.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/connect/sink/weighted_rows_test.h"

namespace weir::connect {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

// A sink of (id bigint, note text) with the key id, and a table that matches it.
struct PostgresTarget : testing::Test {
  static TargetColumn column(const std::string& name, const std::string& type, char category) {
    return {.name = name, .type = type, .modified_type = type, .category = category, .scalar_type = type};
  }
  std::string column_error() const {
    const Result<void> checked = check_target_columns(table, rows, /*will_widen=*/false);
    return checked ? "" : checked.error().message();
  }

  SinkRows rows{.schema = weighted_batch({}).schema, .key = std::vector<size_t>{0}};
  TargetTable table{.name = {"public", "notes"},
                    .exists = true,
                    .has_progress_table = true,
                    .unique_indexes = 1,
                    .can_reinsert = true,
                    .columns = {column("id", "bigint", 'N'), column("note", "text", 'S')}};
};

// Property: deletions precede insertions, and the values of the range are passed as parameters. Fails if a quote ends an array
// element, or the string "NULL" becomes NULL.
TEST_F(PostgresTarget, deletes_first_and_passes_values_as_parameters) {
  const columnar::Batch batch =
      weighted_batch({{1, 1, "before"}, {1, 2, R"(a",\)"}, {-1, 3, "old"}, {1, 4, "NULL"}, {1, 5, nullptr}, {1, 6, "after"}});
  const std::vector<postgres::Statement> statements = write_statements(table, rows, batch, {1, 5}, {});
  ASSERT_EQ(statements.size(), 2U);
  EXPECT_THAT(statements[0].sql, StartsWith("DELETE"));
  EXPECT_THAT(statements[0].parameters, ElementsAre(R"({"3"})"));
  EXPECT_THAT(statements[1].sql, StartsWith("INSERT"));
  EXPECT_THAT(statements[1].parameters, ElementsAre(R"({"2","4","5"})", R"({"a\",\\","NULL",NULL})"));
}

// Property: only the insertion of a NULL in a key column needs a constraint that allows NULL.
TEST_F(PostgresTarget, finds_inserted_null_keys) {
  EXPECT_FALSE(inserts_null_key(rows, weighted_batch({{1, 1, nullptr}})));
  rows.key = {0, 1};
  EXPECT_FALSE(inserts_null_key(rows, weighted_batch({{-1, 1, nullptr}, {1, 2, ""}})));
  EXPECT_TRUE(inserts_null_key(rows, weighted_batch({{1, 1, "a"}, {1, 2, nullptr}})));
}

// Property: the order of a commit's changes matters only if a constraint relates rows with different keys.
TEST_F(PostgresTarget, depends_on_order_with_further_constraints) {
  EXPECT_FALSE(depends_on_order(table, rows));
  table.unique_indexes = 2;
  EXPECT_TRUE(depends_on_order(table, rows));
  rows = {.schema = rows.schema, .is_append_only = true};
  EXPECT_FALSE(depends_on_order(table, rows));
  table.has_self_reference = true;
  EXPECT_TRUE(depends_on_order(table, rows));
}

// Property: a deletion and an insertion replace an update only if no ON UPDATE action is lost. The key itself never changes.
TEST_F(PostgresTarget, reinserts_unless_an_update_would_cascade) {
  table.columns[0].has_update_action = true;
  EXPECT_TRUE(can_reinsert_rows(table, rows));
  table.columns[1].has_update_action = true;
  EXPECT_FALSE(can_reinsert_rows(table, rows));
}

// Property: the sink changes only what the table lacks, and a new table does not inherit the progress of an earlier one.
TEST_F(PostgresTarget, creates_what_is_missing) {
  EXPECT_EQ(adapt_table_sql(table, rows), "");
  table.columns.pop_back();
  EXPECT_THAT(adapt_table_sql(table, rows), StartsWith(R"(ALTER TABLE "public"."notes" ADD COLUMN "note" text;)"));
  table = {.name = table.name, .has_progress_table = true};
  const std::string sql = adapt_table_sql(table, rows);
  EXPECT_THAT(sql, StartsWith(R"(CREATE TABLE "public"."notes" ("id" bigint, "note" text, PRIMARY KEY ("id"));)"));
  EXPECT_THAT(sql, HasSubstr("DELETE FROM " + table.quoted_progress_table()));
}

// Property: a table that cannot store the rows is rejected with the name of the column.
TEST_F(PostgresTarget, rejects_unsuitable_columns) {
  table.columns.push_back(column("extra", "text", 'S'));
  EXPECT_EQ(column_error(), "");
  table.columns[2].needs_value = true;
  EXPECT_THAT(column_error(), HasSubstr(R"("extra" of table public.notes is NOT NULL)"));
  table.columns[1].name = "renamed";
  EXPECT_THAT(column_error(), HasSubstr(R"("note" of table public.notes does not exist)"));
  table.columns[0] = column("id", "boolean", 'B');
  EXPECT_THAT(column_error(), HasSubstr(R"("id" of table public.notes is of type boolean)"));
}

}  // namespace
}  // namespace weir::connect
