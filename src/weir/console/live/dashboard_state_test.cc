#include "weir/console/live/dashboard_state.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::console {
namespace {

// Property: a browser gets the edits that it has missed, or all rows if they are forgotten. Fails if it gets edits of rows that
// it never saw.
TEST(DashboardState, a_browser_gets_what_it_has_missed) {
  using testing::HasSubstr;
  DashboardState state;
  state.set_definition({.definition = "{}", .queries = {{"0"}}}, 1);
  const auto update = [&](uint64_t revision) {
    state.update({.columns = "[]", .rows = {"[" + std::to_string(revision) + "]", "[0]", "[0]"}}, revision);
  };
  for (uint64_t revision = 2; revision <= 4; ++revision) update(revision);
  EXPECT_EQ(state.changes_since(4), "");
  EXPECT_THAT(state.changes_since(2), HasSubstr(R"({"edits":[[[3],{"from":1,"count":2}],[[4],{"from":1,"count":2}]],)"));
  EXPECT_THAT(state.changes_since(0), HasSubstr(R"({"definition":{},"results":{"0":{"columns":[],"edits":[[[4],[0],[0]]],)"));
  for (uint64_t revision = 5; revision <= 4 + DashboardState::kEditsMax; ++revision) update(revision);
  EXPECT_THAT(state.changes_since(4), HasSubstr(R"({"results":{"0":{"edits":[[[5],)"));
  EXPECT_THAT(state.changes_since(3), HasSubstr(R"({"results":{"0":{"columns":[],"edits":[[[12],[0],[0]]],)"));
}

}  // namespace
}  // namespace weir::console
