#include "weir/connect/cdc/completeness.h"

#include <gtest/gtest.h>

#include "weir/connect/cdc/postgres/position.h"

namespace weir::connect::cdc {
namespace {

// Each letter is an integer column, and the first is the key. "-" is a dropped column.
CapturedTable table_with_columns(std::string_view names, int64_t altered_column, int64_t file) {
  CapturedTable table{
      .name = {"public", "t"}, .fingerprint = 100 + altered_column, .file = file, .publishing = {.is_member = true}};
  int64_t number = 0;
  for (const char name : names) {
    ++number;
    if (name == '-') continue;
    table.format.add({std::string(1, name), 23}, value_type_of(23, -1, false, 2));
    table.columns.push_back({.number = number, .xmin = number == altered_column ? 8 : 7});
  }
  table.format.key = {0};
  return table;
}

// What is outdated after a change to the columns "kab", with a restart before and after it.
std::string outdated_after(std::string_view names, int64_t altered_column, int64_t file) {
  Position position{{.tables = {{.name = "t", .fingerprint = 100, .generation = 1}}}, {}, {}, 1};
  const CapturedTable changed = table_with_columns(names, altered_column, file);
  for (const CapturedTable& table : {table_with_columns("kab", 0, 1), changed, changed}) {
    observe_definition(table, false, position.tables[0]);
    position = parse_position(position_text(position)).value();
  }
  const TableProgress& progress = position.tables[0];
  std::string text = progress.fingerprint == changed.fingerprint ? "" : "snapshot";
  for (const int64_t column : progress.outdated_columns) text += " " + std::to_string(column);
  return text + (progress.has_outdated_rows ? " rows" : "");
}

// Property: a change outdates exactly the columns whose values it can alter. Fails if readers would use an outdated column, or
// wait for one that is not.
TEST(PostgresCompleteness, follows_the_definition) {
  EXPECT_EQ(outdated_after("kab", 2, 1), "");  // SET NOT NULL
  EXPECT_EQ(outdated_after("kab", 0, 2), "");  // VACUUM FULL
  EXPECT_EQ(outdated_after("kab", 2, 2), "snapshot 2");
  EXPECT_EQ(outdated_after("kab", 1, 2), "snapshot 1 rows");
  EXPECT_EQ(outdated_after("kxb", 2, 1), "snapshot 2");
  EXPECT_EQ(outdated_after("kabc", 4, 1), "snapshot 4");
  EXPECT_EQ(outdated_after("k-b", 2, 1), "snapshot");
  EXPECT_EQ(outdated_after("k-ba", 4, 1), "snapshot 4");
}

// Property: a change with other columns than the catalog is recognized. Fails if a rename that was undone leaves NULLs.
TEST(PostgresCompleteness, compares_the_columns_of_a_change) {
  const CapturedTable table = table_with_columns("kab", 0, 1);
  EXPECT_TRUE(fields_missing_from({{"k", 23}, {"a", 23}, {"x", 23}, {"b", 23}}, table).empty());
  EXPECT_EQ(fields_missing_from({{"k", 23}, {"x", 23}, {"b", 25}}, table), (std::vector<size_t>{1, 2}));
  EXPECT_EQ(fields_missing_from({{"k", 23}, {"b", 23}, {"a", 23}}, table).size(), 3U);
}

}  // namespace
}  // namespace weir::connect::cdc
