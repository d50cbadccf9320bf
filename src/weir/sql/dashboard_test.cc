#include "weir/sql/dashboard.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>

#include "weir/base/paths_test.h"
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/panel_kinds.h"

namespace weir::sql {
namespace {

Result<std::vector<Prepared>> prepare_dashboard_items(std::string_view items) {
  Catalog catalog;
  return prepare("CREATE TABLE t (at timestamptz, room text, n int);\nCREATE DASHBOARD d (" + std::string(items) + ")", catalog);
}

// Property: a comma ends a query only before a panel or a variable. Fails if it splits a list, or joins the next panel.
TEST(SqlDashboard, commas_separate_panels_from_the_lists_of_their_queries) {
  for (const std::string_view query : {
           "SELECT n FROM t",
           "SELECT 1",
           "SELECT n, text 'a', text 'b' AS c, date '2020-01-01' FROM t",
           "SELECT line.n FROM t, t line",
           "SELECT room FROM t GROUP BY room, n ORDER BY room, n",
           "VALUES (1, 2), (3, 4)",
           "SELECT ARRAY[1, 2], n FROM t WHERE at BETWEEN :time_from AND :time_to LIMIT 5",
       }) {
    for (const std::string_view next : {"text 'T'", "table 'T' AS SELECT 1", "firings 'F' WITH (limit = 3)", "variable v"}) {
      const auto prepared = prepare_dashboard_items("table 'A' AS " + std::string(query) + ", " + std::string(next));
      ASSERT_TRUE(prepared) << prepared.error().message();
      const Dashboard& dashboard = *std::get<CreateDashboard>(prepared->back().what).object->dashboard;
      EXPECT_EQ(dashboard.queries.front().sql, query);
      EXPECT_EQ(dashboard.panels.size() + dashboard.variables.size(), 2u) << query << next;
    }
  }
}

// Property: CREATE rejects a dashboard that could not be shown. Fails if a mistake is accepted, or has no position.
TEST(SqlDashboard, mistakes_are_reported_with_a_position) {
  constexpr std::pair<std::string_view, std::string_view> kMistakes[] = {
      {"table 'A' AS SELECT n FROM t, lien 'B' AS SELECT 1", "did you mean \"line\"?"},
      {"line 'A'", "line panels need a query"},
      {"line 'A' AS SELECT at, room FROM t", "and a numeric column"},
      {"firings 'A' AS SELECT 1", "firings panels have no query"},
      {"firings 'A' WITH (alert = 'x')", "alert \"x\" does not exist"},
      {"table 'A' AS SELECT m FROM t", "column \"m\" does not exist"},
      {"table 'A' AS SELECT :room", "variable \"room\" does not exist"},
      {"table 'A' AS SELECT 'open", "unterminated"},
      {"variable v int DEFAULT 'x'", "invalid input syntax"},
      {"variable time_to", "already exists"},
      {"text 'A' WITH (width = 13)", "width must be an integer from 1 to 12"},
      {"text 'A' WITH (stacked = true)", "text panels have no option \"stacked\""},
      {"text 'A' WITH (template = '{{m}}') AS SELECT n FROM t", "\"m\" in option template is not a column"},
      {"bar 'A' WITH (thresholds = '> hot') AS SELECT 1", "thresholds must be a list"},
      {"bar 'A' WITH (min = -1, max = -2) AS SELECT 1", "max must be greater than min"},
      {"bar 'A' WITH (log_scale = true, min = 0) AS SELECT 1", "min must be greater than 0 on a log scale"},
      {"bar 'A' WITH (log_scale = true, stacked = true) AS SELECT 1", "cannot be stacked on a log scale"},
      {"bar 'A' WITH (colors = 'a: red, b: #12345g') AS SELECT 1", "colors must be a list"},
  };
  for (const auto& [items, message] : kMistakes) {
    const auto prepared = prepare_dashboard_items(items);
    ASSERT_FALSE(prepared) << items;
    EXPECT_THAT(prepared.error().message(), testing::AllOf(testing::HasSubstr(std::string(message)), testing::HasSubstr("^")));
  }
}

// The text after the first `begin`, up to the next `end`. Empty if `begin` does not occur.
std::string text_between(const std::string& text, const std::string& begin, std::string_view end) {
  const size_t at = text.find(begin);
  if (at == std::string::npos) return "";
  const std::string rest = text.substr(at + begin.size());
  return rest.substr(0, rest.find(end));
}

void expect_matching_row(const PanelKind& kind, const std::string& row) {
  constexpr std::string_view kQueries[] = {"", "optional", "none"};
  EXPECT_EQ(text_between(row, "query: '", "'"), kQueries[static_cast<size_t>(kind.query)]);
  EXPECT_EQ(row.contains("is_filtered: true"), kind.time == PanelTime::kFiltered);
  const std::string component = "web/src/dashboards/kinds/" + text_between(row, " component: '", "'") + ".svelte";
  EXPECT_TRUE(std::ifstream(source_path(component)).is_open()) << component;
  const std::string options = text_between(row, "options: [", "]");
  EXPECT_EQ(std::ranges::count(options, '\''), 2 * std::ssize(kind.options)) << options;
  for (const std::string_view option : kind.options) {
    EXPECT_THAT(options, testing::HasSubstr("'" + std::string(option) + "'"));
    const auto bound = bind_panel_options(SourceText(""), kind.name, {{{std::string(option), {}}, {"1", {}}}}, {});
    EXPECT_TRUE(bound || !bound.error().message().contains("have no option")) << option;
  }
}

// Property: the server and the web console have the same kinds of panels. Fails if a row, an option or a component is missing, or
// if the two rows of a kind disagree.
TEST(SqlDashboard, panel_kinds_match_the_web_console) {
  std::string model;
  std::getline(std::ifstream(source_path("web/src/dashboards/model.ts")), model, '\0');
  const std::string rows = text_between(model, "const kKindRows = {", "\n}");
  size_t count = 0;
  for (size_t at = rows.find(": {"); at != std::string::npos; at = rows.find(": {", at + 1)) ++count;
  EXPECT_EQ(count, std::size(kPanelKinds));
  for (const PanelKind& kind : kPanelKinds) {
    SCOPED_TRACE(kind.name);
    expect_matching_row(kind, text_between(rows, "\n  " + std::string(kind.name) + ": {", " },"));
  }
}

}  // namespace
}  // namespace weir::sql
