// Property: docs/sql.md is accurate. Its statements can be prepared in order, its function examples return the listed results,
// and its errors and plans match the real output. Fails if the language changes and the manual does not.
#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "weir/base/paths_test.h"
#include "weir/columnar/functions/function.h"
#include "weir/sql/prepare.h"

namespace weir::sql {
namespace {

std::vector<std::string> manual() {
  std::vector<std::string> lines;
  for (const char* const page : {"docs/sql.md", "docs/managing-objects.md", "docs/sql-streaming.md", "docs/sql-functions.md"}) {
    std::ifstream file(source_path(page));
    for (std::string line; std::getline(file, line);) lines.push_back(line);
  }
  return lines;
}

// A fenced block of one kind, with the indented output that follows it.
struct ManualExample {
  std::string text;
  std::string shown;
};
std::vector<ManualExample> examples(std::string_view kind) {
  const std::vector<std::string> lines = manual();
  std::vector<ManualExample> found;
  for (size_t i = 0; i < lines.size(); ++i) {
    if (lines[i] != fmt::format("```{}", kind)) continue;
    ManualExample& one = found.emplace_back();
    for (++i; lines.at(i) != "```"; ++i) one.text += lines[i] + "\n";
    for (i += 2; i < lines.size() && lines[i].starts_with("    "); ++i) one.shown += lines[i].substr(4) + "\n";
  }
  return found;
}

// All objects that the manual creates. Examples with DROP are skipped.
Catalog objects_of_the_manual() {
  Catalog catalog;
  for (const ManualExample& example : examples("sql")) {
    if (example.text.contains("DROP ")) continue;
    const auto prepared = prepare(example.text, catalog);
    EXPECT_TRUE(prepared) << prepared.error().message();
  }
  return catalog;
}

// Property: every statement of the manual can be prepared after those that precede it.
TEST(SqlManual, statements_can_be_prepared) {
  Catalog catalog;
  size_t statements = 0;
  for (const ManualExample& example : examples("sql")) {
    const auto prepared = prepare(example.text, catalog);
    ASSERT_TRUE(prepared) << prepared.error().message();
    statements += prepared->size();
  }
  EXPECT_GT(statements, 15U);
}

// Property: errors and EXPLAIN match the manual. Fails if their wording changes.
TEST(SqlManual, errors_and_plans_match) {
  Catalog catalog = objects_of_the_manual();
  for (const ManualExample& example : examples("error")) {
    const auto prepared = prepare(example.text, catalog);
    ASSERT_FALSE(prepared);
    EXPECT_EQ(prepared.error().message() + "\n", example.shown);
  }
  for (const ManualExample& example : examples("explain")) {
    const auto prepared = prepare("EXPLAIN " + example.text, catalog);
    ASSERT_TRUE(prepared) << prepared.error().message();
    EXPECT_EQ(std::get<TextResult>(prepared->front().what).text, example.shown);
  }
}

// The code spans of a line.
std::vector<std::string> quoted_in(const std::string& line) {
  std::vector<std::string> parts;
  for (size_t begin = line.find('`'); begin != std::string::npos; begin = line.find('`', begin)) {
    const size_t end = line.find('`', begin + 1);
    if (end == std::string::npos) break;
    parts.push_back(line.substr(begin + 1, end - begin - 1));
    begin = end + 1;
  }
  return parts;
}

// Property: each example in the function table returns the result next to it.
TEST(SqlManual, function_examples_match) {
  Catalog catalog = objects_of_the_manual();
  bool is_inside = false;
  size_t rows = 0;
  for (const std::string& line : manual()) {
    if (line.starts_with("## ")) is_inside = line == "## Functions";
    if (!is_inside || !line.starts_with("| `")) continue;
    const std::vector<std::string> parts = quoted_in(line);
    ASSERT_GE(parts.size(), 3U) << line;
    const auto prepared =
        prepare(fmt::format("CREATE VIEW example AS SELECT {} AS x FROM events", parts[parts.size() - 2]), catalog);
    ASSERT_TRUE(prepared) << line << "\n" << prepared.error().message();
    const columnar::Value* value = std::get<CreateView>(prepared->front().what).object->plan->columns.at(0)->literal();
    ASSERT_NE(value, nullptr) << line;
    EXPECT_EQ(text_of(*value), parts.back()) << line;
    catalog.remove("example");
    ++rows;
  }
  EXPECT_GT(rows, 20U);
}

// Property: every function is documented. Operators and casts have their own tables.
TEST(SqlManual, has_every_function) {
  std::set<std::string> words;
  for (const std::string& line : manual()) {
    for (const std::string& part : quoted_in(line)) {
      for (size_t end = part.size(), begin = 0; begin < end; ++begin) {
        const size_t stop = std::min(part.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_", begin), end);
        if (stop > begin) words.insert(part.substr(begin, stop - begin));
        begin = stop;
      }
    }
  }
  for (const auto family : columnar::function_families()) {
    for (const columnar::Function& function : family) {
      if (columnar::is_operator(function.name) || function.name.starts_with("is ") || function.name == "like_escape") continue;
      if (function.name != "not") EXPECT_TRUE(words.contains(std::string(function.name))) << function.name;
    }
  }
}

}  // namespace
}  // namespace weir::sql
