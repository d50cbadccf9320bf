#include "weir/connect/lake_sink/changelog.h"

#include <gtest/gtest.h>

#include "weir/connect/sink/weighted_rows_test.h"

namespace weir::connect {
namespace {

columnar::SchemaPtr weighted_changelog_schema() {
  return std::make_shared<const columnar::Schema>(changelog_schema(*weighted_batch({}).schema).value());
}

// Property: each copy of a row becomes one row with the `_op` of docs/lake.md, and `_seq` continues after the table's rows.
TEST(LakeChangelog, has_a_row_for_each_copy) {
  const std::tuple<bool, std::vector<WeightedRow>, const char*> cases[] = {
      {true, {{1, 7, "a"}, {-1, 8, "b"}}, "+1 7 a upsert 11;+1 8 b delete 12;"},
      {false, {{1, 7, "a"}}, "+1 7 a insert 11;"},
      {false, {{-2, 7, "a"}, {1, 8, "b"}}, "+1 7 a delete 11;+1 7 a delete 12;+1 8 b insert 13;"},
  };
  for (const auto& [has_key, rows, expected] : cases) {
    const columnar::Batch changes = weighted_batch(rows);
    ChangelogRows changelog(weighted_changelog_schema(), changes, has_key);
    EXPECT_EQ(weighted_text(changelog.next(10)), expected);
    EXPECT_TRUE(changelog.is_done());
  }
  EXPECT_EQ(weighted_text(changelog_truncation(weighted_changelog_schema(), 10)), "+1 NULL NULL truncate 11;");
}

// Property: a large weight continues in the next batch, without losing or repeating a copy.
TEST(LakeChangelog, limits_its_batches) {
  const columnar::Batch changes = weighted_batch({{columnar::kBatchRowsMax + 1, 7, "a"}});
  ChangelogRows changelog(weighted_changelog_schema(), changes, false);
  EXPECT_EQ(changelog.next(0).rows, columnar::kBatchRowsMax);
  EXPECT_EQ(changelog.next(columnar::kBatchRowsMax).rows, 1u);
  EXPECT_TRUE(changelog.is_done());
}

// Property: a column of the sink cannot have the name of an added one.
TEST(LakeChangelog, rejects_its_own_column_names) {
  for (const char* name : {"_op", "_seq"}) EXPECT_FALSE(changelog_schema({{{name, {columnar::TypeKind::kText}}}})) << name;
}

}  // namespace
}  // namespace weir::connect
