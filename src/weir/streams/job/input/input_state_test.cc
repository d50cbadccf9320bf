// Tests the rows in which a job stores the order of its inputs.
#include "weir/streams/job/input/input_state.h"

#include <map>

#include <gtest/gtest.h>

namespace weir::streams {
namespace {

// Property: the rows of release 0.4.0 are read, and written with the same bytes. Fails if a key or a format changes.
TEST(InputState, KeepsTheRowsOfRelease040) {
  const std::map<std::string, std::string> rows{{"is held", "1"},
                                                {"cut __weir_source.a", "17"},
                                                {"cut time __weir_source.a", "900"},
                                                {"databases", "__weir_source.a __weir_source.b "},
                                                {"complete orders", "1200"}};
  Table released("row issues", Table::Order::kHashed);
  for (const auto& [key, row] : rows) released.put(key, row);
  const InputState read(released);
  EXPECT_TRUE(read.is_held());
  EXPECT_EQ(read.cut("__weir_source.a").number, 17);
  EXPECT_EQ(read.cut("__weir_source.a").time, 900);
  ASSERT_EQ(read.databases(), (std::set<std::string>{"__weir_source.a", "__weir_source.b"}));
  EXPECT_EQ(read.complete_ms("orders"), 1200);

  Table table("row issues", Table::Order::kHashed);
  InputState written(table);
  written.set_held(true);
  written.set_cut("__weir_source.a", {17, 900});
  written.set_databases(*read.databases());
  written.set_complete_ms("orders", 1200);
  EXPECT_EQ(table.size(), rows.size());
  for (const auto& [key, row] : rows) EXPECT_EQ(table.find(key).value_or(""), row) << key;
}

// Property: default values have no rows. Fails if a job without captured tables would store any.
TEST(InputState, StoresNoDefaults) {
  Table table("row issues", Table::Order::kHashed);
  InputState state(table);
  state.set_held(true);
  state.set_held(false);
  state.set_cut("__weir_source.a", {});
  state.set_databases({});
  EXPECT_EQ(table.size(), 0U);
  EXPECT_FALSE(state.databases());
}

}  // namespace
}  // namespace weir::streams
