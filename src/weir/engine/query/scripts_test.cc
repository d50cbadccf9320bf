// Runs the queries of tests/sql/queries and compares their results with the expected rows.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "weir/base/paths_test.h"
#include "weir/engine/query/local_queries_test.h"

namespace weir::engine {
namespace {

constexpr std::string_view kRowMark = "--> ";

struct Script {
  std::string query;
  std::string rows;  // one per line
};

// A query ends with a semicolon at the end of a line. The comments that follow it and begin with kRowMark are its expected rows.
std::vector<Script> scripts_of(const std::filesystem::path& file) {
  std::ifstream in(file);
  std::vector<Script> scripts;
  std::string query;
  for (std::string line; std::getline(in, line);) {
    if (line.starts_with(kRowMark)) {
      scripts.back().rows += line.substr(kRowMark.size()) + "\n";
    } else if (!line.starts_with("--")) {
      query += line + "\n";
      if (line.ends_with(';')) scripts.push_back({std::exchange(query, ""), ""});
    }
  }
  return scripts;
}

// Property: each query of tests/sql/queries returns the rows or the error listed after it. Where PostgreSQL supports the query,
// the expected rows are PostgreSQL's: tests/sql/queries/compare verifies that.
TEST(SqlScripts, return_the_expected_rows) {
  const std::filesystem::path dir = source_path("tests/sql/queries");
  LocalQueries queries(dir / "tables.sql");
  std::vector<std::filesystem::path> files;
  for (const auto& entry : std::filesystem::directory_iterator(dir)) {
    if (entry.path().extension() == ".sql" && entry.path().stem() != "tables") files.push_back(entry.path());
  }
  std::ranges::sort(files);
  size_t executed = 0;
  for (const std::filesystem::path& file : files) {
    for (const Script& script : scripts_of(file)) {
      EXPECT_EQ(queries.execute(script.query), script.rows) << file.filename() << ": " << script.query;
      ++executed;
    }
  }
  EXPECT_GT(executed, 200U);
}

}  // namespace
}  // namespace weir::engine
